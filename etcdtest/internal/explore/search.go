package explore

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/mix"
)

// Deviation is a step, counted from 0, that makes the move with the given index instead of the first.
type Deviation struct{ Step, Move int }

// Schedule determines a run. A pointer to it can be the value of a flag.
type Schedule struct {
	// Deviations are in the order of their steps.
	Deviations []Deviation
	// State is the hash that the step of the last deviation must have, or 0 if that is not known.
	State mix.Hash
}

// String returns a list such as "3:1,8:2", or "default".
func (s Schedule) String() string {
	if len(s.Deviations) == 0 {
		return "default"
	}

	texts := lists.Map(s.Deviations, func(d Deviation) string { return fmt.Sprint(d.Step, ":", d.Move) })
	return strings.Join(texts, ",")
}

// Set parses the format of String.
func (s *Schedule) Set(text string) error {
	*s = Schedule{}
	for part := range strings.SplitSeq(text, ",") {
		var d Deviation
		if _, err := fmt.Sscanf(part, "%d:%d", &d.Step, &d.Move); err == nil && d.Step >= s.nextStep() && d.Move > 0 {
			s.Deviations = append(s.Deviations, d)
		}
	}

	if s.String() != text {
		return errors.New("expected a schedule from a report, such as 3:1,8:2 or default")
	}
	return nil
}

// nextStep returns the first step after the last deviation.
func (s Schedule) nextStep() int {
	if n := len(s.Deviations); n > 0 {
		return s.Deviations[n-1].Step + 1
	}
	return 0
}

// Trace is what a search needs to know of a run.
type Trace struct {
	// LastDeviation names the kind of the last deviation. Forks are the steps after it that had several moves.
	LastDeviation string
	Forks         []Fork
	// HasDiverged is set if the program has not repeated what it did when the schedule was made. The run has then
	// continued in the default order, and has no forks.
	HasDiverged bool
	// HasPolled is set if a client had to wait because it repeated a request; see maxRepeats.
	HasPolled bool
	// HasRetried is set if clientv3 has repeated a request, for which it draws a random number.
	HasRetried bool
	Caveats    Caveats
}

// AfterFailure returns the trace to add to a search for a schedule that has failed. It keeps only the forks between
// variants of a move, which have not been tried. Other further deviations would mostly repeat the failure.
func (t Trace) AfterFailure() Trace {
	t.Forks = slices.DeleteFunc(t.Forks, func(f Fork) bool { return !f.IsVariant })
	return t
}

// Fork is a step with several moves.
type Fork struct {
	Step int
	// Moves counts those other than the default, by their rank.
	Moves [numRanks]int
	State mix.Hash
	// IsVariant is set if the moves are variants of the previous one.
	IsVariant bool `json:",omitempty"`
}

// end returns the index of the first move that does not have a lower rank than r.
func (f Fork) end(r rank) int {
	index := 1
	for _, n := range f.Moves[:r] {
		index += n
	}
	return index
}

// Search lists the schedules of a program, those with the fewest deviations first. Its result depends only on the order
// of the traces, so several schedules can run at once.
type Search struct {
	// Limit is the greatest number of schedules. It also limits the memory of the queue.
	Limit int
	// The schedules with one deviation are dealt to Shards searches, together with all that follow from them. This one
	// is number Shard, from 0. Shards may be 0 for one. If there are too few schedules, the extra shards repeat others.
	Shard, Shards int
	// NoReduction also runs the schedules that continue from a state that has been reached before.
	NoReduction bool

	// Finished is the number of calls of Add. Diverged counts their traces that have diverged, and FirstDiverged is the
	// schedule of the first.
	Finished, Diverged int
	FirstDiverged      Schedule
	// Caveats has those of all traces.
	Caveats Caveats
	// queue holds the schedules that have not finished yet, except for the default one.
	queue []*node
	// seen holds recent states, each at an index that its hash determines. A collision overwrites a state, which is
	// harmless: the search then explores that state again.
	seen []mix.Hash
	// firstDeviations is the number of schedules with one deviation in all shards. dealt is how many of them have been
	// assigned to a shard so far.
	firstDeviations, dealt int
	hasPolled              bool
	tried                  map[string]int
}

const maxSeen = 1 << 20

