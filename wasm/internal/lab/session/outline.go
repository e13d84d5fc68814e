package session

import (
	"cmp"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// outline stores the outline of a saved visit in s.result.
func (s *Session) outline(text string) error {
	sc, err := scenario.Parse(text)
	if err == nil {
		s.result.Outline = outlineOf(sc.Draft())
	}
	return err
}

func outlineOf(draft scenario.Draft) *protocol.Outline {
	const maxHeading, maxActions, maxActionLength = 60, 2, 40
	draft = draft.Without(scenario.Statement.IsFromShell)
	o := &protocol.Outline{Lines: linesOf(draft)}
	if len(draft.Heading) > 0 {
		o.Heading = display.Truncate(draft.Heading[0], maxHeading)
	}

	for _, l := range draft.Timed {
		_, isTimeout := l.Action.(action.Timeout)
		startsCluster := isTimeout && l.At == 0
		if l.IsInput() || (l.Action != nil && !startsCluster) {
			name := cmp.Or(l.Args(), nameInput(l.Input))
			o.LastActions = append(o.LastActions, display.Truncate(name, maxActionLength))
		}
	}
	o.LastActions = lists.Last(o.LastActions, maxActions)
	return o
}

// linesOf returns the lines of a draft that contains nothing from the shells, apart from the length of the run.
func linesOf(draft scenario.Draft) (lines []protocol.OutlineLine) {
	for l := range draft.Statements() {
		if l.Keyword != "run" {
			lines = append(lines, protocol.OutlineLine{Text: l.String(), IsTimed: l.IsTimed()})
		}
	}
	return lines
}

// nameInput returns the text of a typed command, and a phrase such as "wait 8s" for any other input.
func nameInput(input scenario.Input) string {
	if protocol.MoveKind(input.Kind) == protocol.MoveType {
		return input.Text
	}
	return input.Kind + " " + input.Text
}
