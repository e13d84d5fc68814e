package visit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/rule"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// ruleSwitch is a rule of Raft that a visitor can turn off.
type ruleSwitch struct {
	name, text, source, lesson string
	// off is the statement that turns it off, and effect says what happens then.
	off, effect string
}

// alsoBrokenBy lists what else breaks the rule of a switch, by the statement that turns it off: other `rule`
// statements, and the known bugs that have none.
var alsoBrokenBy = map[string][]string{
	"rule quorum true":               {"count-vote"},
	"rule commit-needs-quorum false": {"acknowledge", "ack-before-fsync", "quorum-miscounted"},
	"rule free-to-vote true":         {"forget-vote"},
	"rule vote-is-restored false":    {"vote-is-saved-first", "vote-not-persisted", "vote-two-writes"},
	"rule read-is-confirmed false":   {"local-leader-read", "lease-read-drift", "lease-read-transfer"},
}

// isBrokenBy reports whether a known bug or a `rule` statement replaces the rule of s, whatever its expression is.
func (s *ruleSwitch) isBrokenBy(bug string) bool {
	if rule.IsStatement(bug) {
		bug, _ = rule.Cut(bug)
	}
	own, _ := rule.Cut(s.off)
	return bug == own || slices.Contains(alsoBrokenBy[s.off], bug)
}

// fixedTimers stands for the one switch that is a setting, and not a rule.
const fixedTimers = "timing"

var ruleSwitches = []ruleSwitch{
	{
		"One leader", "One leader puts all writes in order.",
		"Election Safety (§5.2)", "01-two-answers",
		"rule quorum true", "Any member can now lead and commit on its own.",
	},
	{
		"Quorum", "Acknowledge a write once a majority has it.",
		"the commit rule (§5.3)", "02-lost-write",
		"rule commit-needs-quorum false", "A leader now acknowledges a write as soon as it’s on its own disk.",
	},
	{
		"One vote", "Vote only once per term.",
		"votedFor (§5.2)", "03-two-crowns",
		"rule free-to-vote true", "Members can now vote for several candidates in one term.",
	},
	{
		"Random timers", "Wait a random time before asking for votes.",
		"randomized election timeouts (§5.2)", "04-nobody-wins",
		fixedTimers, "All members now wait the same amount of time before asking for votes.",
	},
	{
		"Save first", "Save your vote before you reply.",
		"persistent state (Figure 2)", "05-forgotten-vote",
		"rule vote-is-restored false", "Members now forget their votes when they restart.",
	},
	{
		"Newest log", "Don’t vote for a candidate whose log is behind yours.",
		"the election restriction (§5.4.1)", "06-wrong-winner",
		"rule up-to-date true", "Members now vote for a candidate even if its log is behind theirs.",
	},
	{
		"Check the log", "Reject entries unless the one before them matches.",
		"the consistency check (§5.3)", "07-leftover",
		"rule consistent true", "Followers no longer notice that their log differs from the leader’s.",
	},
	{
		"Own term", "Count copies only for entries from your own term.",
		"committing entries from previous terms (§5.4.2)", "08-still-lost",
		"rule leader-commit true", "A leader now commits an entry from an earlier term once a majority has it.",
	},
	{
		"Check, then read", "Confirm that you’re still the leader before you answer.",
		"read-only operations (§8); ReadIndex in etcd", "09-old-news",
		"rule read-is-confirmed false", "Members now answer reads from their own copy.",
	},
}

// The options that the lab offers, by their names in a scenario.
const (
	preVote     = "pre-vote"
	checkQuorum = "check-quorum"
	// stickiness has no switch of its own, but goes with preVote.
	stickiness = "stickiness"
	// allOfEtcd stands for the whole preset.
	allOfEtcd = "etcd"
)

// Rules returns the switches of the rules.
func (r *Run) Rules() (list []protocol.Rule) {
	var injected []string
	if name := r.scenario.Bug(); name != "" {
		bug, _ := bugs.Find(name)
		injected = append(strings.Split(bug.Statement, bugs.Separator), bug.Name)
	}

	for _, s := range ruleSwitches {
		isOff := r.isOff(&s, injected)
		list = append(list, protocol.Rule{
			Name: s.name, Text: s.text, Source: s.source, Effect: s.effect, Lesson: s.lesson, IsOn: !isOff,
			IsAttacked: isOff && r.hasAttackOn(s.name),
		})
	}
	return list
}

// isOff reports whether one of the injected bugs and statements breaks the rule of s. Random timers are off if all
// election timeouts are equal, unless they are too long to ever expire.
func (r *Run) isOff(s *ruleSwitch, injected []string) bool {
	election := r.world.Config().Timing.Election
	if s.off == fixedTimers {
		return election.Min == election.Max && election.Max < endlessTimeout
	}
	return slices.ContainsFunc(injected, s.isBrokenBy)
}

// Options returns the names of the options that are on.
func (r *Run) Options() (names []string) {
	options := r.world.Config().Options
	if options.PreVote {
		names = append(names, preVote)
	}
	if options.CheckQuorum {
		names = append(names, checkQuorum)
	}
	if options == raftsim.DefaultConfig(1).Options {
		names = append(names, allOfEtcd)
	}
	return names
}

