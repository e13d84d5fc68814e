package machine

import (
	"cmp"
	"time"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/kv/watch"
)

// Config configures a machine. To keep their states from diverging, all members of a cluster must use the same
// settings, except for Member, Budget, and Watch.
type Config struct {
	// Member is this member's ID, which is included in the alarms it raises.
	Member uint64
	// Quota limits Machine.Size, in bytes. 0 means DefaultQuota, and a negative quota means no limit.
	Quota int64
	// Limits bounds the size of a request and the number of operations in a transaction.
	Limits kv.Limits
	// Budget limits how many keys, versions, or watchers a single call can visit, leaving the rest for [Machine.Work].
	// Only an atomic write can exceed the limit. 0 means DefaultBudget.
	Budget int
	Lease  lease.Config
	Watch  watch.Config
	// User is the initial state of a user-defined state machine, or nil if there is none.
	User StateMachine
}

// DefaultBudget is the default for Config.Budget. It corresponds to about a millisecond of work.
const DefaultBudget = watch.DefaultBudget

// DefaultConfig returns etcd's defaults: a 2 GiB quota and a minimum lease TTL of two seconds, which corresponds to an
// election timeout of one second.
func DefaultConfig(member uint64) Config {
	return Config{
		Member: member,
		Lease:  lease.Config{MinTTL: lease.MinTTL(time.Second), Rules: lease.StandardRules()},
		Watch:  watch.Config{Buffer: watch.DefaultBuffer, Rules: watch.StandardRules()},
	}
}

// Machine is one member's copy of the replicated state (the store, leases, alarms, users, and roles), along with that
// member's own watchers.
type Machine struct {
	// HistorySetting is a backup's record of how much history its store keeps, in a form that package server chooses.
	// It is empty in a running member's machine.
	HistorySetting string

	config Config
	store  *mvcc.Store
	leases *lease.Lessor
	// watches holds the watchers. It is notified of every revision of store (invariant 1).
	watches *watch.Hub
	// alarms lists the active alarms, sorted by member and kind. Clones share the slice, so it is never modified.
	alarms []kv.MemberAlarm
	// proposeAlarmAt is when to propose the alarm NoSpace. It is lease.Never if the store is not
	// full or the alarm is already raised.
	proposeAlarmAt time.Duration
	auth           auth.State
	// user is the user's state machine, or nil if there is none.
	user StateMachine
}

// New returns a machine with an empty store at revision 1, on a member that is not the leader.
func New(config Config) *Machine {
	config.Budget = cmp.Or(config.Budget, DefaultBudget)
	config.Watch.Budget = config.Budget

	m := &Machine{config: config, store: mvcc.New(), leases: lease.New(config.Lease), proposeAlarmAt: lease.Never}
	m.watches = watch.New(config.Watch, m.store)
	m.watches.Enforce(&m.auth)
	if config.User != nil {
		m.user = config.User.Clone()
	}
	return m
}

// Store returns the machine's MVCC key-value store. The caller must not modify it.
func (m *Machine) Store() *mvcc.Store { return m.store }

// Leases returns the lessor, which tracks the machine's leases. The caller must not add or remove leases or keys.
func (m *Machine) Leases() *lease.Lessor { return m.leases }

// Watches returns the watch hub, which is notified of every change that Apply makes.
func (m *Machine) Watches() *watch.Hub { return m.watches }

// Auth returns the users and roles.
func (m *Machine) Auth() auth.State { return m.auth }

// User returns the user-defined state machine, or nil if there is none. The caller must not modify it.
func (m *Machine) User() StateMachine { return m.user }

// Budget returns Config.Budget, or its default.
func (m *Machine) Budget() mvcc.Budget { return mvcc.Budget(m.config.Budget) }

// Busy reports whether there is background work left for Work.
func (m *Machine) Busy() bool { return m.watches.Busy() || m.store.Reclaiming() }

// Work performs pending background work, up to Config.Budget. It doesn't change the replicated state.
func (m *Machine) Work() {
	m.watches.Work()
	m.store.Reclaim(m.config.Budget)
}

// Clone returns an independent copy of the machine. The cost depends only on the number of
// watchers, not on the size of the store or the number of leases.
func (m *Machine) Clone() *Machine {
	c := m.cloneSharingWatches()
	c.watches = m.watches.Clone(c.store)
	c.watches.Enforce(&c.auth)
	return c
}

// CloneState returns an independent copy of the replicated state, without watchers, in constant time.
func (m *Machine) CloneState() *Machine {
	c := m.cloneSharingWatches()
	c.watches = watch.New(m.config.Watch, c.store)
	c.watches.Enforce(&c.auth)
	return c
}

// cloneSharingWatches copies everything but the watch hub, which the caller must replace.
func (m *Machine) cloneSharingWatches() *Machine {
	c := *m
	c.store = m.store.Clone()
	c.leases = m.leases.Clone()
	if m.user != nil {
		c.user = m.user.Clone()
	}
	return &c
}

// Hash returns a 64-bit hash of the state that all members share: keys, leases, alarms, users, roles, and the user's
// state machine.
func (m *Machine) Hash() uint64 {
	var h mix.Hash
	h.Word(m.store.Hash())
	h.Word(m.leases.Hash())
	for _, a := range m.alarms {
		h.Word(a.Member)
		h.Word(uint64(a.Alarm))
	}
	if m.user != nil {
		h.String(m.user.Save())
	}
	if !m.auth.IsNew() {
		m.auth.Save(hashWriter{&h})
	}
	return h.Sum()
}

// hashWriter is an auth.Writer that adds to a hash.
type hashWriter struct{ hash *mix.Hash }

func (w hashWriter) Uvarint(n uint64) { w.hash.Word(n) }
func (w hashWriter) Text(s string)    { w.hash.String(s) }
