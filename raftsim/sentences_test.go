package raftsim_test

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/raft"
	. "github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/internal/tracehash"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// statement is a sentence of the trace, as it applies to one member.
type statement struct {
	// World is the state after the step that has emitted event.
	*World
	event trace.Event
	// id is the member that the sentence is about, or 0.
	id raft.ID
}

func (s statement) member() MemberView { return s.Member(s.id) }
func (s statement) leader() MemberView { return s.Member(s.Leader()) }

// anyMember reports whether a member of the current cluster satisfies the condition.
func (s statement) anyMember(condition func(MemberView) bool) bool {
	return slices.ContainsFunc(s.MemberIDs(), func(id raft.ID) bool {
		return !s.IsAbandoned(id) && condition(s.Member(id))
	})
}

func (s statement) isStalled(m MemberView) bool {
	return m.Up && !m.Paused && !s.Inspector().IsResponsive(m.ID)
}

// staysDown reports whether the member fails to start although all faults end.
func (s statement) staysDown() bool {
	w := s.Clone()
	return w.Do(action.EndFaults{}) == nil && !w.Member(s.id).Up
}

// future returns the events that would follow without further actions.
func future(w *World) (events []trace.Event) {
	w = w.Clone()
	for end := w.Now() + 300*unit.Millisecond; w.HasStepBy(end); {
		w.Step()
		events = append(events, w.Events()...)
	}
	return events
}

// claims holds what the trace says, and how to verify that. In a pattern, @ stands for the members that it is about.
var claims = []struct {
	pattern string
	holds   func(s statement) bool
}{
	{"@ (is|are) down", func(s statement) bool { return !s.member().Up }},
	{"@ is up", func(s statement) bool { return s.member().Up }},
	{"@ (is|are) paused", func(s statement) bool { return s.member().Paused }},
	{"@ is not paused", func(s statement) bool { return !s.member().Paused }},
	{"@ (is|are|is waiting for a) stalled", func(s statement) bool { return s.isStalled(s.member()) }},
	{"the leader is waiting for a stalled", func(s statement) bool { return s.isStalled(s.leader()) }},
	{"@ can never start again", statement.staysDown},
	{"^@ .* stops permanently", statement.staysDown},
	{"@[^:]*: a removed member", func(s statement) bool { return s.member().Removed }},
	{"@[^:]*: this (member already exists|number has been used)", func(s statement) bool {
		return slices.Contains(s.MemberIDs(), s.id)
	}},
	{"no member of the cluster is paused", func(s statement) bool {
		return !s.anyMember(func(m MemberView) bool { return m.Paused })
	}},
	{"no member of the cluster is down", func(s statement) bool {
		return !s.anyMember(func(m MemberView) bool { return !m.Up && !m.Dead })
	}},
	{"there is no running leader", func(s statement) bool {
		return !s.anyMember(func(m MemberView) bool { return m.Up && !m.Paused && m.Role == raft.Leader })
	}},
	{"@ has not applied any entry", func(s statement) bool { return s.member().Applied == 0 }},
	{"@ belongs to another cluster", func(s statement) bool { return s.IsAbandoned(s.id) }},
	{"no copy of @'s disk", func(s statement) bool { return !s.Storage(s.id).HasCopy() }},

	{"@ is already the leader", func(s statement) bool { return s.member().Role == raft.Leader }},
	{"@ is a learner", func(s statement) bool { return slices.Contains(s.leader().Members.Learners, s.id) }},
	{"@ is not in the leader's latest configuration", func(s statement) bool { return !s.leader().Members.IsMember(s.id) }},
	{"a transfer is already in progress", func(s statement) bool { return s.leader().TransferTo != 0 }},
	{"transfer (?:to )?@ (waits|has ended)", func(s statement) bool { return s.leader().TransferTo == s.id }},
	{"@ waits: the link is partitioned", func(s statement) bool {
		return s.IsBlocked(s.Leader(), s.id) || s.IsBlocked(s.id, s.Leader())
	}},
	{"@ gives up the transfer", func(s statement) bool {
		return s.member().Role == raft.Leader && s.member().TransferTo == 0
	}},

	{"until @ (has|have) caught up", func(s statement) bool {
		return slices.ContainsFunc(s.leader().Followers, func(f raft.FollowerState) bool {
			return f.ID == s.id && f.Match < s.leader().Last.Index
		})
	}},
	{"until @ has committed an entry", func(s statement) bool {
		e, _ := s.Replica(s.id).Node().Entry(s.member().Commit)
		return e.Term < s.member().Term
	}},
	{"waits for (?:a majority of )?@", func(s statement) bool {
		return s.Safety().Config().IsVoter(s.id) ||
			s.anyMember(func(m MemberView) bool { return m.Members.IsVoter(s.id) })
	}},
	{"this membership change is not possible", func(s statement) bool {
		_, err := s.event.Action.(action.Reconfigure).Change().Target(s.Safety().Config())
		return err != nil
	}},
	{"^canceled:", func(s statement) bool {
		return !slices.ContainsFunc(future(s.World), func(e trace.Event) bool {
			added := s.event.Action.(action.Reconfigure).Add
			return e.Kind == trace.MembersChanged && len(added) > 0 && e.Members.IsVoter(raft.ID(added[0]))
		})
	}},
	{"@'s disk stalls", func(s statement) bool {
		for _, e := range future(s.World) {
			if e.Member == s.id && (e.Kind == trace.DiskSynced || e.Kind == trace.MessageSent) {
				return e.Kind == trace.DiskSynced
			}
		}
		return true
	}},
}

