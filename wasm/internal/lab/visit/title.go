package visit

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/term/ctl"
)

// hasTitle reports whether l appears in the title of a step. The story omits the lines that continue a command, the
// requests of shells, and the actions of clients that it doesn't follow.
func (r *Run) hasTitle(l scenario.Statement) bool {
	if l.Action == nil {
		return l.Mark == scenario.PositionMark || (l.IsInput() && kindOf(l) != protocol.MoveInput)
	}

	client := senderOf(l)
	if a, ok := l.Action.(action.Disconnect); ok {
		client = a.Client
	}
	return !l.IsFromShell() && (client == "" || r.follows(client))
}

// title joins the clauses of the parts of s with commas. It leaves out a clause that repeats the previous one, and ends
// a long list with "and more".
func (r *Run) title(s *step, played playedStep) string {
	const maxClauses = 4
	parts := joinSlowDisks(lists.First(s.parts, 10*maxClauses))
	if len(parts) == 0 {
		return ""
	}

	var clauses []string
	for i, p := range parts {
		clauses = append(clauses, r.clauseOf(p, played.isPausedAfter(parts[:i], p.Input.Client)))
	}
	clauses = slices.Compact(clauses)
	if len(clauses) > maxClauses {
		clauses = append(clauses[:maxClauses-1], "and more")
	}

	// Only the first part gets names, because the cluster may have changed by the time that a later one runs.
	first := parts[0]
	first.Action = played.withNames(first)
	clauses[0] = r.clauseOf(first, played.isPausedAfter(nil, first.Input.Client))
	if beginsWithClient := first.Input.Client != "" || senderOf(first) != ""; !beginsWithClient {
		clauses[0] = english.Capitalize(clauses[0])
	}
	return strings.Join(clauses, ", ")
}

// isPausedAfter reports whether a client is paused once the given parts of the step have run.
func (s playedStep) isPausedAfter(parts []scenario.Statement, client string) bool {
	isPaused := slices.Contains(s.paused, client)
	for _, p := range parts {
		switch a := p.Action.(type) {
		case action.PauseClient:
			isPaused = isPaused || a.Client == client
		case action.ResumeClient:
			isPaused = isPaused && a.Client != client
		case action.EndFaults, action.Settle:
			isPaused = false
		}
	}
	return isPaused
}

// withNames returns the action of p with the members that it meant just before the step. For "crash leader" it names
// the leader, and for a bare "restart" the members that were down.
func (s playedStep) withNames(p scenario.Statement) action.Action {
	_, isTrigger := p.Action.(action.When) // it runs later, when the cluster may have changed
	switch {
	case p.Action == action.Restart{} && len(s.down) > 0:
		return action.Each{Action: p.Action, Members: s.down}
	case isTrigger || s.leader == 0:
		return p.Action
	}
	return action.Retarget(p.Action, func(t action.Target) action.Target {
		if t == action.Leader {
			return action.Target(s.leader)
		}
		return t
	})
}

// joinSlowDisks merges consecutive parts that slow disks by the same factor into one. A dial in the lab sets several
// disks at once, but that takes one action for each disk.
func joinSlowDisks(parts []scenario.Statement) (joined []scenario.Statement) {
	// disks has the members of the last joined part, if that slows disks.
	var disks []action.Target
	var first action.SlowDisk
	for _, p := range parts {
		slow, isSlowDisk := p.Action.(action.SlowDisk)
		switch {
		case !isSlowDisk || slow.SnapshotsOnly:
			disks = nil
			joined = append(joined, p)
		case disks == nil || slow.Factor != first.Factor:
			disks = []action.Target{slow.Member}
			first = slow
			joined = append(joined, p)
		default:
			disks = append(disks, slow.Member)
			joined[len(joined)-1].Action = action.Each{Action: first, Members: disks}
		}
	}
	return joined
}

