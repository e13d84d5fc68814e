package machine

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/kv/watch"
)

// CheckInvariants returns an error if m's store, lessor, or watch hub is inconsistent, either internally or with the
// others. Because it visits the whole state, it is meant for tests and the fuzzer.
func CheckInvariants(m *Machine) error {
	return cmp.Or(
		mvcc.CheckInvariants(m.store), lease.CheckInvariants(m.leases), watch.CheckInvariants(m.watches),
		m.checkAttachedKeys(),
	)
}

// checkAttachedKeys checks that the lessor and the store agree on which keys each lease has.
func (m *Machine) checkAttachedKeys() error {
	keys := map[kv.LeaseID][]string{}
	for pair := range m.store.All() {
		if pair.Lease == 0 {
			continue
		}
		if !m.leases.Granted(pair.Lease) {
			return fmt.Errorf("the key %q has lease %v, which does not exist", pair.Key, pair.Lease)
		}
		keys[pair.Lease] = append(keys[pair.Lease], pair.Key)
	}

	for id := range m.leases.All() {
		if attached := slices.Collect(m.leases.Keys(id)); !slices.Equal(attached, keys[id]) {
			return fmt.Errorf("lease %v has the keys %q, but in the store %q", id, attached, keys[id])
		}
	}
	return nil
}
