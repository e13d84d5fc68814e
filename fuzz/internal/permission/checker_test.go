package permission_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/fuzz/internal/permission"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// setup leaves S1 as the leader, and users and roles at revision 10. Anna may read [a, c) and c, and write [a, b).
const setup = `castaway 1
client admin manual
at 0s timeout S1
at 100ms client admin@S1 lease grant 60 --id 1
at 100ms client admin@S1 lease grant 60 --id 2
at 100ms client admin@S1 put a 1 --lease 1
at 100ms client admin@S1 put b 1 --lease 2
at 100ms client admin@S1 user add root
at 100ms client admin@S1 user grant-role root root
at 100ms client admin@S1 user add anna
at 100ms client admin@S1 role add app
at 100ms client admin@S1 user grant-role anna app
at 100ms client admin@S1 role grant-permission app readwrite a b
at 100ms client admin@S1 role grant-permission app read b c
at 100ms client admin@S1 role grant-permission app read c
at 100ms client admin@S1 role add unused
at 100ms client admin@S1 auth enable
`

// run simulates setup and then lines, and returns the reason of the violation, or "". After the first two seconds,
// tamper may change each event before the checker sees it.
func run(t *testing.T, lines string, tamper func(*trace.Event)) string {
	t.Helper()
	s, err := scenario.Parse(setup + lines + "\nrun 2.5s\n")
	if err != nil {
		t.Fatal(err)
	}

	w, err := raftsim.New(s.Config())
	if err != nil {
		t.Fatal(err)
	}

	c := permission.NewChecker()
	for next, ok := w.NextStepTime(); ok && next <= s.Length(); next, ok = w.NextStepTime() {
		w.Step()
		for i := range w.Events() {
			if next >= 2e9 {
				tamper(&w.Events()[i])
			}
			c.Observe(w, &w.Events()[i])
		}
	}
	if c.Violated == nil {
		return ""
	}
	return c.Violated.Reason
}

// reverse returns a function that reverses the decisions in events of the given kinds.
func reverse(kinds ...trace.Kind) func(*trace.Event) {
	return func(e *trace.Event) {
		for _, kind := range kinds {
			switch r := e.WatchResponse; {
			case e.Kind != kind:
			case r != nil && r.Canceled:
				r.Canceled = false
				r.Reason = ""
			case r != nil:
				r.Canceled = true
				r.Reason = auth.ErrPermissionDenied.Error()
			case e.Err != nil:
				e.Err = nil
			default:
				e.Err = auth.ErrPermissionDenied
			}
		}
	}
}

// The checker accepts each decision of a correct cluster, and rejects its opposite.
func TestBothDirections(t *testing.T) {
	const anna, allowed, denied = "--user anna ", true, false
	for _, test := range []struct {
		change, request string
		want            bool
	}{
		{"", "get a", denied},
		{"", "auth status", allowed},
		{"", "--invalid-token auth status", denied},
		{"", "--full-access compaction 2", allowed},
		{"", anna + "compaction 2", denied},
		{"", anna + "get a c", allowed},
		{"", anna + `get a "c\x00"`, allowed},
		{"", anna + `get a "c\x00\x00"`, denied},
		{"", anna + "get --from-key a", denied},
		{"", anna + "get d --consistency=s", denied},
		{"", anna + "del a b", allowed},
		{"", anna + `del a "b\x00"`, denied},
		{"", anna + "put a 2 --lease 2", denied},
		{"", anna + "lease keep-alive 1 --once", allowed},
		{"", anna + "lease keep-alive 2 --once", denied},
		{"put b 2", anna + "lease keep-alive 2 --once", allowed},
		{"put b 2 --ignore-lease", anna + "lease revoke 2", denied},
		{"", anna + "lease timetolive 2 --keys", allowed},
		{"put d 1 --lease 1", anna + "lease list", denied},
		{"", anna + "watch a", allowed},
		{"", anna + "watch d", denied},
		{"", "--user root user add bob", allowed},
		{"", anna + "user add bob", denied},
		{"", anna + "role get app", allowed},
		{"", anna + "role get unused", denied},
		{"user revoke-role anna app", anna + "get a", denied},
		{"role delete app", anna + "get a", denied},
		{"role revoke-permission app b c", anna + "get a c", denied},
		{"role grant-permission app write a b", anna + "put a 2 --prev-kv", denied},
		{"role add other", anna + "--token 10 get a", allowed},
		{"user passwd anna", anna + "--token 10 get a", denied},
		{"", anna + "--jwt 10 get a", allowed},
		{"", anna + "--jwt 11 get a", denied},
		{"", "--user root --jwt 9 get a", denied},
		{"", "--user root --jwt 9 lease revoke 2", allowed},
		{"auth disable", "get a", allowed},
	} {
		t.Run(test.change+": "+test.request, func(t *testing.T) {
			// S2 is a follower, so it forwards what only the leader can decide.
			lines := "at 2s client you@S2 " + test.request
			if test.change != "" {
				lines = "at 1.5s client admin@S1 --user root " + test.change + "\n" + lines
			}
			if reason := run(t, lines, reverse()); reason != "" {
				t.Errorf("a false alarm: %s", reason)
			}

			want := map[bool]string{allowed: "S2 denies ", denied: "S2 allows "}[test.want]
			reason := run(t, lines, reverse(trace.OpCompleted, trace.OpRefused, trace.WatchDelivered))
			if !strings.HasPrefix(reason, want) {
				t.Errorf("the opposite decision is reported as %q, want %q…", reason, want)
			}
		})
	}
}

