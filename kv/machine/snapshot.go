package machine

import (
	"bytes"
	"io"
	"iter"
	"math"
	"slices"

	"github.com/castaway-kv/castaway/internal/blocks"
	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/mvcc"
)

// A snapshot consists of two streams of blocks (see package blocks). The second one is that
// of the store. The first one contains
//
//	history setting        from version 3 on, which is for backups; may be empty in version 4
//	leases · id ttl …      by ID, as uint64; the store contains their keys
//	alarms · member kind … in order
//	user · state of the user's machine
//	users and roles        see auth.State.Save; absent if there have never been any
//
// Each list begins with its length. If a lease has a deadline, 0 and the time of its last renewal precede its ID, which
// is never 0. In version 4, each lease ends with 1 if it is implicit, and otherwise with 0. A snapshot has the lowest
// version that can hold its state.
const (
	snapshotKind    = "castaway machine"
	snapshotVersion = 2
	backupVersion   = 3
	implicitVersion = 4
)

// Save writes the replicated state in the format that Restore reads: the keys and their history, leases, alarms, users,
// roles, and the user-defined state machine. To keep using the machine while saving, save a Clone instead. Save only
// fails if w does.
func (m *Machine) Save(w io.Writer) error {
	_, err := m.SaveIndexed(w)
	return err
}

// SaveIndexed is like Save, and also returns the index that Salvage needs.
func (m *Machine) SaveIndexed(w io.Writer) (index []uint64, err error) {
	if err := m.SaveMetadata(w); err != nil {
		return nil, err
	}
	return m.store.SaveIndexed(w)
}

// SaveMetadata writes the first part of a snapshot: everything but the store.
func (m *Machine) SaveMetadata(w io.Writer) error {
	version := byte(snapshotVersion)
	if m.HistorySetting != "" {
		version = backupVersion
	}
	for id := range m.leases.All() {
		if m.leases.Terms(id).IsImplicit {
			version = implicitVersion
			break
		}
	}

	b := blocks.NewWriter(w, snapshotKind, version)
	if version >= backupVersion {
		b.Text(m.HistorySetting)
	}
	b.Uvarint(uint64(m.leases.Len()))
	for id := range m.leases.All() {
		saveLease(b, id, m.leases.Terms(id), version)
	}

	b.Uvarint(uint64(len(m.alarms)))
	for _, a := range m.alarms {
		b.Uvarint(a.Member)
		b.Uvarint(uint64(a.Alarm))
	}

	b.Text(m.saveUser())
	if !m.auth.IsNew() {
		m.auth.Save(b)
	}
	return b.Close()
}

func saveLease(b *blocks.Writer, id kv.LeaseID, terms lease.Terms, version byte) {
	if terms.RenewedAt != 0 {
		b.Uvarint(0)
		b.Uvarint(uint64(terms.RenewedAt))
	}
	b.Uvarint(uint64(id))
	b.Uvarint(uint64(terms.TTL))

	if terms.IsImplicit {
		b.Uvarint(1)
	} else if version == implicitVersion {
		b.Uvarint(0)
	}
}

// Restore replaces the machine's state with a snapshot written by Save, without reading past the end of the snapshot.
// It also demotes the machine. Watchers keep their positions, but if the snapshot lacks revisions they need, they are
// canceled as they would be after a compaction.
//
// If the snapshot is damaged or incomplete, the error wraps mvcc.ErrDamaged. It can also wrap mvcc.ErrUnknownVersion or
// an error from r. After an error, the machine is unchanged.
func (m *Machine) Restore(r io.Reader) error {
	n := New(m.config)
	if err := n.restoreMetadata(r); err != nil {
		return err
	}

	store, err := mvcc.Restore(r)
	if err != nil {
		return err
	}
	if err := n.attachStore(store); err != nil {
		return say.Errorf("snapshot: %w: %w", mvcc.ErrDamaged, err)
	}

	m.Adopt(n)
	m.HistorySetting = n.HistorySetting
	return nil
}

// LoadExport returns a new machine with the state that Save wrote to file. It fails in the same cases as Restore. It
// also returns an error wrapping mvcc.ErrDamaged if more data follows the state, since that could be a newer export
// appended by mistake.
func LoadExport(config Config, file io.Reader) (*Machine, error) {
	m := New(config)
	if err := m.Restore(file); err != nil {
		return nil, err
	}

	extra, err := io.Copy(io.Discard, io.LimitReader(file, 1))
	if err != nil {
		return nil, err
	}
	if extra > 0 {
		return nil, say.Errorf("snapshot: %w: more data follows its end", mvcc.ErrDamaged)
	}
	return m, nil
}

// Salvage reads what is intact of a damaged snapshot, with the help of its index and of a spare copy of its metadata,
// which may both be missing. It returns a machine without keys, and the puts and deletions to apply to that. If neither
// copy of the metadata is intact, the machine has no leases, users, or roles.
func Salvage(config Config, snapshot []byte, index []uint64, spare []byte) (*Machine, []kv.Request) {
	m, rest := New(config), bytes.NewReader(snapshot)
	if m.restoreMetadata(rest) != nil {
		if m = New(config); m.restoreMetadata(bytes.NewReader(spare)) != nil {
			m = New(config)
		}
	}

	changes, revision := mvcc.Salvage(rest, snapshot, index)
	_ = m.store.BumpRevision(max(revision, 1)) // it only has to be at least that high, and an empty store can't fail
	return m, changes
}

