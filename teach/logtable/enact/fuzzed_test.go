package enact

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/logtable"
)

// The solver is tested from the other side too: the logs of random runs are never impossible, and no leader lacks an
// entry that was safe.
func TestRandomRuns(t *testing.T) {
	profile, _ := generate.FindProfile("elections") // it has fixed members, and no snapshots or damaged disks
	t.Run("fuzzer", func(t *testing.T) {
		observeRuns(t, depth.Seeds(60, 3000), func(seed uint64) (raftsim.Config, unit.Time) {
			c := generate.Case(&profile, mix.NewSource(seed))
			return c.Config, c.Length
		})
	})

	t.Run("short reigns", func(t *testing.T) {
		observeRuns(t, depth.Seeds(40, 3000), func(seed uint64) (raftsim.Config, unit.Time) {
			sc, err := scenario.Parse(shortReigns(seed))
			if err != nil {
				t.Fatal(err)
			}
			return sc.Config(), sc.Length()
		})
	})
}

// shortReigns returns a scenario in which many leaders are cut off after a few writes. The fuzzer's logs rarely
// conflict while they are short.
func shortReigns(seed uint64) string {
	rng := rand.New(rand.NewPCG(seed, 0))
	members := logtable.MinMembers + rng.IntN(logtable.MaxMembers-logtable.MinMembers+1)
	text := fmt.Sprintf("castaway 1\nseed %d\nmembers %d\nrules paper stop-and-wait\nbatch 1\n", seed, members)
	text += "network latency 1ms..3ms\nclient Ann manual\n"

	const reigns = 15
	for reign := range reigns {
		add := func(millis int, statement string) { text += fmt.Sprintf("at %dms %s\n", 60*reign+millis, statement) }
		side := logtable.Names(rng.Perm(members))
		leader := side[0]

		add(1, "heal")
		add(2, "timeout "+leader)
		add(8+rng.IntN(20), "isolate "+strings.Join(side[:1+rng.IntN(members/2)], " "))
		for write := range rng.IntN(3) {
			add(30+10*write, "disconnect Ann")
			add(31+10*write, "client Ann@"+leader+" put x 1")
		}
	}
	return text + "run 1s\n"
}

func observeRuns(t *testing.T, seeds uint64, runOf func(seed uint64) (raftsim.Config, unit.Time)) {
	var total observer
	for seed := range seeds {
		config, length := runOf(seed)
		if config.Members < logtable.MinMembers || config.Members > logtable.MaxMembers {
			continue
		}
		w, err := raftsim.New(config)
		if err != nil {
			t.Fatal(err)
		}

		o := observer{T: t, seed: seed}
		for w.HasStepBy(length) && o.isWithinModel(w) {
			w.Step()
			o.observe(w)
		}
		total.tables += o.tables
		total.conflicts += o.conflicts
		total.elections += o.elections
	}

	t.Logf("%d tables, %d of them with conflicts; %d elections after a safe entry",
		total.tables, total.conflicts, total.elections)
	if total.conflicts == 0 || total.elections == 0 {
		t.Error("the runs were too quiet")
	}
}

// observer solves the tables of one run.
type observer struct {
	*testing.T
	seed uint64
	// last is the last table, and safe has the most entries that any has called safe.
	last []logtable.Log
	safe logtable.Log

	tables, conflicts, elections int
}

// isWithinModel reports whether all logs are complete, and short enough to be solved quickly.
func (o *observer) isWithinModel(w *raftsim.World) bool {
	const maxEntries = 200
	return !slices.ContainsFunc(w.MemberIDs(), func(id raft.ID) bool {
		r := w.Replica(id)
		if r == nil {
			return false
		}
		s := r.Node().State()
		return s.Snapshot > 0 || s.Last.Index > maxEntries || s.Term > logtable.MaxTerm
	})
}

func (o *observer) observe(w *raftsim.World) {
	for _, e := range w.Events() {
		if e.Kind == trace.RoleChanged && e.Role == raft.Leader && o.safe != "" {
			o.elections++
			if log := logsOf(w)[e.Member-1]; !strings.HasPrefix(string(log), string(o.safe)) {
				o.Fatalf("seed %d: at %v, S%d leads with %v, but %v was safe", o.seed, w.Now(), e.Member, log, o.safe)
			}
		}
	}

	// Reading the log of a member that is down is slow, so only some steps are sampled.
	isSynced := func(e trace.Event) bool { return e.Kind == trace.DiskSynced }
	if !slices.ContainsFunc(w.Events(), isSynced) || !o.isWithinModel(w) {
		return
	}
	logs := logsOf(w)
	if slices.Equal(logs, o.last) {
		return
	}
	o.last = logs
	o.tables++

	s := logtable.Solve(logtable.Table{Logs: logs, Leader: logtable.Nobody})
	if s.Reason != nil {
		o.Fatalf("seed %d: at %v, %v is impossible: %v", o.seed, w.Now(), s.Table, s.Reason)
	}
	newest := string(logs[s.Winners[0]])
	if slices.ContainsFunc(logs, func(l logtable.Log) bool {
		return !strings.HasPrefix(newest, string(l)) && !strings.HasPrefix(string(l), newest)
	}) {
		o.conflicts++
	}
	if showsEverything(w) && len(s.Safe) > len(o.safe) {
		o.safe = s.Safe
	}
}

// showsEverything reports whether the assumption of the solver holds: all entries are on disk, and no earlier leader
// or election is still at work.
func showsEverything(w *raftsim.World) bool {
	var latest raft.Term
	var members []raftsim.MemberView
	for _, id := range w.MemberIDs() {
		members = append(members, w.Member(id))
		latest = max(latest, w.Member(id).Term)
	}

	for _, m := range members {
		isEarlierLeader := m.Role == raft.Leader && m.Term < latest
		if m.Up && (isEarlierLeader || m.Role == raft.Candidate || m.Durable < m.Last.Index) {
			return false
		}
	}
	return !slices.ContainsFunc(w.Inspector().InFlight(), func(v raftsim.MessageView) bool {
		m, ok := v.Message.(*raft.AppendEntries)
		return ok && len(m.Entries) > 0 && (m.Term < latest || w.Leader() != v.From)
	})
}
