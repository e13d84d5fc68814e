package audit

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/blocks"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
)

// maxSmallSnapshot is the size up to which snapshots and histories are damaged, in bytes.
const maxSmallSnapshot = 1500

// checkState checks the machine's invariants, and that all ways to read or copy its state agree.
func (x *machineReplay) checkState() {
	m := x.machine
	x.noError("the machine", machine.CheckInvariants(m))
	snapshot := x.save(m)
	versions := slices.Collect(m.Store().Versions())
	x.checkReads(m.Store(), versions)

	restored := machine.New(x.model.config)
	idle := m.Clone()
	x.noError("restoring a snapshot", restored.Restore(bytes.NewReader(snapshot)))
	for steps := 0; idle.Busy(); steps++ {
		idle.Work()
		if steps > maxSteps {
			x.failf("the machine's background work does not end")
		}
	}
	x.equal("that an idle machine has compacted versions", idle.Store().Reclaiming(), false)
	for _, twin := range []*machine.Machine{restored, idle} {
		x.noError("a restored or idle machine", machine.CheckInvariants(twin))
		isSame := bytes.Equal(x.save(twin), snapshot) && twin.Hash() == m.Hash() && twin.Size() == m.Size()
		if !isSame || !slices.Equal(slices.Collect(twin.Store().Versions()), versions) {
			x.failf("restoring a snapshot, or background work, has changed the state")
		}
	}

	x.checkReclaiming(idle.Store())
	x.checkRebuild(versions)
	x.checkDeadlines()
	x.checkLessorHash()
	x.checkQueue()
	if x.oneIn(200) {
		x.checkMassExpiry()
	}
	x.checkOperatorTools(versions)

	if len(snapshot) > maxSmallSnapshot {
		return
	}
	x.wantError("saving to a full disk", m.Save(&fullDisk{x.choose(len(snapshot))}), errRefused)
	truncated := bytes.NewReader(snapshot[:x.choose(len(snapshot))])
	x.wantError("restoring a truncated snapshot", restored.Restore(truncated), mvcc.ErrDamaged)

	if x.oneIn(2) { // most fields are only saved for compacted versions
		_, _ = restored.Apply(0, kv.CompactRequest{Revision: m.Store().Revision() - kv.Revision(x.choose(3))})
		snapshot = x.save(restored)
		versions = slices.Collect(restored.Store().Versions())
	}
	for range 8 {
		x.checkDamagedSnapshot(restored, snapshot)
	}
	for range min(4, len(versions)) {
		x.checkDamagedHistory(versions, restored.Store().Compacted())
	}
}

func (a *auditor) save(state interface{ Save(io.Writer) error }) []byte {
	var b bytes.Buffer
	a.noError("saving a snapshot", state.Save(&b))
	return b.Bytes()
}

// fullDisk accepts only as many bytes as are free.
type fullDisk struct{ free int }

func (d *fullDisk) Write(b []byte) (int, error) {
	if d.free -= len(b); d.free < 0 {
		return 0, errRefused
	}
	return len(b), nil
}

// firstOf returns up to n elements of seq, and stops it early.
func firstOf[T any](seq iter.Seq[T], n int) (list []T) {
	for x := range seq {
		list = append(list, x)
		if len(list) == n {
			break
		}
	}
	return list
}