// randomAction returns an action without regard to whether it is possible.
func randomAction(r *rand.Rand) action.Action {
	m := action.Target(1 + r.IntN(4))
	added := []action.Target{action.Target(4 + r.IntN(3))}
	one := []action.Target{m}
	list := []action.Action{
		action.Transfer{To: m},
		action.Transfer{To: m},
		action.Transfer{To: m},
		action.Transfer{To: added[0]},
		action.Crash{Member: m},
		action.Restart{Member: m},
		action.Restart{Member: action.AllMembers},
		action.Pause{Member: m},
		action.Resume{Member: m},
		action.Resume{Member: action.AllMembers},
		action.Partition{A: one},
		action.Heal{},
		action.EndFaults{},
		action.Timeout{Member: m},
		action.SlowDisk{Member: action.Leader, Factor: 1000},
		action.SaveSnapshot{Member: m, Name: "b"},
		action.Reconfigure{AddLearner: added},
		action.Reconfigure{Promote: added},
		action.Reconfigure{Remove: added},
		action.Reconfigure{Add: added, NotStarted: r.IntN(2) == 0},
	}
	if r.IntN(25) == 0 {
		list = []action.Action{action.Wipe{Member: m}, action.ForceNewCluster{Member: m}, action.RevertDisk{Member: m}}
	}
	return list[r.IntN(len(list))]
}

// sentenceChecker compares sentences with claims, and counts how often each applies.
type sentenceChecker struct {
	patterns []*regexp.Regexp
	uses     []int
}

// check verifies the sentence of e, an event of w's last step. If that gives a reason, some claim must cover it.
func (c *sentenceChecker) check(t *testing.T, w *World, e trace.Event) {
	text, ok := e.Sentence()
	if !ok || e.Client != "" { // see simtestutil.CheckEffects
		return
	}

	covered := false
	for i, pattern := range c.patterns {
		match := pattern.FindStringSubmatch(text)
		if match == nil {
			continue
		}
		covered = true
		c.uses[i]++
		for name := range strings.SplitSeq(append(match, "")[1], " ") {
			id, _ := strconv.Atoi(strings.TrimPrefix(name, "S"))
			if !claims[i].holds(statement{w, e, raft.ID(id)}) {
				t.Errorf("seed %d, at %v: false: %s", w.Config().Seed, e.Time, text)
			}
		}
	}
	if !covered && (e.Cause != trace.NoCause || e.Kind == trace.ReconfigureBlocked) && e.Kind != trace.FaultSkipped {
		t.Errorf("seed %d, at %v: no claim covers: %s", w.Config().Seed, e.Time, text)
	}
}

// checkNoEffect verifies that w continues like before, a clone without the action that e is about.
func checkNoEffect(t *testing.T, w, before *World, e trace.Event) {
	before.RunUntil(w.Now())
	if !slices.EqualFunc(future(w), future(before), func(a, b trace.Event) bool { return tracehash.Equal(&a, &b) }) {
		t.Errorf("seed %d, at %v: the run changes despite: %s", w.Config().Seed, e.Time, e.Describe())
	}
}

// Under random actions, the reasons in the trace are true, and what is said to have no effect has none.
func TestSentencesAreTrue(t *testing.T) {
	c := sentenceChecker{uses: make([]int, len(claims))}
	for _, claim := range claims {
		c.patterns = append(c.patterns, regexp.MustCompile(strings.Replace(claim.pattern, "@", `(S\d+(?: S\d+)*)`, 1)))
	}

	for seed := range depth.Seeds(20, 150) {
		r := rand.New(rand.NewPCG(seed, 1))
		config := membershipConfig(3)
		config.Seed = seed
		config.Schedule = nil
		config.Options.NoOp = seed%3 > 0
		config.Clients[0].Think = unit.Range{Min: 10 * unit.Millisecond, Max: 400 * unit.Millisecond}
		w := simtestutil.NewWorld(t, config)

		for range 60 {
			before := w.Clone()
			at := w.Now() + 1
			if err := w.Schedule(action.Scheduled{At: at, Action: randomAction(r)}); err != nil {
				if !strings.Contains(err.Error(), "does not exist") {
					t.Fatalf("seed %d: %v", seed, err)
				}
				continue // it names a member that no action has added
			}

			end := at + unit.Time(1+r.IntN(25)*r.IntN(25))*unit.Millisecond
			for first := true; w.HasStepBy(end); first = false {
				w.Step()
				for _, e := range w.Events() {
					c.check(t, w, e)
					isVoid := e.Kind == trace.ActionWithoutEffect || e.Kind == trace.ActionSkipped
					if first && isVoid && e.Cause != trace.CauseNewCluster {
						checkNoEffect(t, w, before, e)
					}
				}
			}
			w.RunUntil(end)
		}
		if len(w.Excuses()) == 0 { // the effects in an abandoned cluster are not recorded
			simtestutil.CheckEffects(t, w)
		}
	}

	for i, n := range c.uses {
		if n == 0 && depth.Complete() {
			t.Errorf("no sentence has matched %q", claims[i].pattern)
		}
	}
}
