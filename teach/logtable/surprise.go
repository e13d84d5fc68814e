package logtable

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
)

// hiddenStep is a step of a history that a reader couldn't infer from the table.
type hiddenStep struct {
	Step
	// isShown reports whether the table has a trace of the leader, which is either its mark or an entry.
	isShown bool
	// written is the last entry that the leader writes, or "".
	written Log
	// lateCopies are the table's cells that the step fills, although their members had to vote without them.
	lateCopies []Cell
	// followers are the members that receive any entry.
	followers []int
}

// hiddenSteps returns the steps that make the table possible despite termsLostAsDrawn: those whose leaders have left no
// trace, and those that deliver an entry only after an election in which it would have cost the winner a vote.
func (s *Solution) hiddenSteps() (steps []hiddenStep) {
	before := make([]Log, len(s.Logs))
	for _, step := range s.History {
		h := hiddenStep{Step: step, lateCopies: s.lateCopiesIn(step, before), followers: step.receivers(before)}
		_, h.isShown = s.firstEntryOf(step.Term)
		if own := step.Logs[step.Leader]; own != before[step.Leader] {
			h.written = own
		}

		if !h.isShown || len(h.lateCopies) > 0 {
			steps = append(steps, h)
		}
		before = step.Logs
	}
	return steps
}

// lateCopiesIn returns hiddenStep.lateCopies, given the logs before step. For each member, it has the first entry that
// would have made it refuse.
func (s *Solution) lateCopiesIn(step Step, before []Log) (cells []Cell) {
	for m, l := range step.Logs {
		kept := commonPrefix(l, s.Logs[m])
		for column := len(commonPrefix(before[m], kept)); column < len(kept); column++ {
			if s.wouldCostVote(kept[:column+1], before[m], step.Term) {
				cells = append(cells, Cell{m, column})
				break
			}
		}
	}
	return cells
}

// wouldCostVote reports whether a member with the given log, which receives entry in term, could vote in one of the
// termsLostAsDrawn only because it lacked that entry.
func (s *Solution) wouldCostVote(entry, log Log, term int) bool {
	for _, election := range s.termsLostAsDrawn() {
		candidate, _ := s.candidateOf(election)
		isInBetween := entry.lastTerm() < election && election < term
		if isInBetween && entry.isNewerThan(candidate) && !log.isNewerThan(candidate) {
			return true
		}
	}
	return false
}

// describeSurprise explains why logs that look impossible can occur, or returns "" if they don't look impossible.
func (s *Solution) describeSurprise() string {
	var refusals []string
	for _, term := range s.termsLostAsDrawn() {
		candidate, _ := s.candidateOf(term)
		refusers := listMembers(refusersOf(s.logsBefore(term), candidate))
		refusals = append(refusals, fmt.Sprintf("%s would have refused the leader of term %d", refusers, term))
	}
	if len(refusals) == 0 {
		return ""
	}

	steps := lists.Map(s.hiddenSteps(), s.describeHiddenStep)
	return fmt.Sprintf("But only if an entry arrived late, because otherwise %s. For example, %s.",
		strings.Join(refusals, ", and "), strings.Join(steps, ". Then "))
}

// describeHiddenStep returns a clause such as "S1 wins term 4 and only then copies #3 of term 2 to S2".
func (s *Solution) describeHiddenStep(h hiddenStep) string {
	actions := []string{fmt.Sprint("wins term ", h.Term)}
	switch {
	case h.isShown:
	case h.written == "":
		actions[0] += " without writing anything"
	default:
		actions = append(actions, fmt.Sprintf("writes a #%d that is later overwritten", len(h.written)))
	}

	receivers := map[Log][]int{}
	for _, c := range h.lateCopies {
		receivers[s.entryAt(c)] = append(receivers[s.entryAt(c)], c.Member)
	}
	copies := lists.Map(slices.Sorted(maps.Keys(receivers)), func(entry Log) string {
		return nameEntry(entry) + " to " + listMembers(receivers[entry])
	})
	if len(copies) > 0 {
		actions = append(actions, "only then copies "+english.List(copies))
	} else if len(h.followers) > 0 {
		actions = append(actions, "copies entries to "+listMembers(h.followers))
	}
	return Name(h.Leader) + " " + english.List(actions)
}