// checkReads compares the store's ways to read with its list of versions.
func (x *machineReplay) checkReads(s *mvcc.Store, versions []mvcc.Change) {
	pairs := x.read(kv.Prefix(""))
	x.equal("the number of keys", s.Len(), int64(len(pairs)))
	n := 1 + x.choose(len(versions)+1)
	if !slices.Equal(firstOf(s.All(), n), lists.First(pairs, n)) ||
		!slices.Equal(firstOf(s.Versions(), n), lists.First(versions, n)) {
		x.failf("iterating over the first %d keys or versions gives others", n)
	}

	// Besides the recorded hashes, try revision 0, which means the current one, and a future revision.
	for _, h := range append(x.hashes, revisionHash{0, s.Hash()}, revisionHash{revision: s.Revision() + 1}) {
		hash, err := s.HashAt(h.revision)
		_, readErr := s.Range(kv.RangeRequest{Key: "k", Revision: h.revision})
		switch {
		case h.revision > s.Revision():
			x.wantError("a future revision", err, kv.ErrFutureRevision)
		case h.revision > 0 && h.revision < s.Compacted():
			x.wantError("a compacted revision", err, kv.ErrCompacted)
		default:
			x.equal(fmt.Sprint("the hash at revision ", h.revision), hash, h.hash)
		}
		x.wantError("a read at the revision of a hash", readErr, err)
	}

	if len(versions) == 0 {
		return
	}
	key := x.pick(versions...).Key
	prefix := key[:x.choose(len(key)+1)]
	n = 1 + x.choose(4)
	var history []kv.KeyValue
	for _, c := range versions {
		if c.Key == key {
			history = append(history, c.KeyValue)
		}
		if kv.Prefix(prefix).Contains(c.Key) != strings.HasPrefix(c.Key, prefix) {
			x.failf("the span of the prefix %q is wrong about %q", prefix, c.Key)
		}
	}
	x.equal("the history of a key", slices.Collect(s.History(key)), history)
	x.equal("the start of the history of a key", firstOf(s.History(key), n), lists.First(history, n))

	_, err := s.Events(s.Compacted() - 1)
	x.wantError("reading compacted events", err, kv.ErrCompacted)
}

// rebuild builds a store from a list of versions.
// If last is not nil, reading the list fails with that error after the final version.
func rebuild(versions []mvcc.Change, compacted kv.Revision, last error) (*mvcc.Store, error) {
	return mvcc.Rebuild(func(yield func(mvcc.Change, error) bool) {
		for _, c := range versions {
			if !yield(c, nil) {
				return
			}
		}
		if last != nil {
			yield(mvcc.Change{}, last)
		}
	}, compacted)
}

// checkRebuild checks that the versions and the leases suffice to build the machine, as from a snapshot of etcd.
func (x *machineReplay) checkRebuild(versions []mvcc.Change) {
	m := x.machine
	s, err := rebuild(versions, m.Store().Compacted(), nil)
	x.noError("rebuilding the store", err)
	if !bytes.Equal(x.save(s), x.save(m.Store())) {
		x.failf("the store that is rebuilt from its versions has another snapshot")
	}

	_, err = rebuild(lists.First(versions, 1), m.Store().Compacted(), errRefused)
	x.wantError("rebuilding from an unreadable history", err, errRefused)

	_, err = machine.Assemble(x.model.config, s.Clone(), func(func(kv.LeaseID, kv.TTL) bool) {}, m.Auth())
	hasLeases := slices.ContainsFunc(x.read(kv.Prefix("")), func(p kv.KeyValue) bool { return p.Lease != 0 })
	x.equal("that assembling the machine without its leases fails", err != nil, hasLeases)
	assembled, err := machine.Assemble(x.model.config, s, m.Leases().All(), m.Auth())
	x.noError("assembling the machine", err)
	x.noError("the assembled machine", machine.CheckInvariants(assembled))
	x.equal("the hash of its leases", assembled.Leases().Hash(), m.Leases().Hash())
	x.equal("the hash of its store", assembled.Store().Hash(), m.Store().Hash())
}

// checkOperatorTools checks the changes that bypass the log, on a clone of the store.
func (x *machineReplay) checkOperatorTools(versions []mvcc.Change) {
	s := x.machine.Store().Clone()
	pairs := x.read(kv.Prefix(""))
	if len(versions) > 0 && x.oneIn(2) {
		key := x.pick(versions...).Key
		pair := x.read(kv.Span{Key: key})
		hasValue := len(pair) > 0 && pair[0].Value != ""
		x.equal("that a value can be corrupted", s.Corrupt(key), hasValue)
		x.equal("that this changes the hash", s.Hash() != x.machine.Store().Hash(), hasValue)
		x.equal("that it can be corrupted again", s.Corrupt(key), hasValue) // which restores it
	} else {
		want := s.Revision() + kv.Revision(1+x.choose(3))
		x.noError("bumping the revision", s.BumpRevision(want-s.Revision()))
		isBumped := s.Revision() == want && s.Compacted() == want && !s.Reclaiming()
		if !isBumped || s.Hash() == x.machine.Store().Hash() {
			x.failf("a bump to revision %d leads to %d, compacted at %d", want, s.Revision(), s.Compacted())
		}
	}

	x.noError("the store after a bump or corruption", mvcc.CheckInvariants(s))
	if !slices.Equal(slices.Collect(s.All()), pairs) {
		x.failf("a bump, or corrupting a value twice, has changed the keys")
	}
}

