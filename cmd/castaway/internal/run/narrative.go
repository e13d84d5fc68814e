package run

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// A run can have thousands of events, of which a reader needs a few. The narrative of a run consists of its milestones,
// which are always shown: faults, captions, hand-written requests, and the operations that a violation names. Every
// other line belongs to a topic. Between two milestones, only the first lines of each topic are shown, and the others
// are counted. If that leaves too many lines, the middle is left out. All sentences are those of package trace.

// topic is a group of similar lines that are folded together.
type topic int

const (
	// milestone lines are always shown.
	milestone topic = iota
	// omitted lines are neither shown nor counted, because another line says enough. For example, a request's outcome
	// stands for its retries.
	omitted
	// summary is the topic of a line that counts hidden lines, and has no time of its own.
	summary

	// The topics of requests are counted together.
	completedRequests
	refusedRequests
	unknownReads
	unknownWrites

	watchEvents
	lockChanges
	leaderChanges
	lostElections
	otherEvents
	numTopics
)

// topics has the number of lines of each topic that are shown between two milestones, and what the rest is counted as.
var topics = [numTopics]struct {
	maxShown         int
	singular, plural string
}{
	unknownWrites: {maxShown: 2},
	watchEvents:   {0, "watch event", "watch events"},
	lockChanges:   {4, "change of a lock", "changes of a lock"},
	leaderChanges: {4, "change of leadership", "changes of leadership"},
	lostElections: {2, "lost election", "lost elections"},
	otherEvents:   {6, "other event", "other events"},
}

// narrativeLine is one sentence about a run.
type narrativeLine struct {
	at    unit.Time
	text  terminal.Span
	topic topic
	// op is the history index of the operation whose outcome the line reports, or noOperation. Most such lines are
	// folded, so they get their text only if they are printed.
	op int
}

// noOperation is the op of a line that does not report the outcome of an operation.
const noOperation = -1

// narrative is the printer that collects the lines of a run, and selects those to print. It waits for the end of the
// run, because only then is it known which requests matter.
type narrative struct {
	out   *terminal.Printer
	lines []narrativeLine
	// captions holds the scenario's captions that are not due yet.
	captions []scenario.Caption
	// hasWorkload has the names of the clients whose requests are generated.
	hasWorkload map[string]bool
	// isRecording is set if the scenario has too many requests to be written by hand.
	isRecording bool

	// campaigns has the index in lines at which each pre-candidate or candidate began its current attempt.
	campaigns       map[raft.ID]int
	electionTimeout unit.Time
}

// maxHandWritten is the largest number of requests that counts as written by hand. More come from a saved run of real
// clients.
const maxHandWritten = 100

func newNarrative(out *terminal.Printer, s *scenario.Scenario) *narrative {
	config := s.Config()
	n := &narrative{
		out: out, captions: s.Captions(), hasWorkload: map[string]bool{}, campaigns: map[raft.ID]int{},
		electionTimeout: config.Timing.Election.Max,
	}
	for _, c := range config.Clients {
		if c.Workload != nil {
			n.hasWorkload[c.Name] = true
		}
	}

	requests := 0
	for _, scheduled := range config.Schedule {
		if _, ok := scheduled.Action.(action.Invoke); ok {
			requests++
		}
	}
	n.isRecording = requests > maxHandWritten
	return n
}

// event implements printer by adding the line of an event, if it has one.
func (n *narrative) event(e *trace.Event) {
	line := narrativeLine{at: e.Time, op: noOperation}
	if endsOperation(e) {
		line.op = e.Op
	}

	// The outcome of a generated request is usually folded, so end builds its text later, from the record. The text
	// for a hand-written request is built now, because it includes hints that only the event has.
	if line.op == noOperation || n.isHandWritten(e) {
		sentence, ok := sentenceOf(e)
		if !ok {
			return
		}
		line.text.Text = sentence
	}

	n.addCaptions(e.Time)
	line.topic = n.topicOf(e)
	line.text.Style = styleOf(e)
	if e.Kind == trace.RoleChanged {
		n.followCampaign(e, &line)
	}
	n.lines = append(n.lines, line)
}

