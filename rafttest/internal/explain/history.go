package explain

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// SelectDeviations returns at most two deviations before a violation, of different rules. It prefers the first ones
// about the same term or entry, since later ones may be their consequences.
func SelectDeviations(violation *trace.Finding, all []*trace.Finding) (list []*trace.Finding) {
	var related, others []*trace.Finding
	s := subjectOf(violation)
	for _, f := range all {
		other := subjectOf(f)
		switch {
		case f.Last().Number > violation.Last().Number:
		case s.term == other.term, other.maxIndex >= s.minIndex:
			related = append(related, f)
		default:
			others = []*trace.Finding{f}
		}
	}

	if len(related) == 0 {
		return others
	}
	for _, f := range related {
		if len(list) == 0 || (len(list) == 1 && list[0].Property != f.Property) {
			list = append(list, f)
		}
	}
	return list
}

// subject is what the events of a finding mention.
type subject struct {
	members            map[int]bool
	commands           []string
	minIndex, maxIndex int
	// term is that of the last event with one.
	term       int
	isElection bool
}

func subjectOf(f *trace.Finding) subject {
	s := subject{members: map[int]bool{}, minIndex: math.MaxInt}
	s.isElection = slices.Contains(
		[]trace.Property{trace.ElectionSafety, trace.SingleVote, trace.CurrentTerm, trace.MajorityVotes}, f.Property)

	for _, e := range f.Events {
		s.members[e.Member] = true
		if x := e.Entry; x != nil && e.Kind != trace.Started {
			s.term = cmp.Or(x.Term, s.term)
			if !s.isElection && !f.Property.IsLiveness() {
				s.commands = append(s.commands, x.Command)
				s.minIndex = min(s.minIndex, x.Index)
				s.maxIndex = max(s.maxIndex, x.Index)
			}
		}
		if e.Request != nil {
			s.term = e.Request.Term
		}
	}
	return s
}

var (
	electionVariable = regexp.MustCompile(`(?i)^(cur\w*)?term$|\.(cur\w*)?term$|vote|stat(e|us)$|role|lead|ident`)
	progressVariable = regexp.MustCompile(`(?i)commit|appl|match|snap|include`)
)

// isInLog reports whether a change adds or removes an entry of s.
func (s subject) isInLog(c trace.Change) bool {
	return slices.ContainsFunc(s.commands, func(command string) bool { return slices.Contains(c.Commands, command) })
}

// isCrossed reports whether a change moves an index across an entry of s.
func (s subject) isCrossed(c trace.Change) bool {
	return movesIndex(c, func(from, to int) bool {
		return (from < s.minIndex) != (to < s.minIndex) || (from < s.maxIndex) != (to < s.maxIndex)
	})
}

// movesIndex reports whether c changes an index, or one in a list, in a way that matches.
func movesIndex(c trace.Change, matches func(from, to int) bool) bool {
	before := strings.Fields(strings.Trim(c.Old, "[]"))
	after := strings.Fields(strings.Trim(c.New, "[]"))
	for i := range min(len(before), len(after)) {
		from, _ := strconv.Atoi(before[i])
		to, _ := strconv.Atoi(after[i])
		if matches(from, to) {
			return progressVariable.MatchString(c.Name)
		}
	}
	return false
}

// selection is a set of events of a run.
type selection struct {
	all        []*trace.Event
	isSelected map[*trace.Event]bool
}

// history selects the events that may show how the findings of a run came about.
func history(run *trace.Run) []*trace.Event {
	h := selection{run.Events, map[*trace.Event]bool{}}
	for _, f := range append([]*trace.Finding{run.Finding}, run.Deviations...) {
		s := subjectOf(f)
		for _, e := range f.Events {
			if e.Member >= 0 && e.Kind < trace.Changed && !f.Property.IsLiveness() {
				h.addRecent(e.Member, e.Number, s.isElection)
			}
			if e.Kind == trace.Started {
				h.addRestart(e.Member, e.Number)
				h.addLostSnapshot(e)
			}
			if isSnapshotEvent(e) {
				h.addSnapshotOrigin(cmp.Or(e.SnapshotIndex, e.Entry.Index), e.Number)
			}
		}
		for _, concerns := range []func(trace.Change) bool{s.isInLog, s.isCrossed} {
			h.addLast(4, f.Last().Number, func(e *trace.Event) bool {
				return s.members[e.Member] && slices.ContainsFunc(e.Changes, concerns)
			})
		}
	}

	if len(h.isSelected) == 0 { // the finding points at no moment
		h.addEnd(run)
	}
	for _, e := range run.Finding.Events {
		if e.Kind == trace.ClientReturned {
			h.addReplies(e)
		}
	}
	return lists.Filter(h.all, func(e *trace.Event) bool { return h.isSelected[e] })
}