// clauseOf describes p as it would appear in the middle of a title, such as "turn traffic on". A command that is
// typed for a paused client is only quoted, because the client sends nothing until it wakes up.
func (r *Run) clauseOf(p scenario.Statement, isClientPaused bool) string {
	name := raftplay.DisplayName(p.Input.Client)
	switch kindOf(p) {
	case protocol.MoveType:
		if isClientPaused {
			return name + " " + quoteCommand(p.Input.Text) + " while paused"
		}
		return name + " " + describeCommand(p.Input.Text, r.callsOf(p))
	case protocol.MoveStop:
		return name + " stops a command"
	case protocol.MoveConnect:
		return name + " connects to " + raftplay.Quote(p.Input.Text)
	case protocol.MoveWait:
		wait, _ := unit.ParseTime(p.Input.Text)
		return describeWait(wait)
	case protocol.MoveTraffic:
		if _, pauses := p.Action.(action.PauseClient); pauses {
			return "turn traffic off"
		}
		return "turn traffic on"
	default:
	}

	if p.Mark == scenario.PositionMark {
		return "the starting state is set up"
	}
	return raftplay.Clause(p.Action)
}

func describeWait(d unit.Time) string { return fmt.Sprintf("wait %g s", time.Duration(d).Seconds()) }

// callsOf returns the calls of etcdctl that a typed command has made up to the position.
func (r *Run) callsOf(p scenario.Statement) []ctl.Call {
	return r.shells.Calls(p.Input.Client, p.At, r.world.Now())
}

// maxDescribedCalls is the number of etcdctl calls that a title can list.
const maxDescribedCalls = 3

// describeCommand says what a client has done by typing text, given the calls of etcdctl that resulted. It lists their
// intents without repeating a verb: "writes a = 1 and b = 2". If there are no calls yet, too many, or any that it has
// no words for, it quotes the text.
func describeCommand(text string, calls []ctl.Call) string {
	if slices.ContainsFunc(calls, func(c ctl.Call) bool { return c.IsInLoop }) {
		return "runs a loop"
	}

	intents := lists.Map(calls, intentOf)
	if len(calls) == 0 || len(calls) > maxDescribedCalls || slices.Contains(intents, raftplay.Intent{}) {
		return quoteCommand(text)
	}

	var predicates []string
	for i, intent := range intents {
		if i > 0 && intent.Verb == intents[i-1].Verb {
			predicates = append(predicates, intent.Object)
		} else {
			predicates = append(predicates, intent.String())
		}
	}
	return english.List(predicates)
}

// quoteCommand returns a predicate that quotes enough of a command to tell it from others when its step is folded.
func quoteCommand(text string) string {
	const maxQuoted = 26
	words := slices.DeleteFunc(strings.Fields(text), func(word string) bool { return word == "etcdctl" })
	return fmt.Sprintf("types “%s”", display.Truncate(strings.Join(words, " "), maxQuoted))
}

// commandIntents describes the commands of etcdctl that are not a single request or watch.
var commandIntents = map[string]raftplay.Intent{
	"lock":             {Verb: "asks for", Object: "a lock"},
	"elect":            {Verb: "joins", Object: "an election"},
	"member list":      {Verb: "lists", Object: "the members"},
	"member add":       {Verb: "adds", Object: "a member"},
	"member remove":    {Verb: "removes", Object: "a member"},
	"member promote":   {Verb: "promotes", Object: "a learner"},
	"move-leader":      {Verb: "transfers", Object: "leadership"},
	"endpoint health":  {Verb: "checks", Object: "the members"},
	"endpoint status":  {Verb: "checks", Object: "the members"},
	"lease keep-alive": {Verb: "keeps", Object: "a lease alive"},
}

// intentOf returns the zero Intent for a call that only a quotation can describe.
func intentOf(c ctl.Call) raftplay.Intent {
	if intent, ok := commandIntents[c.Command]; ok {
		return intent
	}
	return raftplay.IntentOf(c.Action)
}
