package lease

import "fmt"

// CheckInvariants returns an error if l violates one of the numbered invariants of Lessor. It visits all leases and
// their keys, so it is meant for tests and the fuzzer.
func CheckInvariants(l *Lessor) error {
	if l.leaseOf.Len() != l.attached.Len() {
		return fmt.Errorf("invariant 1: %d keys have leases, but %d are attached", l.leaseOf.Len(), l.attached.Len())
	}
	for key, id := range l.leaseOf.All() {
		if _, ok := l.attached.Get(attachment{id, key}); !ok {
			return fmt.Errorf("invariant 1: %q has lease %v, but is not attached to it", key, id)
		}
		if !l.Granted(id) {
			return fmt.Errorf("invariant 2: %q has lease %v, which does not exist", key, id)
		}
	}

	// The primary has one timer for each lease. Other members have none.
	want := 0
	if l.primary {
		want = l.leases.Len()
	}
	if l.timers.Len() != want || l.queue.Len() != want {
		return fmt.Errorf("invariant 3: %d timers, %d queued, want %d", l.timers.Len(), l.queue.Len(), want)
	}
	for id, x := range l.timers.All() {
		if _, ok := l.queue.Get(queueItem{x.fireAt, id}); !ok || !l.Granted(id) {
			return fmt.Errorf("invariant 3: lease %v has a timer, but is not queued or does not exist", id)
		}
	}
	return nil
}
