package trace

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// DescribeAction says in English what a valid action does, such as "the clock of S3 runs 50% fast". The trace prints
// this sentence, and the lab uses it as the title of a move that has no shorter one.
func DescribeAction(a action.Action) string {
	// Each of these functions returns "" for the actions of the other topics.
	sentence := cmp.Or(
		memberActionSentence(a), clockSentence(a), diskSentence(a), networkSentence(a),
		clientActionSentence(a), operatorSentence(a), controlSentence(a),
	)
	if sentence == "" {
		panic(fmt.Sprintf("trace: %T has no sentence: add one in raftsim/trace/describe_action.go", a))
	}
	return sentence
}

// actionSentence describes the action of an ActionDone event, in which the simulator has resolved all defaults.
func (e *Event) actionSentence() string {
	switch a := e.Action.(type) {
	case action.Partition:
		// In a scenario, an empty group stands for the other members. Here, it means that there are none.
		if len(a.A) == 0 || len(a.B) == 0 {
			return "a partition with no member on one side"
		}
	case action.RequestFault:
		a.Client = e.Client // the action may have left the choice of the client to the simulator
		return DescribeAction(a)
	}
	return DescribeAction(e.Action)
}

// memberActionSentence describes an action on a member's process.
func memberActionSentence(a action.Action) string {
	switch a := a.(type) {
	case action.Crash:
		if a.Torn {
			return formatMember(a.Member) + " crashes, and its unsynced writes may be torn"
		}
		return formatMember(a.Member) + " crashes"
	case action.Kill:
		return formatMember(a.Member) + "'s process is killed"
	case action.Restart:
		if a.Member == action.AllMembers {
			return "every member that is down restarts"
		}
		return formatMember(a.Member) + " restarts"
	case action.Pause:
		return formatMember(a.Member) + " is paused"
	case action.Resume:
		if a.Member == action.AllMembers {
			return "every paused member resumes"
		}
		return formatMember(a.Member) + " resumes"
	case action.Timeout:
		return formatMember(a.Member) + " times out early"
	}
	return ""
}

// clockSentence describes a change of a member's clock.
func clockSentence(a action.Action) string {
	switch a := a.(type) {
	case action.ClockRate:
		if a.Rate == 0 {
			return formatMember(a.Member) + "'s clock runs at normal speed"
		}
		return fmt.Sprintf("%s's clock runs %s", formatMember(a.Member), FormatClockRate(a.Rate))
	case action.ClockJump:
		return fmt.Sprintf("%s's monotonic clock, which NTP does not set, jumps %s",
			formatMember(a.Member), FormatClockJump(a.By))
	case action.SetWallClock:
		return fmt.Sprintf("%s's wall clock is set %s: "+
			"nothing changes, because elections, timeouts, and leases use the monotonic clock",
			formatMember(a.Member), FormatClockJump(a.By))
	}
	return ""
}

// FormatClockRate formats a clock's drift, given in parts per million, as "50% fast" or "0.02% slow".
func FormatClockRate(rate int64) string {
	if rate < 0 {
		return unit.PerMillion(-rate).String() + " slow"
	}
	return unit.PerMillion(rate).String() + " fast"
}

// FormatClockJump formats a step of a clock as "2s ahead" or "200ms back".
func FormatClockJump(by unit.Time) string {
	if by < 0 {
		return (-by).String() + " back"
	}
	return by.String() + " ahead"
}

// diskSentence describes a fault or a repair of a member's disk.
func diskSentence(a action.Action) string {
	switch a := a.(type) {
	case action.SlowDisk:
		disk := formatMember(a.Member) + "'s disk"
		switch {
		case a.Factor == 1:
			return disk + " runs at normal speed"
		case a.SnapshotsOnly:
			return fmt.Sprintf("%s is %d times slower for snapshots", disk, a.Factor)
		}
		return fmt.Sprintf("%s is %d times slower", disk, a.Factor)
	case action.FillDisk:
		disk := formatMember(a.Member) + "'s disk"
		switch {
		case a.Bytes < 0:
			return disk + " has space again"
		case a.Bytes == 0:
			return disk + " is full"
		}
		return fmt.Sprintf("%s has only %s left", disk, unit.FormatSize(a.Bytes))
	case action.FailSync:
		return formatMember(a.Member) + "'s next fsync will fail"
	case action.LoseSync:
		return formatMember(a.Member) + "'s next fsync will report success but save nothing"
	case action.FlipBit:
		return fmt.Sprintf("a bit flips in %s's %v", formatMember(a.Member), a.Part)
	case action.UnreadableSector:
		return fmt.Sprintf("a sector becomes unreadable in %s's %v", formatMember(a.Member), a.Part)
	case action.CorruptValue:
		return fmt.Sprintf("a bit flips silently in the value of %s in the store of %s",
			kv.Quote(a.Key), formatMember(a.Member))
	case action.CopyDisk:
		return formatMember(a.Member) + "'s files are copied"
	case action.RevertDisk:
		return formatMember(a.Member) + " is stopped, and its files are reverted to their copy"
	case action.RepairDisk:
		return formatMember(a.Member) + "'s disk is repaired"
	case action.Wipe:
		return formatMember(a.Member) + "'s disk is wiped"
	}
	return ""
}

