package wire

// A Process only imitates a real one: its goroutines and its global variables survive a crash, and a panic ends all
// other processes too. Run can't know whether a failure is due to that. So the test fails anyway, and the report says
// what was observed.

// SideEffects is what a child has observed of those differences in its run so far.
type SideEffects struct {
	// HasCrashed is set if a process is dead at a failure, and HasRestarted once the next one is due.
	HasCrashed, HasRestarted bool
	// FailedToStart is set if main has not returned, but ended before its first request. After a restart, that is due
	// to what it has left outside etcd, such as global variables.
	FailedToStart bool
	// LostSessions counts the sessions that are ending right now, although the test has turned faults.LeaseOutage off.
	LostSessions int
	// Survivors has the lines at which timers keep goroutines of crashed processes going, and SkippedDefers the calls
	// that those processes have deferred and not run. Finding them is slow, so they are set only if a failure has
	// occurred or is expected.
	Survivors, SkippedDefers []string
	// FailedInDeadProcess is set if a goroutine of a crashed process has failed the test.
	FailedInDeadProcess bool
}