// sentenceOf returns the sentence that castaway run prints for an event, or false if there is none.
func sentenceOf(e *trace.Event) (string, bool) {
	revoke, isRevoke := e.Request.(kv.LeaseRevokeRequest)
	violation, isViolation := e.Err.(*trace.Violation) //nolint:errorlint // the event holds it directly

	// e.N is the ticket that links an applied entry to a client's request. The leader's own proposals have none.
	isExpiry := isRevoke && e.N == 0
	switch {
	case isExpiry && e.First && e.Err == nil:
		// No client gets a response for an expiry, so mention it when the first member applies it.
		return fmt.Sprintf("lease %v expires, and its keys are deleted", revoke.ID), true
	case isViolation:
		return violation.Property + " is violated", true // the line of the check gives the reason
	}
	return e.Sentence()
}

// addCaptions adds the captions that are due by the simulated time now.
func (n *narrative) addCaptions(now unit.Time) {
	for len(n.captions) > 0 && n.captions[0].At <= now {
		caption := n.captions[0]
		n.captions = n.captions[1:]
		n.lines = append(n.lines, narrativeLine{at: caption.At, text: formatCaption(caption), op: noOperation})
	}
}

// isFault reports whether an event is a fault, a repair or another action of the scenario.
func isFault(e *trace.Event) bool {
	return slices.Contains([]trace.Kind{
		trace.ActionDone, trace.ActionSkipped, trace.ActionWithoutEffect, trace.MemberCrashed, trace.BeyondModel,
	}, e.Kind)
}

func styleOf(e *trace.Event) terminal.Style {
	switch {
	case e.Kind == trace.PropertyViolated:
		return terminal.Bad
	case isFault(e):
		return terminal.Caution
	case e.Kind == trace.RoleChanged && e.Role == raft.Leader:
		return terminal.Strong
	}
	return terminal.Plain
}

// topicOf returns the topic of an event.
func (n *narrative) topicOf(e *trace.Event) topic {
	switch e.Kind {
	case trace.OpCompleted, trace.OpRefused, trace.OpUnknown:
		return n.requestTopic(e)
	case trace.WatchOpened, trace.WatchDelivered, trace.WatchClosed:
		return n.watchTopic(e)
	case trace.LockClaimed, trace.LockReleased:
		return lockChanges
	case trace.OpRetried:
		if !n.isHandWritten(e) {
			return omitted
		}
	case trace.RoleChanged:
		if e.Role == raft.Leader || e.Before == raft.Leader {
			return leaderChanges
		}
		return omitted // unless followCampaign finds that the election was lost
	case trace.LivenessUnchecked:
		return omitted // the line of the check gives the reason
	case trace.PropertyViolated, trace.MemberStarted, trace.MembersChanged, trace.ClusterCreated, trace.Settled,
		trace.SettleWithdrawn, trace.QuorumLost:
		return milestone
	default:
		if isFault(e) {
			return milestone
		}
	}
	return otherEvents
}

// isHandWritten reports whether a client's event follows from a line that the scenario's author has written.
func (n *narrative) isHandWritten(e *trace.Event) bool {
	return !n.isRecording && (e.Manual || !n.hasWorkload[e.Client])
}

// requestTopic returns the topic of an event that ends an operation.
func (n *narrative) requestTopic(e *trace.Event) topic {
	switch {
	case n.isHandWritten(e):
		return milestone
	case e.Kind == trace.OpCompleted:
		return completedRequests
	case e.Kind == trace.OpRefused:
		return refusedRequests
	case kv.ReadOnly(e.Request):
		return unknownReads
	}
	return unknownWrites
}

