package lessons

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/view"
)

// Task returns the scenario of a Raft lesson as homework: with its goals, up to the first move.
func (l *Lesson) Task() (*scenario.Scenario, error) {
	start := l.Scenario.Marks()[0].At
	lines := slices.DeleteFunc(l.statements(), func(line string) bool {
		return timeOf(line) >= start || hasPrefix(line, "expect") || hasPrefix(line, "run")
	})
	return scenario.Parse(strings.Join(append(lines, "run "+start.String()), "\n"))
}

// Moves returns the moves of a Raft lesson, in the form of raftplay.Play. In this order, they solve its Task.
func (l *Lesson) Moves() (moves []view.Offer) {
	config, marks := l.Scenario.Config(), l.Scenario.Marks()
	marks = append(slices.Clip(marks), scenario.Mark{At: l.Scenario.Length()})
	for i, mark := range marks[:len(marks)-1] {
		now, end, move := mark.At, marks[i+1].At, ""
		for _, s := range config.Schedule {
			if s.At >= mark.At && s.At < end {
				words := strings.SplitN(scenario.FormatScheduled(&config.Network, s), " ", 3) // at TIME ACTION
				move += fmt.Sprintf("wait %v; %s; ", s.At-now, words[2])
				now = s.At
			}
		}
		moves = append(moves, view.Offer{Text: mark.Name, Move: fmt.Sprint(move, "wait ", end-now)})
	}
	return moves
}

// Variant returns the scenario of a Raft lesson with some changes, and without its goals and expectations. A change is
// a statement to add, or "no TEXT", which removes the statements that begin with TEXT in canonical form.
func (l *Lesson) Variant(changes []string) (*scenario.Scenario, error) {
	lines := slices.DeleteFunc(l.statements(), func(line string) bool {
		return hasPrefix(line, "goal") || hasPrefix(line, "hint") || hasPrefix(line, "expect")
	})

	for _, change := range changes {
		prefix, removes := strings.CutPrefix(change, "no ")
		matches := func(line string) bool { return hasPrefix(line, prefix) }
		switch {
		case !removes:
			lines = append(lines, change)
		case slices.ContainsFunc(lines, matches):
			lines = slices.DeleteFunc(lines, matches)
		default:
			return nil, fmt.Errorf("no statement of the scenario begins with %q", prefix)
		}
	}

	slices.SortStableFunc(lines, func(a, b string) int { return cmp.Compare(timeOf(a), timeOf(b)) })
	return scenario.Parse(strings.Join(lines, "\n"))
}

func (l *Lesson) statements() (lines []string) {
	for line := range l.Scenario.Lines() {
		if line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// hasPrefix reports whether a statement begins with the given words.
func hasPrefix(line, words string) bool { return strings.HasPrefix(line+" ", words+" ") }

// timeOf returns the time of a statement that begins with "at", and -1 for any other.
func timeOf(line string) unit.Time {
	rest, isTimed := strings.CutPrefix(line, "at ")
	word, _, _ := strings.Cut(rest, " ")
	if at, err := unit.ParseTime(word); isTimed && err == nil {
		return at
	}
	return -1
}