// Bug returns the part of the run's injected bug that the switches of Rules don't show, or "". That is the name of a
// known bug, or `rule` statements that are joined by bugs.Separator.
func (r *Run) Bug() string {
	comesFromSwitch := func(statement string) bool {
		turnsOff := func(s ruleSwitch) bool { return s.off == statement }
		return statement == overwriting.Text() || slices.ContainsFunc(ruleSwitches, turnsOff)
	}
	statements := strings.Split(r.scenario.Bug(), bugs.Separator)
	return strings.Join(slices.DeleteFunc(statements, comesFromSwitch), bugs.Separator)
}

// A run with a rule turned off also gets these statements, or no client would ever see the harm. overwriting makes
// followers obey a leader that lacks committed entries, and continuing keeps the run going after the first violation.
var (
	overwriting = scenario.NewStatement("rule commit-is-final false")
	continuing  = scenario.NewStatement("continue-after-violation")
)

// withSetting returns s with a statement such as "seed 7" in place of the same setting.
func (s Script) withSetting(text string) Script {
	return s.changedTo(s.draft.WithSetting(scenario.NewStatement(text)))
}

// WithSeed returns s with the seed that the visitor has typed.
func (s Script) WithSeed(text string) Script { return s.withSetting("seed " + kv.Quote(text)) }

// WithBug returns s with the known bug of that name, in place of any other bug and of all `rule` statements. If name is
// "", it only removes those. The scenario's question is removed too.
func (s Script) WithBug(name string) Script {
	draft := s.withoutQuestion().draft.WithoutKeywords("rule", "bug")
	if name != "" {
		draft = draft.With(scenario.NewStatement("bug " + kv.Quote(name))).WithSetting(continuing)
	}
	return s.changedTo(draft)
}

// WithRule returns s with a rule or an option turned on or off. name is one of those that [Run.Rules] and [Run.Options]
// can return. Switching a rule also removes the scenario's question.
func (s Script) WithRule(name string, isOn bool) (Script, error) {
	i := slices.IndexFunc(ruleSwitches, func(s ruleSwitch) bool { return s.name == name })
	switch {
	case name == allOfEtcd && isOn:
		return s.withSetting("rules etcd"), nil
	case name == allOfEtcd:
		return s.withSetting(labRules), nil
	case name == preVote:
		// PreVote alone lets a returning member depose a leader that is alive, if its log is complete (thesis §9.6).
		return s.changedTo(s.draft.WithOption(preVote, isOn).WithOption(stickiness, isOn)), nil
	case name == checkQuorum:
		return s.changedTo(s.draft.WithOption(checkQuorum, isOn)), nil
	case i < 0:
		return s, fmt.Errorf("there is no rule %.40q", name)
	case ruleSwitches[i].off == fixedTimers:
		return s.withoutQuestion().withRandomTimers(isOn), nil
	}
	return s.withoutQuestion().withRuleSwitch(&ruleSwitches[i], isOn), nil
}

// withRuleSwitch returns s with a rule turned on or off, and without any known bug. The statement overwriting is in the
// result only if some rule is off.
func (s Script) withRuleSwitch(switched *ruleSwitch, isOn bool) Script {
	off := scenario.NewStatement(switched.off)
	breaksRule := func(l scenario.Statement) bool { return l.Keyword == off.Keyword && switched.isBrokenBy(l.Text()) }
	draft := s.draft.WithoutKeywords("bug").Without(breaksRule).WithoutSetting(overwriting)
	if !isOn {
		draft = draft.With(off)
	}

	if slices.ContainsFunc(draft.Setup, func(l scenario.Statement) bool { return l.Keyword == off.Keyword }) {
		draft = draft.With(overwriting).WithSetting(continuing)
	}
	return s.changedTo(draft)
}

// withRandomTimers returns s with random or fixed election timeouts. The shortest timeout stays the same: "150ms"
// becomes "150ms..300ms" if isOn is set, and the reverse otherwise.
func (s Script) withRandomTimers(isOn bool) Script {
	timing := s.draft.Timing()
	timing.Election.Max = timing.Election.Min
	if isOn {
		timing.Election.Max *= 2
	}
	return s.changedTo(s.draft.WithTiming(timing))
}

// WithElectionTimeout returns the run's script without the visitor's moves, and with text as the shortest election
// timeout. The timeouts stay random or fixed, as they were. The heartbeat interval becomes a third of the timeout, as
// by default, but at most etcd's 100 ms.
func (r *Run) WithElectionTimeout(text string) (Script, error) {
	const maxHeartbeat = 100 * unit.Millisecond
	shortest, err := unit.ParseTime(text)
	if err != nil {
		return Script{}, fmt.Errorf("the election timeout: %w", err)
	}

	s := r.Script().until(-1) // all moves are later than that
	if r.IsOwn() {
		// Without the moves, the run needs to last only until its last remaining line.
		s.draft.Length = max(Opening, s.draft.LastTime())
	}

	timing := s.draft.Timing()
	timing.Heartbeat = min(shortest/3/tick*tick, maxHeartbeat) // rounded down to whole ticks
	timing.Election = unit.Range{Min: shortest, Max: shortest}
	s = s.changedTo(s.draft.WithTiming(timing))

	election := r.world.Config().Timing.Election
	return s.withRandomTimers(election.Min < election.Max), nil
}