// networkSentence describes a fault or a repair of the links between members.
func networkSentence(a action.Action) string {
	switch a := a.(type) {
	case action.Partition:
		if a.OneWay {
			return formatGroup(a.A) + " can't reach " + formatOtherSide(a.B)
		}
		return formatGroupWithVerb(a.A) + " partitioned from " + formatOtherSide(a.B)
	case action.MultiPartition:
		var groups []string
		for _, part := range a.Parts {
			groups = append(groups, "("+formatGroup(part)+")")
		}
		return "the network splits into the groups " + english.List(groups)
	case action.Heal:
		switch {
		case slices.Equal(a.A, a.B):
			// The groups are equal only if both stand for all members.
			return "all partitions are healed"
		case a.OneWay:
			return formatGroup(a.A) + " can reach " + formatOtherSide(a.B) + " again"
		}
		return formatGroupWithVerb(a.A) + " connected to " + formatOtherSide(a.B) + " again"
	case action.Bridge:
		return formatMember(a.Member) + " becomes the only bridge between two halves of the cluster"
	case action.Ring:
		return "the network becomes a ring: each member reaches only its two neighbors"
	case action.Flap:
		return fmt.Sprintf("the connection %s flaps: down for %v, then up for %[2]v",
			formatDirection(a.A, a.B, a.OneWay), a.Period)
	case action.SetLink:
		return linkSentence(a)
	case action.MessageFault:
		return messageFaultSentence(a)
	}
	return ""
}

// linkSentence describes the new settings of some links. The action does not say which settings have changed, so the
// sentence gives the latency, and every other setting that harms messages.
func linkSentence(a action.SetLink) string {
	direction := formatDirection(a.A, a.B, a.OneWay)
	link := a.Link
	if link == nil {
		return "messages " + direction + " travel normally again"
	}

	clauses := []string{"messages " + direction + " take " + formatLatency(link.Latency)}
	for _, setting := range []struct {
		share  unit.PerMillion
		effect string
	}{
		{link.Drop, "are lost"},
		{link.Duplicate, "arrive twice"},
		{link.Reorder, "may overtake others"},
		{link.PacketLoss, "of their packets are lost and sent again"},
	} {
		if setting.share > 0 {
			clauses = append(clauses, setting.share.String()+" "+setting.effect)
		}
	}
	if link.Bandwidth > 0 {
		clauses = append(clauses, "the bandwidth is "+unit.FormatSize(link.Bandwidth)+" per second")
	}
	return joinClauses(clauses)
}

// formatLatency returns "5ms", or a range such as "1ms to 5ms".
func formatLatency(latency action.Latency) string {
	if latency.Min == latency.Max {
		return latency.Min.String()
	}

	text := fmt.Sprintf("%v to %v", latency.Min, latency.Max)
	switch latency.Shape {
	case random.Normal:
		return text + " (normally distributed)"
	case random.HeavyTail:
		return text + " (with a heavy tail)"
	default:
		return text
	}
}

func messageFaultSentence(a action.MessageFault) string {
	m := a.Message
	message := fmt.Sprintf("%v %d of term %d from %s to %s",
		m.Kind, m.Ordinal, m.Term, raft.Name(m.From), raft.Name(m.To))
	return "the message " + message + " " + formatDeliveryFault(a.Fault, a.By)
}

// formatDeliveryFault says what happens to a message, a request or a response, such as "is dropped".
func formatDeliveryFault(fault action.DeliveryFault, by unit.Time) string {
	switch fault {
	case action.Drop:
		return "is dropped"
	case action.Duplicate:
		return fmt.Sprintf("is duplicated, and the copy arrives %v later", by)
	case action.Delay:
		return fmt.Sprintf("is delayed by %v", by)
	case action.Deliver:
		return "arrives at once"
	}
	panic(fmt.Sprintf("trace: unknown delivery fault %d", fault))
}

// clientActionSentence describes what a client does, or a fault that it suffers.
func clientActionSentence(a action.Action) string {
	switch a := a.(type) {
	case action.Invoke:
		if a.Member == action.AnyMember {
			return fmt.Sprintf("%s sends to any member: %v", a.Client, a.Request)
		}
		return fmt.Sprintf("%s sends to %s: %v", a.Client, formatMember(a.Member), a.Request)
	case action.StartWatch:
		return fmt.Sprintf("%s starts watching %v", a.Client, a.Watch.Span)
	case action.StopWatch:
		return a.Client + "'s watch is canceled"
	case action.RequestProgress:
		return a.Client + "'s watch requests a progress notification"
	case action.PauseClient:
		return fmt.Sprintf("%s is paused for %v", a.Client, a.For)
	case action.ResumeClient:
		return a.Client + " resumes"
	case action.Disconnect:
		return a.Client + "'s connection breaks"
	case action.RequestFault:
		subject := "the request from "
		if a.Response {
			subject = "the response to "
		}
		return subject + cmp.Or(a.Client, "a client") + " " + formatDeliveryFault(a.Fault, a.By)
	}
	return ""
}