// addReplies adds the last replies to the requests of an operation that has returned.
func (h selection) addReplies(returned *trace.Event) {
	h.addLast(2, returned.Number, func(e *trace.Event) bool {
		return e.Member == returned.Peer && e.Reply != nil && e.Request.Sent >= returned.Since
	})
}

// addEnd adds what has last happened at each member that the finding of run may concern.
func (h selection) addEnd(run *trace.Run) {
	end := len(h.all)
	property := run.Finding.Property
	if property == trace.ClientProgress {
		return // the finding has the last messages
	}

	// Deadlocks and panics happen within a member, which the finding names if it is known.
	isLocal := property == trace.NoDeadlock || (property == trace.NoPanic && run.Finding.Last().Member >= 0)
	for id := range run.Members {
		if isLocal && !subjectOf(run.Finding).members[id] {
			continue
		}
		h.addRecent(id, end, false)
		if property == trace.NoPanic {
			h.addLast(2, end, func(e *trace.Event) bool { return e.Member == id && touchesLog(e) })
		}
	}

	h.addLast(end, end, func(e *trace.Event) bool { return e.Kind == trace.Paused && e.Until >= h.all[end-1].At })
	h.addLast(1, end, func(e *trace.Event) bool {
		return e.Kind == trace.RequestArrived || e.Kind == trace.ReplyArrived
	})
}

// touchesLog reports whether e changes a log, or is about a snapshot.
func touchesLog(e *trace.Event) bool {
	return e.Kind == trace.SnapshotTaken || slices.ContainsFunc(e.Changes, func(c trace.Change) bool {
		return message.IsLog(c.Name) || strings.Contains(strings.ToLower(c.Name), "snap")
	})
}

// addRecent adds what has last happened at a member within the first n events.
func (h selection) addRecent(member, n int, isElection bool) {
	matters := func(c trace.Change) bool { return !isElection || electionVariable.MatchString(c.Name) }
	limit := 2
	if isElection {
		limit = 3 // a campaign, its result, and what has followed
	}
	h.addLast(limit, n, func(e *trace.Event) bool {
		return e.Member == member && slices.ContainsFunc(e.Changes, matters)
	})

	h.addLast(n, n, func(e *trace.Event) bool { // the pauses that have just ended
		return e.Member == member && e.Kind == trace.Paused && e.Until == h.all[n-1].At
	})
	if isElection {
		return
	}

	// Counters and flags must not push the last change of the log out of the report.
	h.addLast(1, n, func(e *trace.Event) bool { return e.Member == member && e.Changes != nil && touchesLog(e) })

	// These two are rare enough to be worth a look: an index that moves backward, and a snapshot from the leader.
	h.addLast(1, n, func(e *trace.Event) bool {
		return e.Member == member && slices.ContainsFunc(e.Changes, movesBack)
	})
	h.addSnapshot(member, n)
}

// addSnapshot adds the last changes that a member has made while it was handling an InstallSnapshot.
func (h selection) addSnapshot(member, n int) {
	for i, reply := range slices.Backward(h.all[:n]) {
		if reply.Member != member || reply.Kind != trace.ReplySent || reply.Request.Class != message.InstallSnapshot {
			continue
		}

		isMeanwhile := func(e *trace.Event) bool {
			return e.Member == member && e.At >= reply.Since && e.Changes != nil
		}
		if slices.ContainsFunc(h.all[:i], isMeanwhile) {
			h.addLast(2, i, isMeanwhile)
			return
		}
	}
}

// addSnapshotOrigin adds, within the first n events, where each member has last taken a snapshot of an index, and the
// last variables that it has passed through. A snapshot does not say from which member it comes.
func (h selection) addSnapshotOrigin(index, n int) {
	seen := map[int]bool{}
	for i, e := range slices.Backward(h.all[:n]) {
		if e.Kind == trace.SnapshotTaken && e.Entry.Index == index && !seen[e.Member] {
			seen[e.Member] = true
			h.addWithEffect(h.all[i:n])
		}
	}

	value := message.FormatSnapshot(index)
	storesIt := func(c trace.Change) bool { return c.New == value }
	h.addLast(3, n, func(e *trace.Event) bool { return slices.ContainsFunc(e.Changes, storesIt) })
}

