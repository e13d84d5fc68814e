package quiz

import (
	"fmt"
	"math/rand/v2"

	"github.com/castaway-kv/castaway/internal/raftsim/state"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Row is a member's row in the logs figure. The figure omits what is zero.
type Row struct {
	ID            raft.ID    `json:"id"`
	Name          string     `json:"name"`
	Role          string     `json:"role,omitempty"`
	Term          raft.Term  `json:"term,omitempty"`
	Commit        raft.Index `json:"commit"`
	Durable       raft.Index `json:"durable,omitempty"`
	SnapshotIndex raft.Index `json:"snapshotIndex,omitempty"`
	Log           []Entry    `json:"log"`
}

// Entry is an entry in a Row. Without a label, the figure shows only its term.
type Entry struct {
	Index raft.Index `json:"index"`
	Term  raft.Term  `json:"term"`
	Label string     `json:"label,omitempty"`
}

const (
	numMembers = 5
	// maxIndex is the length of the longest log that the figure shows whole.
	maxIndex = 7
)

// run is a cluster whose elections start only when a question asks for them.
type run struct {
	*raftsim.World
	rng    *rand.Rand
	writes int
}

// fromRun returns a generator that calls ask with an empty run.
func fromRun(ask func(*run) *Question) generator {
	return func(rng *rand.Rand) *Question { return ask(&run{rng: rng}) }
}

// start creates the cluster, with S1 as its leader. settings are further lines of its scenario.
func (r *run) start(settings string) {
	sc, err := scenario.Parse(fmt.Sprintf("castaway 1\nmembers %d\nrules paper\nnetwork latency 5ms\nrun 60s\n"+
		"timing election 100s..200s heartbeat 50ms\nclient A manual timeout 90ms\n%s\n", numMembers, settings))
	if err == nil {
		r.World, err = raftsim.New(sc.Config())
	}
	if err != nil {
		panic(err)
	}
	r.do("timeout S1")
}

// do executes an action, and lets the cluster come to rest.
func (r *run) do(format string, args ...any) {
	a, err := scenario.ParseAction(fmt.Sprintf(format, args...), numMembers)
	if err == nil {
		err = r.Do(a)
	}
	if err != nil {
		panic(err)
	}
	r.Run(200 * unit.Millisecond)
}

// write sends the leader the next value of x.
func (r *run) write() {
	r.writes++
	r.do("client A@leader put x %d", r.writes)
}

func (r *run) randomMember() string { return raft.Name(raft.ID(1 + r.rng.IntN(numMembers))) }

// fallBehind runs one term, in which followers are isolated at random moments.
func (r *run) fallBehind(settings string) {
	r.start(settings)
	r.write()
	for range 3 + r.rng.IntN(maxIndex-3) {
		if r.rng.IntN(3) > 0 {
			r.do("isolate S%d", 2+r.rng.IntN(numMembers-1))
		}
		r.write()
	}
}

// diverge runs several terms, whose leaders write both before and after they have lost their quorum. It reports whether
// the result has a leader and fits the figure.
func (r *run) diverge() bool {
	r.start("")
	r.write()
	for term := range 2 + r.rng.IntN(3) {
		if term > 0 {
			// Isolate the old leader, reconnect the others, and try to elect one of them.
			previous := r.Leader()
			// previous is 0 if there is no leader. S1 is isolated then.
			r.do("isolate %s", raft.Name(max(1, previous)))
			for id := raft.ID(1); id <= numMembers; id++ {
				for other := id + 1; other <= numMembers && id != previous; other++ {
					if other != previous {
						r.do("heal %s | %s", raft.Name(id), raft.Name(other))
					}
				}
			}
			r.do("isolate %s", r.randomMember())
			r.do("timeout %s", r.randomMember())
		}

		for range r.rng.IntN(4) {
			if r.rng.IntN(2) == 0 {
				r.do("isolate %s", r.randomMember())
			}
			if r.Leader() != 0 {
				r.write()
			}
		}
	}

	for _, id := range r.MemberIDs() {
		if r.Member(id).Last.Index > maxIndex {
			return false
		}
	}
	return r.Leader() != 0
}

// row returns the log of a member, with only the terms of its entries.
func (r *run) row(id raft.ID) Row {
	row := Row{ID: id, Name: raft.Name(id), SnapshotIndex: r.Member(id).Snapshot, Log: []Entry{}}
	for _, e := range state.Log(r.World, id) {
		row.Log = append(row.Log, Entry{Index: e.Index, Term: e.Term})
	}
	return row
}

// rows returns the logs of all members, and marks the leader.
func (r *run) rows() (rows []Row) {
	for _, id := range r.MemberIDs() {
		rows = append(rows, r.row(id))
	}
	leader := &rows[r.Leader()-1]
	leader.Role, leader.Term = "leader", r.Member(leader.ID).Term
	return rows
}