// The errors about a user who does not exist are the same as those about an unknown caller, but no denials.
func TestUnknownUser(t *testing.T) {
	for _, request := range []string{"user get bob", "user delete bob"} {
		if reason := run(t, "at 2s client you@S2 --user root "+request, reverse()); reason != "" {
			t.Errorf("a false alarm: %s", reason)
		}
	}
}

// An entry is checked even if its client never gets the response.
func TestEntryWithoutResponse(t *testing.T) {
	const want = "S1 allows `--user anna put b 2`, although the caller's roles don't allow it"
	lines := "at 2s client you@S1 --user anna put b 2\nat 2.001s pause client you 1s"
	if reason := run(t, lines, reverse(trace.EntryApplied)); reason != want {
		t.Errorf("the reason is %q, want %q", reason, want)
	}
}

// An isolated member may serve a serializable read with the permissions that it knows. For a linearizable read, that
// would be a violation.
func TestStalePermissions(t *testing.T) {
	const lines = `at 1.4s isolate S2
at 1.5s client admin@S1 --user root role delete app
at 2s client you@S2 --user anna get a --consistency=s`
	if reason := run(t, lines, reverse()); reason != "" {
		t.Errorf("a false alarm: %s", reason)
	}

	reason := run(t, lines, func(e *trace.Event) {
		if e.Kind == trace.OpInvoked {
			e.Request = kv.RangeRequest{Key: "a"}
		}
	})
	if !strings.HasPrefix(reason, "S2 allows ") {
		t.Errorf("a linearizable read is reported as %q", reason)
	}
}

// A watch must end when its permission does, and not before.
func TestOpenWatches(t *testing.T) {
	const lines = `at 1.5s client you@S2 --user anna --jwt 10 watch a
at 1.7s client admin@S1 --user root %s
at 2s client admin@S1 --user root put a 2`
	unrelated := fmt.Sprintf(lines, "role delete unused")
	if reason := run(t, unrelated, reverse()); reason != "" {
		t.Errorf("a false alarm: %s", reason)
	}
	if reason := run(t, unrelated, reverse(trace.WatchDelivered)); !strings.HasPrefix(reason, "S2 cancels a watch") {
		t.Errorf("a needless cancellation is reported as %q", reason)
	}

	revoked := fmt.Sprintf(lines, "role delete app")
	if reason := run(t, revoked, reverse()); reason != "" {
		t.Errorf("a false alarm: %s", reason)
	}

	// Replace the cancellation with a later event, which a faulty member would send instead.
	reason := run(t, revoked, func(e *trace.Event) {
		if e.Kind == trace.WatchDelivered && e.WatchResponse.Canceled {
			e.WatchResponse = &watch.Response{Events: []kv.Event{{KV: kv.KeyValue{Key: "a", ModRevision: 9}}}}
		}
	})
	if !strings.HasPrefix(reason, "S2 sends revision 9 to a watch") {
		t.Errorf("an event after the revocation is reported as %q", reason)
	}
}
