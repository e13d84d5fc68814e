package storeplay

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// maxStates bounds exhaust. A dead end in which clients keep writing has more, and needs a coarser identity.
const maxStates = 200_000

var errReachable = errors.New("the goals can be reached")

// exhaust returns nil if no sequence of moves leads from start to the goals of its part. It visits each state that
// the clock allows within maxMoves, except those in visited, which an earlier call has ruled out.
func exhaust(start *Run, visited map[string]bool) error {
	for queue := []*Run{start}; len(queue) > 0; queue = queue[1:] {
		r := *queue[0]
		if r.partDone() {
			return errReachable
		}

		id := identity(&r)
		if visited[id] || r.state.Now > maxMoves*waitTime {
			continue
		}

		visited[id] = true
		if len(visited) > maxStates {
			return fmt.Errorf("more than %d states follow, so that is not proven", maxStates)
		}

		r.partMoves = 0 // the result must hold for every way to this state, however short
		for _, m := range r.offers() {
			queue = append(queue, r.play(m))
		}
	}
	return nil
}

// identity describes all that the future of a run depends on. The history of the store is represented by its revision,
// and the number of requests is omitted, because it only determines the IDs of new leases.
func identity(r *Run) string {
	s, store := r.state, r.state.Machine().Store()
	id := fmt.Appendln(nil, r.partIndex(), r.reached, r.paused, s.Now, s.Delayed, store.Revision(), store.Compacted(),
		slices.Collect(store.All()))
	for _, c := range s.Clients {
		c.Sent = 0
		id = fmt.Appendf(id, "%q", c.Vars)
		id = fmt.Appendln(id, c)
	}
	for _, lease := range s.Machine().Leases().List() {
		id = fmt.Appendln(id, lease, remaining(s, lease))
	}
	return string(id)
}

// exhaust rejects a dead end that is declared too early, however long the way to the goals is.
func TestExhaust(t *testing.T) {
	source, err := os.ReadFile("../lessons/en/19-leases.task")
	if err != nil {
		t.Fatal(err)
	}

	for _, tt := range []struct {
		moves string
		want  error
	}{
		{"wait", errReachable},
		{"step A,wait,wait,wait", errReachable}, // the lease has expired, but A will get another
		{"step A,step A,wait,wait", nil},
	} {
		lesson, err := Parse(string(source))
		if err != nil {
			t.Fatal(err)
		}

		run := lesson.Start()
		for name := range strings.SplitSeq(tt.moves, ",") {
			if run, err = run.Play(name); err != nil {
				t.Fatal(err)
			}
		}
		if got := exhaust(run, map[string]bool{}); !errors.Is(got, tt.want) {
			t.Errorf("after %s: got %v, want %v", tt.moves, got, tt.want)
		}
	}
}
