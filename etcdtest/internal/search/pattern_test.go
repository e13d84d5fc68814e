package search

import "testing"

// The pattern that a report suggests matches its failure, and says what has failed.
func TestPatternOf(t *testing.T) {
	for failure, want := range map[string]string{
		"a_test.go:3: seat 17 is taken":                                         "seat * is taken",
		"a_test.go:3: lease 694d00000000000f of ZH6ONWKM (10.0.0.7:80) expired": "lease * of * (*) expired",
		"a_test.go:3: nobody took [task00 task01] from /q/node1 in 1.5µs":       "nobody took [*] from /q/* in *",
		"a_test.go:3: 7":             "a_test.go:*",
		"a_test.go:3: got 1, want 2": "a_test.go:*got *, want *",
		"a_test.go:3: 1m0s after the end of the faults, except for isolated-member (isolate S2): no node leads\n" +
			"    a goroutine waits at a.go:7": "no node leads",
		"a_test.go:3: \n\tError Trace:\t/src/a_test.go:3\n\tError:\tReceived unexpected error:\n\t\tcontext canceled\n" +
			"\tTest:\tTestA": "a_test.go:*Received unexpected error: context canceled",
		"a_test.go:3: \n\tError Trace:\t/src/a_test.go:3\n\tError:\tShould be true\n\tTest:\tTestA\n" +
			"\tMessages:\tnode 2 still leads": "node * still leads",
		"panic: index out of range [0]\n    at a.go:7 in (*Watcher).run\n    at a.go:3 in Start": "" +
			"panic: index out of range [*] at a.go:* in (*Watcher).run",
		silentFailure + ", and had last logged\na_test.go:3: the check failed": "the check failed",
	} {
		if pattern := patternOf(failure); string(pattern) != want || !pattern.Matches(failure) {
			t.Errorf("%q has the pattern %q, want %q", failure, pattern, want)
		}
	}
}
