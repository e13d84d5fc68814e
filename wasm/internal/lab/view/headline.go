package view

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/state"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/visit"
)

// headlineOf returns the most important thing to say about f. That is the first of these that applies: harm to a
// client, a violated property of Raft, a lock that was lost unnoticed, a problem with the leadership, outcome, and the
// members' values. outcome is the narrator's summary of the last move, or "".
func headlineOf(r *visit.Run, f *protocol.Frame, outcome string) raftplay.Note {
	w := r.World()
	v := &f.Verdict
	switch {
	case v.Harm != nil:
		return raftplay.Note{Text: describeHarm(w, v.Harm), Tone: raftplay.ToneHarm}
	case v.Cause != nil && !predatesVisit(r, v.Cause):
		text := english.SplitName(v.Cause.Property) + " is violated"
		if w.HasEnded() {
			text += ", which ends this run"
		} else if isLinearizable(v) {
			text += ". " + check.NotNoticed
		}
		return raftplay.Note{Text: text + ".", Tone: raftplay.ToneNo}
	}

	for _, c := range f.Cards {
		if believesItHoldsLock(&c) && r.Recorder().LostLock(c.Name) {
			return raftplay.Note{Text: c.Name + " has lost the lock but doesn’t know it."}
		}
	}
	return raftplay.Note{Text: cmp.Or(describeLeaders(w), outcome, describeValues(w, f))}
}

// predatesVisit reports whether the lab's own cluster has violated a property before the visitor arrived, and nothing
// has been written since. Such a violation concerns only the first leader's empty entry, so the story explains it.
func predatesVisit(r *visit.Run, cause *protocol.Cause) bool {
	w := r.World()
	isEmpty := w.CommittedStore().Revision() <= 1
	return r.IsOwn() && cause.Time < int64(visit.Opening) && isEmpty && !w.HasEnded()
}

func isLinearizable(v *protocol.Verdict) bool {
	passed := protocol.Check{Name: string(linearize.PropertyLinearizability), Result: protocol.ResultLinearizable}
	return slices.Contains(v.Checks, passed)
}

// describeHarm returns a headline for harm, as specific as possible: the two responses that contradict each other, the
// checker's explanation if that is short, the response that it could not explain, or the name of the guarantee.
func describeHarm(w *raftsim.World, harm *protocol.Cause) string {
	if ops := harm.Ops; len(ops) == 2 && ops[1] < w.Record().NumOps() {
		if text := raftplay.Contrast(new(w.Record().Op(ops[0])), new(w.Record().Op(ops[1]))); text != "" {
			return text
		}
	}

	const maxHeadlineBytes = 90
	if len(harm.Text) > 0 && len(harm.Text[0]) <= maxHeadlineBytes {
		return harm.Text[0]
	}
	if i := slices.IndexFunc(harm.Bars, func(b protocol.Bar) bool { return b.Blamed }); i >= 0 {
		blamed := harm.Bars[i]
		return fmt.Sprintf("No order of the requests explains why %s got “%s”.", blamed.Client, blamed.Response)
	}
	return "The " + english.SplitName(harm.Property) + " guarantee is violated."
}

// largestGroup returns the largest number of running voters that exchange messages with one of them, including that
// voter itself. hasQuorum is set if some such group is a quorum by the cluster's rules.
func largestGroup(w *raftsim.World, voters []raft.ID) (size int, hasQuorum bool) {
	running := lists.Without(voters, func(id raft.ID) bool {
		m := w.Member(id)
		return !m.Up || m.Paused
	})

	links := w.Inspector()
	for _, id := range running {
		reached := 0
		for _, peer := range running {
			if !links.IsBlocked(id, peer) && !links.IsBlocked(peer, id) {
				reached++
			}
		}
		size = max(size, reached)
		hasQuorum = hasQuorum || w.Config().Rules.Raft.IsQuorum(reached, len(voters))
	}
	return size, hasQuorum
}