// watchTopic returns the topic of an event of a watch. If the scenario's author has written every request, all such
// events are shown. Otherwise there may be thousands, so they get topics that can be folded.
func (n *narrative) watchTopic(e *trace.Event) topic {
	isAllHandWritten := !n.isRecording && len(n.hasWorkload) == 0
	switch {
	case isAllHandWritten:
		return milestone
	case e.Kind == trace.WatchDelivered:
		return watchEvents
	}
	return otherEvents
}

// followCampaign handles the change of role e. next is the line of e, which the caller is about to append.
//
// An attempt to get elected is worth showing only if it fails, and that is not known until the member's next change of
// role. So the attempt's line first counts as a lost election, and is omitted later if the member wins.
func (n *narrative) followCampaign(e *trace.Event, next *narrativeLine) {
	if i, ok := n.campaigns[e.Member]; ok {
		attempt := &n.lines[i]
		hasWon := e.Role == raft.Leader || (e.Before == raft.PreCandidate && e.Role == raft.Candidate)
		// When a leader fails, several members request pre-votes at once, and soon follow the winner.
		isBrief := e.Time-attempt.at < n.electionTimeout
		if hasWon || (e.Before == raft.PreCandidate && isBrief) {
			attempt.topic = omitted
		}
		delete(n.campaigns, e.Member)
	}

	if e.Role == raft.PreCandidate || e.Role == raft.Candidate {
		next.topic = lostElections
		n.campaigns[e.Member] = len(n.lines)
	}
}

// end implements printer by printing the narrative, and then the checks.
func (n *narrative) end(o *outcome) error {
	n.addCaptions(math.MaxInt64)

	// The operations that explain the result must not be folded.
	remarks := o.Highlights()
	for i := range n.lines {
		if line := &n.lines[i]; remarks[line.op] != "" {
			line.topic = milestone
			line.text.Style = terminal.Bad
		}
	}

	lines := abridge(fold(n.lines))
	formatTime := timeFormat(lines)
	for _, line := range lines {
		if line.topic == summary {
			n.out.Item(terminal.Span{Text: strings.Repeat(" ", len(formatTime(0)))}, line.text)
			continue
		}

		if line.text.Text == "" { // event has postponed the text of a generated request
			line.text.Text = describeOutcome(o.World.Record().Op(line.op))
		}
		line.text.Text = terminal.Shorten(line.text.Text)
		if remark := remarks[line.op]; remark != "" {
			line.text.Text += " (" + remark + ")"
		}
		n.out.Item(terminal.Span{Text: formatTime(line.at), Style: terminal.Routine}, line.text)
	}

	return printChecks(n.out, o, abridgeChecks(o.Checks().Notable()))
}

// outcomeKinds has the kind of the event that ends an operation, by the operation's outcome.
var outcomeKinds = [...]trace.Kind{
	linearize.Completed: trace.OpCompleted, linearize.Refused: trace.OpRefused, linearize.Unknown: trace.OpUnknown,
}

// describeOutcome returns the sentence of the event that has ended op.
func describeOutcome(op record.Op) string {
	e := trace.Event{
		Kind: outcomeKinds[op.Outcome], Member: op.Member, Client: op.Name,
		Request: op.Request, Response: op.Response, Err: op.Err, Cause: op.Cause, Stale: op.Stale,
	}
	return e.Describe()
}

// timeFormat returns a function that formats the times of lines to a common width. They get milliseconds, and more
// digits if that is needed to tell two successive times apart.
func timeFormat(lines []narrativeLine) func(unit.Time) string {
	const maxDigits = 6
	digits := 3
	precision := unit.Millisecond
	last := -unit.Second // differs from the first line's time at any precision
	looksLikeLast := func(t unit.Time) bool { return t != last && t/precision == last/precision }
	for _, line := range lines {
		if line.topic == summary {
			continue
		}
		for digits < maxDigits && looksLikeLast(line.at) {
			digits++
			precision /= 10
		}
		last = line.at
	}

	const indent = 2
	width := indent + len(fmt.Sprint(int64(last/unit.Second)))
	return func(t unit.Time) string {
		return fmt.Sprintf("%*d.%0*d s  ", width, int64(t/unit.Second), digits, int64(t%unit.Second/precision))
	}
}

