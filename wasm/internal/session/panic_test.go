package session

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// A panic gives a message and a link to the run, with the user's actions.
func TestPanic(t *testing.T) {
	s := New()
	s.Do(protocol.Command{Kind: protocol.CmdOpen, Text: "castaway 1\nrun 5s\n"})
	s.Do(protocol.Command{Kind: protocol.CmdAct, Text: "crash S2"})
	s.timeline.World().Derive(func(*raftsim.World, any) any { panic("planted") })
	f := s.DoAndRecover(protocol.Command{Kind: protocol.CmdAdvance, Time: int64(unit.Second)})
	if !f.Panicked || f.Problem == nil || !strings.Contains(f.Problem.Text, "bug in Castaway (panic: planted)") {
		t.Fatalf("panicked: %v, problem: %+v", f.Panicked, f.Problem)
	}
	if f = s.Do(protocol.Command{Kind: protocol.CmdOpenLink, Text: f.Link}); f.Problem != nil {
		t.Fatal(f.Problem)
	}
	if text := s.currentBranch().scenario.String(); !strings.Contains(text, "crash S2") {
		t.Errorf("the link opens another run:\n%s", text)
	}
}