// operatorSentence describes a step in the administration of the cluster.
func operatorSentence(a action.Action) string {
	switch a := a.(type) {
	case action.Transfer:
		return "a leadership transfer to " + formatMember(a.To) + " is requested"
	case action.Reconfigure:
		return reconfigureSentence(a)
	case action.SaveSnapshot:
		return fmt.Sprintf("%s's store is saved as the snapshot %s", formatMember(a.Member), kv.Quote(a.Name))
	case action.RestoreSnapshot:
		text := fmt.Sprintf("the snapshot %s is restored to %s", kv.Quote(a.Name), formatGroup(a.Members))
		if a.Bump > 0 {
			text += ", with its revision raised by " + english.Number(int64(a.Bump))
		}
		return text
	case action.ForceNewCluster:
		return formatMember(a.Member) + " is forced to form a new cluster"
	}
	return ""
}

// reconfigureSentence describes a membership change as in progress, because it takes several steps and may never end.
func reconfigureSentence(a action.Reconfigure) string {
	var clauses []string
	add := func(members []action.Target, one, many string) {
		if len(members) > 0 {
			clauses = append(clauses, formatGroup(members)+" "+english.Plural(len(members), one, many))
		}
	}

	add(a.Add, "is being added", "are being added")
	add(a.AddVoter, "is being added as a voter", "are being added as voters")
	add(a.AddLearner, "is being added as a learner", "are being added as learners")
	add(a.Promote, "is being promoted to a voter", "are being promoted to voters")
	add(a.Remove, "is being removed", "are being removed")
	if a.NotStarted {
		add(a.NewMembers(), "is not started yet", "are not started yet")
	}
	return joinClauses(clauses)
}

// controlSentence describes an action that runs or ends other actions.
func controlSentence(a action.Action) string {
	switch a := a.(type) {
	case action.When:
		return "waiting for " + formatAwaitedEvents(a) + "; then " + DescribeAction(a.Action)
	case action.Each:
		return joinClauses(lists.Map(a.Expand(), DescribeAction))
	case action.EndFaults:
		return "all faults end"
	case action.Settle:
		text := fmt.Sprintf("all faults end, and the cluster has %v to recover", a.Within)
		if a.DrainAfter > 0 {
			text += fmt.Sprintf("; the workloads stop after %v", a.DrainAfter)
		}
		return text
	}
	return ""
}

// formatAwaitedEvents returns what a waits for, such as "the next op-completed event of client A (put, key k)".
func formatAwaitedEvents(a action.When) string {
	text := "the next " + a.Event + " event"
	if a.Times > 1 {
		text = fmt.Sprintf("the next %d %s events", a.Times, a.Event)
	}
	if a.Client != "" {
		text += " of client " + a.Client
	}
	if a.Member != 0 {
		text += " at " + raft.Name(a.Member)
	}

	var filters []string
	if a.Of != "" {
		filters = append(filters, a.Of)
	}
	if a.On != "" {
		filters = append(filters, "key "+kv.Quote(a.On))
	}
	if len(filters) > 0 {
		text += " (" + strings.Join(filters, ", ") + ")"
	}
	return text
}

// formatMember returns "S2", or "the leader" in an action that has not run yet.
func formatMember(t action.Target) string {
	if t == action.Leader {
		return "the leader"
	}
	return t.String()
}

// formatGroup returns "S1", "S1 and S2", or "S1, S2, and S3".
func formatGroup(group []action.Target) string {
	return english.List(lists.Map(group, formatMember))
}

// formatGroupWithVerb returns a group as the start of a sentence: "S1 is" or "S1 and S2 are".
func formatGroupWithVerb(group []action.Target) string {
	return formatGroup(group) + english.Plural(len(group), " is", " are")
}

// formatOtherSide formats the second group of a network action, which stands for all other members if it is empty.
func formatOtherSide(group []action.Target) string {
	return cmp.Or(formatGroup(group), "the other members")
}

// formatDirection says which links a network action changes, such as "from S1 to S2 and S3".
func formatDirection(from, to []action.Target, oneWay bool) string {
	if len(from) == 0 && len(to) == 0 {
		return "between all members"
	}

	first := cmp.Or(formatGroup(from), "all members")
	if oneWay {
		return "from " + first + " to " + formatOtherSide(to)
	}
	if len(from) > 1 && len(to) == 1 {
		return "between " + formatGroup(to) + " and each of " + first
	}
	if len(from) > 1 {
		// In "between S1 and S2 and S3 and S4", nobody could tell where the first side ends.
		return "from " + first + " to " + formatOtherSide(to) + ", and back,"
	}
	if len(to) > 1 {
		return "between " + first + " and each of " + formatGroup(to)
	}
	return "between " + first + " and " + formatOtherSide(to)
}

// joinClauses returns "a", "a, and b" or "a, b, and c". Unlike english.List, it has a comma even between two, because a
// clause may contain an "and" of its own.
func joinClauses(clauses []string) string {
	last := len(clauses) - 1
	if last < 1 {
		return strings.Join(clauses, "")
	}
	return strings.Join(clauses[:last], ", ") + ", and " + clauses[last]
}
