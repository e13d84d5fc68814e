package campaign

import (
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// afterUsers notes the kinds of events that follow a change of users or roles.
type afterUsers struct {
	fuzz.Observer
	hasChanged bool
	kinds      map[trace.Kind]bool
}

func (x *afterUsers) Attach(w *raftsim.World) {
	if x.Observer != nil {
		x.Observer.Attach(w)
	}
}

func (x *afterUsers) Observe(e *trace.Event) {
	if _, isAuth := e.Request.(kv.AuthRequest); isAuth && e.Kind == trace.EntryApplied && e.Err == nil {
		x.hasChanged = true
	}
	x.kinds[e.Kind] = x.hasChanged
	if x.Observer != nil {
		x.Observer.Observe(e)
	}
}

// Users and roles meet elections, restarts, snapshots and membership changes within few runs.
func TestUsersMeetFaults(t *testing.T) {
	c := Campaign{Profile: generate.Everything, Shard: Shard{0, 1}}
	runs := map[trace.Kind]int{}
	for ; c.Runs < 660; c.Runs++ {
		if run := c.Runs + 1; run%churnEvery == 0 || (run-run/churnEvery)%4 != 1 {
			continue // it has no users
		}

		x, adversary, _ := c.nextCase()
		observer := &afterUsers{Observer: adversary, kinds: map[trace.Kind]bool{}}
		if o, err := fuzz.RunWith(&x, fuzz.Options{Observer: observer}); err != nil || o.Property != "" {
			t.Fatalf("run %d: %+v, %v", c.Runs+1, o, err)
		}
		for kind, follows := range observer.kinds {
			if follows {
				runs[kind]++
			}
		}
	}

	for _, kind := range []trace.Kind{
		trace.RoleChanged, trace.MemberStarted, trace.SnapshotInstalled, trace.MembersChanged, trace.AlarmRaised,
	} {
		if runs[kind] < 2 {
			t.Errorf("%v follows a change of users in %d runs", kind, runs[kind])
		}
	}
}