// node is a schedule that adds a deviation to an earlier one. nil is the default schedule.
type node struct {
	parent     *node
	step, move int32
	state      mix.Hash
}

func (n *node) schedule() Schedule {
	if n == nil {
		return Schedule{}
	}
	return Schedule{append(n.parent.schedule().Deviations, Deviation{int(n.step), int(n.move)}), n.state}
}

// Next returns up to n of the schedules that come next, without removing them. It is empty at the end of the search.
func (s *Search) Next(n int) []Schedule {
	if s.Finished == 0 {
		return []Schedule{{}}
	}

	return lists.Map(s.queue[:min(n, len(s.queue), max(s.Limit-s.Finished, 0))], (*node).schedule)
}

// Add records that the first schedule of Next has ended.
func (s *Search) Add(t Trace) {
	var parent *node
	if s.Finished == 0 {
		s.seen = make([]mix.Hash, maxSeen)
		s.tried = map[string]int{}
	} else {
		parent = s.queue[0]
		s.queue = s.queue[1:]
		s.tried[t.LastDeviation]++
	}
	s.Finished++
	s.hasPolled = s.hasPolled || t.HasPolled
	s.Caveats |= t.Caveats

	if t.HasDiverged {
		if s.Diverged++; s.Diverged == 1 {
			s.FirstDiverged = parent.schedule()
		}
	}

	var forks []Fork
	for _, f := range t.Forks {
		if isNew := s.visit(f.State); isNew || s.NoReduction {
			forks = append(forks, f)
			if parent == nil {
				s.firstDeviations += f.end(numRanks) - 1
			}
		}
	}

	for r := range numRanks {
		for _, f := range forks {
			s.enqueue(parent, f, f.end(r), f.end(r+1))
		}
	}
}

// visit remembers a state, and reports whether it is new.
func (s *Search) visit(state mix.Hash) (isNew bool) {
	slot := &s.seen[state%maxSeen]
	isNew = *slot != state
	*slot = state
	return isNew
}

// enqueue adds a schedule for each of the moves [from, to) of a fork, unless it will never be run by this search.
func (s *Search) enqueue(parent *node, f Fork, from, to int) {
	for i := from; i < to; i++ {
		isOwn := true
		if parent == nil {
			shards := min(max(s.Shards, 1), s.firstDeviations)
			isOwn = s.dealt%shards == s.Shard%shards
			s.dealt++
		}

		// One schedule beyond the limit shows that the search is not complete, and how far it has come.
		if isOwn && s.Finished+len(s.queue) <= s.Limit {
			s.queue = append(s.queue, &node{parent, int32(f.Step), int32(i), f.State})
		}
	}
}

// HasChoices reports whether the program has more than one schedule.
func (s *Search) HasChoices() bool { return s.firstDeviations > 0 }

// IsComplete reports whether all schedules have finished.
func (s *Search) IsComplete() bool { return s.Finished > 0 && len(s.queue) == 0 }

// FormatPass says in a sentence which schedules have passed. b are the bounds of their runs.
func (s *Search) FormatPass(b Bounds) string {
	text := english.Number(s.Finished) + english.Plural(s.Finished, " schedule", " schedules")
	if s.Shards > 1 {
		text += fmt.Sprintf(" in shard %d/%d", s.Shard, s.Shards)
	}

	if s.IsComplete() {
		return fmt.Sprintf("All %s %v passed.", text, b)
	}
	deviations := english.Count(len(s.queue[0].schedule().Deviations)-1, "deviation")
	return fmt.Sprintf("%s %v passed, but the search is complete only up to %s from the default order.",
		text, b, deviations)
}

// FormatCoverage says in a few lines what the schedules have tried, and what none has.
func (s *Search) FormatCoverage(b Bounds) (text string) {
	counts := lists.Map(slices.Sorted(maps.Keys(s.tried)), func(kind string) string {
		return fmt.Sprintf("%s (%d)", kind, s.tried[kind])
	})

	if len(counts) > 0 {
		text = "Tried: " + strings.Join(counts, ", ") + ".\n"
	}
	if !s.NoReduction {
		text += "Orders that look the same to every client (apart from a timeout's error text) were run only once.\n"
	}
	if s.hasPolled {
		text += fmt.Sprintf("A polling client had to wait for the others after %d identical requests.\n", maxRepeats)
	}
	return text + b.formatUnexplored()
}
