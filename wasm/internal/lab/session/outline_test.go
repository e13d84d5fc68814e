package session

import (
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

func TestOutline(t *testing.T) {
	withLab(t, func(l *lab) {
		if o := l.do(protocol.CmdOutline, l.saved).Outline; o.Heading != "" || len(o.LastActions) > 0 {
			l.Errorf("a new cluster has the outline %+v", o)
		}

		l.ask("failover")
		l.play(1000)
		l.make("Ann type put a '#1'")
		lines := l.must(commandOf("crash S4")).SavedLines
		l.play(1000)

		// Playing on adds requests and makes the run longer, but the outline stays the same.
		o := l.do(protocol.CmdOutline, l.do(protocol.CmdScenario, "").Text).Outline
		if o.Heading != l.Setup.Question || !slices.Equal(o.LastActions, []string{"put a '#1'", "crash S4"}) {
			l.Errorf("the outline is %+v", o)
		}
		if !slices.Equal(o.Lines, lines) || lines[0].IsTimed {
			l.Errorf("the outline has the lines %v, but the visit was saved with %v", o.Lines, lines)
		}
		if l.try(protocol.Command{Kind: protocol.CmdOutline, Text: "castaway 2"}).Problem == nil {
			l.Error("an invalid scenario has an outline")
		}
	})
}
