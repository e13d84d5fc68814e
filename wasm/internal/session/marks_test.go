package session

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// Faults of members appear as marks in their tracks, and lasting ones as periods.
func TestFaultsOfMembers(t *testing.T) {
	tests := []struct{ act, members, span string }{
		{"crash S2", "[2]", "[2] S2 down"},
		{"kill S2", "[2]", "[2] S2 down"},
		{"pause S2", "[2]", "[2] S2 paused"},
		{"clock S2 jump +1s", "[2]", ""},
		{"clock S2 rate +100ppm", "[2]", ""},
		{"disk S2 slow 20", "[2]", ""},
		{"disk S2 full 10B", "[2]", ""},
		{"cut S2", "[2]", "[2] cut S2 | S1 S3"},
		{"link S1 latency 9ms", "[1]", ""},
		{"client you@S2 put x 1", "[]", ""},
	}
	for _, test := range tests {
		t.Run(test.act, func(t *testing.T) {
			s, _ := mustOpen(t, "castaway 1\nmembers 3\nrun 3s\n")
			mustDo(t, s, protocol.Command{Kind: protocol.CmdSetView, View: fullView(2)})
			seekTo(t, s, second)
			f := mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: test.act})
			marked := []int{}
			for _, p := range f.SpaceTime.Points {
				if p.Kind == protocol.LineFault && p.Time > second {
					marked = append(marked, p.Member)
				}
			}
			if fmt.Sprint(marked) != test.members {
				t.Errorf("marks at %v, want %s", marked, test.members)
			}
			span := ""
			for _, x := range s.Tracks(0, s.updateIndex(s.playhead())).Faults {
				span += fmt.Sprint(x.Members, " ", x.Label)
			}
			if span != test.span {
				t.Errorf("span %q, want %q", span, test.span)
			}
		})
	}
}

// Two members that are paused and resumed have a period each.
func TestPauses(t *testing.T) {
	s, _ := mustOpen(t, "castaway 1\nmembers 3\nat 1s pause S1\nat 2s pause S2\nat 3s resume S1\nat 4s resume S2\nrun 5s\n")
	seekTo(t, s, 5*second)
	if got := fmt.Sprint(s.Tracks(0, s.updateIndex(s.playhead())).Faults); got != "[{1000000000 3000000000 [1] S1 paused} {2000000000 4000000000 [2] S2 paused}]" {
		t.Error(got)
	}
}