// Assemble builds a machine from a store, leases, and users, taking ownership of the store. It fails if a lease can't
// be granted or if a key is attached to a lease that isn't listed.
func Assemble(
	config Config, store *mvcc.Store, leases iter.Seq2[kv.LeaseID, kv.TTL], users auth.State,
) (*Machine, error) {
	m := New(config)
	m.auth = users
	for id, ttl := range leases {
		// The time 0 is not used: a new machine does not lead, and so sets no expiry timers.
		if _, err := m.leases.Grant(0, id, ttl); err != nil {
			return nil, say.Errorf("the lease %v of %d seconds: %w", id, ttl, err)
		}
	}

	if err := m.attachStore(store); err != nil {
		return nil, err
	}
	return m, nil
}

// SkipTo advances a machine that has been rolled back, so that it won't reuse revisions its clients might have seen. It
// raises the store's revision to the given one and compacts there. It also raises the revision of the users and roles,
// invalidating all earlier auth tokens.
func (m *Machine) SkipTo(revision kv.Revision) error {
	if err := m.store.BumpRevision(revision - m.store.Revision()); err != nil {
		return err
	}

	var users []*auth.User
	for _, u := range m.auth.Users() { // a new User accepts only tokens from the current revision on
		roles := slices.Clone(u.Roles)
		users = append(users, &auth.User{Name: u.Name, Hash: u.Hash, NoPassword: u.NoPassword, Roles: roles})
	}
	var err error
	m.auth, err = auth.Assemble(m.auth.Enabled(), uint64(revision), users, slices.Clone(m.auth.Roles()))
	return err
}

// attachStore gives a new machine its store, and attaches the keys to their leases.
func (m *Machine) attachStore(store *mvcc.Store) error {
	for pair := range store.All() {
		if pair.Lease == 0 {
			continue
		}
		if !m.leases.Granted(pair.Lease) {
			return say.Errorf("the key %q has the lease %v, which does not exist", pair.Key, pair.Lease)
		}
		m.leases.Attach(pair.Key, pair.Lease)
	}

	m.store = store
	m.watches.Restore(store)
	return nil
}

// Adopt replaces m's replicated state with n's while keeping m's watchers. n must not be used afterward.
func (m *Machine) Adopt(n *Machine) {
	m.store = n.store
	m.leases = n.leases
	m.alarms = n.alarms
	m.proposeAlarmAt = lease.Never
	m.user = n.user
	m.auth = n.auth

	m.watches.Restore(m.store)
}

// restoreMetadata reads the first part of a snapshot: everything but the store.
func (m *Machine) restoreMetadata(r io.Reader) error {
	b := blocks.NewReader(r, snapshotKind, snapshotVersion, backupVersion, implicitVersion)
	if b.Version >= backupVersion {
		const maxSettingBytes = 1 << 10
		if m.HistorySetting = b.Text(maxSettingBytes); m.HistorySetting == "" && b.Version == backupVersion {
			b.Fail("an empty history setting")
		}
	}

	// The leases come first, and then the alarms. Each list begins with its length. Uvarint's argument is a limit.
	for n := b.Uvarint(math.MaxInt64); n > 0 && b.Err() == nil; n-- {
		m.restoreLease(b)
	}

	for n := b.Uvarint(math.MaxInt64); n > 0 && b.Err() == nil; n-- {
		a := kv.MemberAlarm{Member: b.Uvarint(math.MaxUint64), Alarm: kv.Alarm(b.Uvarint(uint64(kv.Corrupt)))}
		before := len(m.alarms)
		m.raise(a)
		if len(m.alarms) == before && b.Err() == nil {
			b.Fail("the alarm %v of member %d is invalid or a duplicate", a.Alarm, a.Member)
		}
	}

	m.restoreUser(b)

	// Users and roles are saved only if there have ever been any.
	if b.More() {
		m.auth = auth.Restore(b)
		if m.auth.IsNew() {
			b.Fail("an empty list of users and roles")
		}
	}
	return b.Close()
}

// restoreUser restores the user-defined state machine from a snapshot. It records errors in b.
func (m *Machine) restoreUser(b *blocks.Reader) {
	state := b.Text(math.MaxInt32)
	// A machine without a user-defined state machine saves the empty string.
	nothingToRestore := m.user == nil && state == ""
	if b.Err() != nil || nothingToRestore {
		return
	}
	if m.user == nil {
		b.Fail("it contains a user-defined state machine, but Config.User is not set")
		return
	}

	user, err := m.user.Restore(state)
	if err != nil {
		b.Fail("the state of the user's machine: %v", err)
		return
	}
	m.user = user
}

// restoreLease reads one lease from a snapshot and grants it. It records errors in b.
func (m *Machine) restoreLease(b *blocks.Reader) {
	var terms lease.Terms
	id := kv.LeaseID(b.Uvarint(math.MaxUint64))
	if id == 0 {
		terms.RenewedAt = kv.WallTime(b.Uvarint(math.MaxUint64))
		id = kv.LeaseID(b.Uvarint(math.MaxUint64))
		if terms.RenewedAt == 0 { // Save omits it, so that equal states have equal snapshots
			b.Fail("the lease %v has a checkpoint without a time", id)
		}
	}
	terms.TTL = kv.TTL(b.Uvarint(uint64(kv.MaxTTL)))
	terms.IsImplicit = b.Version == implicitVersion && b.Uvarint(1) == 1
	if b.Err() != nil {
		return
	}

	// The time 0 is not used: a machine that is being restored does not lead, and so sets no expiry timers.
	if _, err := m.leases.GrantWith(0, id, terms); err != nil {
		b.Fail("the lease %v of %d seconds: %v", id, terms.TTL, err)
	}
}