// describeLeaders returns a headline if there are several leaders, if no quorum of voters can work together, or if
// there is no leader. Otherwise it returns "".
func describeLeaders(w *raftsim.World) string {
	voters := display.NewestVoters(w)
	groupSize, canElect := largestGroup(w, voters)

	// After a restore, the members that were left out may go on as a cluster of their own.
	isLeftOut := func(id raft.ID) bool { return w.Member(id).Removed && w.Member(id).Up }
	// Only Raft's own rules guarantee that the leader of the older term can't commit.
	isHarmless := w.Config().Bug == "" && !slices.ContainsFunc(w.MemberIDs(), isLeftOut)
	switch leaders := state.Leaders(w); {
	case leaders == 2 && isHarmless && w.Inspector().HasWorkingLeader():
		return "Two leaders, but only " + raft.Name(w.Leader()) + " can commit."
	case leaders > 1:
		return fmt.Sprint(leaders, " members think they’re the leader.")
	case !canElect:
		return fmt.Sprintf("No quorum: only %d of %d members can work together.", groupSize, len(voters))
	case w.Leader() == 0:
		return "There’s no leader, so nothing can be written."
	}
	return ""
}

// describeValues returns the headline for a cluster with one leader. At rest, it says whether all members show the
// leader's value, and mentions partitions and members that are down. While messages move, it only names the leader,
// and says if that can't commit.
func describeValues(w *raftsim.World, f *protocol.Frame) string {
	leader := raft.Name(w.Leader())
	pairs := map[string]raftplay.Pair{}
	for _, m := range f.Cluster.Members {
		pairs[m.Name] = *cmp.Or(m.Pair, &raftplay.Pair{IsMissing: true})
	}
	var down, differing []string
	for _, m := range f.Cluster.Members {
		if m.Role == display.RoleDown {
			down = append(down, m.Name)
		} else if pairs[m.Name] != pairs[leader] {
			differing = append(differing, m.Name)
		}
	}

	value := pairs[leader].Text
	isStored := !pairs[leader].IsMissing
	switch isMoving := f.Beat.Kind == protocol.BeatMove || f.Beat.Kind == protocol.BeatRealTime; {
	case isMoving && w.Config().Bug == "" && !w.Inspector().HasWorkingLeader():
		return leader + " leads but has no quorum behind it."
	case isMoving:
		return leader + " leads."
	case len(differing) > 0:
		return fmt.Sprintf("%s has %s, unlike %s.", leader, value, english.List(differing))
	case len(f.Cluster.Sides)+len(f.Cluster.Blocked) > 0:
		return leader + " leads, but some members can’t reach each other."
	case isStored && len(down) > 0:
		return "All running members have " + value + "."
	case isStored:
		return "Every member has " + value + "."
	case len(down) > 0:
		return fmt.Sprintf("%s leads, and %s down.", leader, formatSubject(down))
	}
	return leader + " leads, and all is quiet."
}

// formatSubject returns "S1 is" or "S1 and S2 are".
func formatSubject(names []string) string {
	return english.List(names) + english.Plural(len(names), " is", " are")
}

// haltOf returns the reason for playback to pause now, or "" (see protocol.Frame.Halt). It pauses at the end of the
// run, and where the visitor would otherwise miss something. A live run never pauses.
func haltOf(r *visit.Run, v *protocol.Verdict) string {
	switch w := r.World(); {
	case r.IsLive:
	case w.Now() >= r.Limit():
		return "This run can’t go on."
	case r.IsBusy() && v.Harm != nil:
		return "Paused because a guarantee to clients was violated."
	case r.IsBusy() && v.Cause != nil:
		return "Paused at the violation."
	case r.IsBusy() && !r.HasMoves() && w.Now() >= r.Settings().Length():
		return "The scenario ends here."
	case !r.IsBusy() && r.IsOwn() && w.Config().Options.CheckQuorum && state.Leaders(w) > 1:
		return "Paused to show two leaders before CheckQuorum makes one step down."
	}
	return ""
}