// checkDamagedSnapshot damages the snapshot of m behind its checksums. Restore must reject it and change nothing, or
// build a consistent state that loses nothing of it. The hash must show whether that state is another one.
func (x *machineReplay) checkDamagedSnapshot(m *machine.Machine, snapshot []byte) {
	var damaged bytes.Buffer
	source := bytes.NewBuffer(snapshot)
	inStore := !x.oneIn(3)
	// A snapshot has two parts, of which the store is the second.
	for _, isDamaged := range [...]bool{!inStore, inStore} {
		x.noError("damaging a snapshot", blocks.Edit(&damaged, source, func(contents []byte) []byte {
			if isDamaged {
				return x.damage(contents)
			}
			return contents
		}))
	}

	twin := m.CloneState()
	if err := twin.Restore(bytes.NewReader(damaged.Bytes())); err != nil {
		x.wantError("restoring a damaged snapshot", err, mvcc.ErrDamaged)
		x.equal("the hash after that", twin.Hash(), m.Hash())
		return
	}

	x.noError("a machine from a damaged snapshot", machine.CheckInvariants(twin))
	// Restore sorts leases and alarms, and raises TTLs to the minimum.
	if again := x.save(twin); len(again) != damaged.Len() || (inStore && !bytes.Equal(again, damaged.Bytes())) {
		x.failf("the damaged snapshot %q is accepted, but saved as %q", damaged.Bytes(), again)
	}
	if before, after := describe(m), describe(twin); (before == after) != (m.Hash() == twin.Hash()) {
		x.failf("the states %s and %s have the hashes %x and %x", before, after, m.Hash(), twin.Hash())
	}
}

// describe returns all that the hash of m covers.
func describe(m *machine.Machine) string {
	var text strings.Builder
	fmt.Fprint(&text, m.Store().Revision(), m.Alarms())
	for p := range m.Store().All() {
		fmt.Fprintf(&text, " %q=%q %d %d %d %d", p.Key, p.Value, p.CreateRevision, p.ModRevision, p.Version, p.Lease)
	}
	for id, ttl := range m.Leases().All() {
		fmt.Fprint(&text, " lease ", id, " ", ttl)
	}
	if m.User() != nil {
		text.WriteString(" " + m.User().Save())
	}
	return text.String()
}

// checkDamagedHistory changes one of versions. Rebuild must reject that, or build a store that survives a snapshot.
func (x *machineReplay) checkDamagedHistory(versions []mvcc.Change, compacted kv.Revision) {
	versions = slices.Clone(versions)
	i := x.choose(len(versions))
	delta := x.pick[kv.Revision](-1, 1)
	c := &versions[i]
	switch x.choose(7) {
	case 0:
		versions = slices.Delete(versions, i, i+1)
	case 1: // another version's key, perhaps without its first byte
		c.Key = versions[x.choose(len(versions))].Key[x.choose(2):]
	case 2:
		c.ModRevision += delta
	case 3:
		c.CreateRevision += delta
	case 4:
		c.Version += int64(delta)
	case 5:
		c.Sub += int64(delta)
	default:
		compacted += delta
	}

	s, err := rebuild(versions, compacted, nil)
	if err != nil {
		return
	}
	restored, err := mvcc.Restore(bytes.NewReader(x.save(s)))
	x.noError("a store from a damaged history", errors.Join(err, mvcc.CheckInvariants(s)))
	x.equal("its history after a snapshot", slices.Collect(restored.Versions()), slices.Collect(s.Versions()))
}