// addLostSnapshot adds the last snapshot of a member's state machine before a start, unless it loads that one again.
func (h selection) addLostSnapshot(start *trace.Event) {
	before := h.all[:start.Number-1]
	for i, e := range slices.Backward(before) {
		if e.Member != start.Member || !isSnapshotEvent(e) {
			continue
		}

		if !isSnapshotEvent(start) || start.Entry.Index != e.Entry.Index {
			h.addWithEffect(before[i:])
		}
		return
	}
}

// isSnapshotEvent reports whether a state machine takes, applies or loads a snapshot in e. Its Entry has the index.
func isSnapshotEvent(e *trace.Event) bool {
	loads := e.Kind == trace.Started && e.Entry != nil
	return loads || e.Kind == trace.SnapshotTaken || e.Kind == trace.SnapshotApplied
}

// addWithEffect adds the first of events, and what next happens to the log of its member.
func (h selection) addWithEffect(events []*trace.Event) {
	h.isSelected[events[0]] = true
	h.addFirst(events[1:], func(e *trace.Event) bool {
		return e.Member == events[0].Member && (e.Kind == trace.Crashed || touchesLog(e))
	})
}

// addRestart adds, for a start that is the n-th event, the crash before it, a pause that the crash has cut short, and
// the variables with which the member begins.
func (h selection) addRestart(member, n int) {
	for _, crash := range slices.Backward(h.all[:n]) {
		if crash.Member == member && crash.Kind == trace.Crashed {
			h.isSelected[crash] = true
			h.addLast(1, n, func(e *trace.Event) bool { return e.Member == member && e.Until > crash.At })
			break
		}
	}

	h.addFirst(h.all[n:], func(e *trace.Event) bool { return e.Member == member && e.Kind == trace.Changed })
}

func movesBack(c trace.Change) bool {
	return movesIndex(c, func(from, to int) bool { return 0 < to && to < from })
}

// addFirst adds the first match among events.
func (h selection) addFirst(events []*trace.Event, matches func(*trace.Event) bool) {
	if i := slices.IndexFunc(events, matches); i >= 0 {
		h.isSelected[events[i]] = true
	}
}

// addLast adds the last matches, up to a limit, within the first n events, and their inputs.
func (h selection) addLast(limit, n int, matches func(*trace.Event) bool) {
	for i := n - 1; i >= 0 && limit > 0; i-- {
		e := h.all[i]
		if !matches(e) {
			continue
		}

		h.isSelected[e] = true
		limit--
		h.addInput(i)
	}
}

// addInput adds what the member of the i-th event has got in the same instant, or before a pause that has just ended.
func (h selection) addInput(i int) {
	e := h.all[i]
	for j, before := range slices.Backward(h.all[:i]) {
		switch {
		case before.Member != e.Member:
		case before.Kind == trace.Paused && before.Until == e.At:
			h.addInput(j)
			fallthrough
		case before.At == e.At && slices.Contains(inputs, before.Kind):
			h.isSelected[before] = true
			return
		}
	}
}

var inputs = []trace.Kind{trace.RequestArrived, trace.ReplyArrived, trace.Started}

// countNodes returns the number of members and clients.
func countNodes(run *trace.Run) int {
	n := run.Members
	for _, e := range run.Events {
		n = max(n, e.Member+1, e.Peer+1)
	}
	return n
}

// lastVariables returns a line for each member and client, with the last value that was read of each variable.
func lastVariables(run *trace.Run) (lines []string) {
	for id := range countNodes(run) {
		last := trace.Event{Kind: trace.Changed, Member: id}
		prefix := ""
		for _, e := range run.Events {
			if e.Member != id {
				continue
			}
			last.MemberName = e.MemberName
			if e.Kind == trace.Started {
				last.Changes = nil
				prefix = ""
			}
			if e.Kind == trace.Crashed {
				prefix = "before its crash, "
			}
			for _, c := range e.Changes {
				last.Changes = slices.DeleteFunc(last.Changes, func(o trace.Change) bool { return o.Name == c.Name })
				if c.New != "" {
					last.Changes = append(last.Changes, trace.Change{Name: c.Name, New: c.New})
				}
			}
		}

		if len(last.Changes) > 0 {
			slices.SortFunc(last.Changes, func(a, b trace.Change) int { return strings.Compare(a.Name, b.Name) })
			lines = append(lines, prefix+last.String())
		}
	}
	return lines
}