// summaryLine returns a line that stands for the hidden lines that text counts.
func summaryLine(text string) narrativeLine {
	return narrativeLine{text: terminal.Span{Text: "… " + text, Style: terminal.Routine}, topic: summary}
}

// fold returns the lines to print, in which each stretch of hidden lines is replaced by one that counts them.
func fold(lines []narrativeLine) (folded []narrativeLine) {
	hidden := map[topic]int{}
	endStretch := func() {
		if text := formatHidden(hidden); text != "" {
			folded = append(folded, summaryLine(text))
		}
		clear(hidden)
	}

	shown := map[topic]int{}
	for i, line := range lines {
		t := line.topic
		isLastLeaderChange := t == leaderChanges && isLastOfTopic(lines[i:])
		switch {
		case t == milestone:
			clear(shown)
		case shown[t] < topics[t].maxShown || isLastLeaderChange:
			shown[t]++
		default:
			hidden[t]++
			continue
		}
		endStretch()
		folded = append(folded, line)
	}
	endStretch()
	return folded
}

// abridge keeps the beginning and the end of a long narrative, and between them the first lines about a violation.
func abridge(lines []narrativeLine) []narrativeLine {
	const maxLines, atEachEnd, maxBetween = 130, 30, 20
	if len(lines) <= maxLines {
		return lines
	}

	kept := slices.Clone(lines[:atEachEnd])
	skipped := 0
	endStretch := func() {
		if skipped > 0 {
			kept = append(kept, summaryLine(english.Count(skipped, "more line")+" (-v prints everything)"))
		}
		skipped = 0
	}
	for _, line := range lines[atEachEnd : len(lines)-atEachEnd] {
		if line.text.Style != terminal.Bad || len(kept) >= atEachEnd+maxBetween {
			skipped++
			continue
		}
		endStretch()
		kept = append(kept, line)
	}
	endStretch()
	return append(kept, lines[len(lines)-atEachEnd:]...)
}

// isLastOfTopic reports whether the first of lines is the last of its topic before the next milestone. The last change
// of leadership is always shown, so that the reader knows who leads.
func isLastOfTopic(lines []narrativeLine) bool {
	for _, later := range lines[1:] {
		if later.topic == milestone || later.topic == lines[0].topic {
			return later.topic == milestone
		}
	}
	return true
}

// formatHidden describes hidden lines by their numbers per topic, as in "13 requests (3 refused), 2 lost elections".
func formatHidden(hidden map[topic]int) string {
	var parts []string
	if text := formatHiddenRequests(hidden); text != "" {
		parts = append(parts, text)
	}
	for t := range numTopics {
		hasOwnCount := topics[t].singular != "" // requests are counted above, and omitted lines not at all
		if n := hidden[t]; n > 0 && hasOwnCount {
			parts = append(parts, fmt.Sprint(n, " ", english.Plural(n, topics[t].singular, topics[t].plural)))
		}
	}
	return strings.Join(parts, ", ")
}

// formatHiddenRequests counts the hidden requests, and those among them that did not succeed. It returns "" for none.
func formatHiddenRequests(hidden map[topic]int) string {
	refused := hidden[refusedRequests]
	unknown := hidden[unknownReads] + hidden[unknownWrites]
	total := hidden[completedRequests] + refused + unknown
	switch total {
	case 0:
		return ""
	case refused:
		return english.Count(refused, "refused request")
	}

	var failures []string
	if refused > 0 {
		failures = append(failures, fmt.Sprint(refused, " refused"))
	}
	if unknown > 0 {
		failures = append(failures, fmt.Sprint(unknown, " without a response"))
	}
	if len(failures) == 0 {
		return english.Count(total, "request")
	}
	return fmt.Sprintf("%s (%s)", english.Count(total, "request"), strings.Join(failures, ", "))
}
