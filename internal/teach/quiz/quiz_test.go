package quiz

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/raftsim/state"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

func TestEveryQuestionHasAnAnswer(t *testing.T) {
	for kind := range kinds {
		questions, err := Generate(kind, 6)
		if err != nil {
			t.Error(err)
		}
		for _, q := range questions {
			correct := 0
			for _, c := range q.Choices {
				if c.Correct {
					correct++
				}
			}
			if correct == 0 || correct > 1 && !q.Multiple || correct == len(q.Choices) || len(q.Explanation) == 0 {
				t.Errorf("%s: %+v", kind, q)
			}
		}
	}
	if _, err := Generate("elections", 1); err == nil || !strings.Contains(err.Error(), "election,") {
		t.Errorf("an unknown kind: %v", err)
	}
}

// Clicking the same positions again and again passes no quiz. A lesson has 8 questions, and shows them in a circle.
func TestPositionsAreSpread(t *testing.T) {
	for kind := range kinds {
		questions, err := Generate(kind, 8)
		if err != nil {
			t.Fatal(err)
		}
		var positions []string
		for _, q := range questions {
			var correct []int
			for i, c := range q.Choices {
				if c.Correct {
					correct = append(correct, i+1)
				}
			}
			positions = append(positions, fmt.Sprint(correct))
		}
		count := map[string]int{}
		for i, p := range positions {
			if count[p]++; count[p] > 3 || p == positions[(i+1)%len(positions)] {
				t.Errorf("%s: the right choices are %v", kind, positions)
				break
			}
		}
	}
}

// fork returns a copy of r that a test may continue.
func (r *run) fork() *run { return &run{World: r.Clone()} }

// repairWithoutElection skips the questions whose follower would depose the leader before it is repaired.
func repairWithoutElection(r *run) *Question {
	q := repairQuestion(r)
	if q == nil || r.Member(q.Logs[1].ID).Term > q.Logs[0].Term {
		return nil
	}
	return q
}

// Each answer is what the cluster does if its run continues.
func TestAnswersAgreeWithTheCluster(t *testing.T) {
	commitIndex := func(r *run, _ *Question) []string {
		leader := r.Member(r.Leader())
		if e, _ := r.Entry(leader.ID, leader.Commit); e.Term != leader.Term {
			return []string{"None"}
		}
		return []string{fmt.Sprint(leader.Commit)}
	}
	for name, test := range map[string]struct {
		ask     func(*run) *Question
		observe func(*run, *Question) []string
	}{
		"commit":   {commitQuestion, commitIndex},
		"old term": {oldTermQuestion, commitIndex},
		"election": {electionQuestion, func(r *run, _ *Question) (winners []string) {
			r.do("kill S1 S2 S3 S4 S5")
			r.do("heal")
			r.do("restart")
			for _, id := range r.MemberIDs() {
				x := r.fork()
				for range 3 { // its first terms may be out of date
					x.do("timeout %s", raft.Name(id))
				}
				if x.Leader() == id {
					winners = append(winners, raft.Name(id))
				}
			}
			return winners
		}},
		"repair": {repairWithoutElection, func(r *run, q *Question) []string {
			leader, follower := q.Logs[0], q.Logs[1]
			r.do("heal %s | %s", leader.Name, follower.Name)
			for _, e := range follower.Log {
				if !slices.Contains(r.row(follower.ID).Log, e) {
					return []string{fmt.Sprint(e.Index)}
				}
			}
			return []string{"It deletes none"}
		}},
		"snapshot": {snapshotQuestion, func(r *run, _ *Question) (installed []string) {
			r.Derive(func(w *raftsim.World, _ any) any {
				for _, e := range w.Events() {
					if e.Kind == trace.SnapshotInstalled {
						installed = append(installed, raft.Name(e.Member))
					}
				}
				return nil
			})
			r.do("heal")
			return installed
		}},
		"reads": {readsQuestion, func(r *run, _ *Question) (values []string) {
			for _, id := range r.MemberIDs() {
				response, err := r.Send("A", action.Target(id), kv.RangeRequest{Span: kv.Span{Key: "x"}, Serializable: true})
				if err != nil {
					t.Fatal(err)
				}
				value := response.(kv.RangeResponse).KVs[0].Value
				if !state.HasLogged(r.World, id, "x", value) {
					t.Fatal(value)
				}
				values = append(values, "x = "+value)
			}
			return values
		}},
	} {
		for seed, asked := uint64(0), 0; asked < 15; seed++ {
			r := &run{rng: rand.New(rand.NewPCG(seed, 0))}
			if q := test.ask(r); q != nil {
				asked++
				observed := slices.Compact(slices.Sorted(slices.Values(test.observe(r, q))))
				if got := strings.Join(observed, ", "); got != q.answer() {
					t.Errorf("%s, seed %d: the answer is %q, but the cluster did %q\n%+v", name, seed, q.answer(), got, q.Logs)
				}
			}
		}
	}
}
