package session

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// reload restores a saved run in a new session and returns it with its first frame.
func reload(t interface{ Fatalf(string, ...any) }, saved string, f *protocol.Frame) (*Session, protocol.Frame) {
	c := protocol.Command{Kind: protocol.CmdRestore, Text: saved, Time: f.Time, Events: int(f.Events)}
	for _, b := range f.Branches {
		c.Heads, c.Counts = append(c.Heads, b.Head), append(c.Counts, b.Events)
	}

	for s := New(); ; {
		if f := mustDo(t, s, c); !f.Restoring {
			return s, f
		}
		c = protocol.Command{Kind: protocol.CmdRestore}
	}
}

// formatBranchTree returns a frame's description of branches, without their IDs, which change after a
// reload.
func formatBranchTree(f *protocol.Frame) string {
	index := map[int]int{-1: -1}
	for i, b := range f.Branches {
		index[b.ID] = i
	}
	text := fmt.Sprintln(index[f.Branch], f.CanUndo, f.CanRedo)
	for _, b := range f.Branches {
		text += fmt.Sprintln(index[b.Parent], b.At, b.Head, b.Events, b.Label)
	}
	if c := f.Comparison; c != nil {
		text += fmt.Sprintln("beside", index[c.Branch], c.At)
	}
	return text
}

// allTracksJSON returns the tracks of all branches.
func allTracksJSON(s *Session) (text string) {
	for _, b := range s.timeline.Branches() {
		text += tracksJSON(s.builder.Tracks(b.ID)) + "\n"
	}
	return text
}

// A restored session has the same state as the original, and responds to further commands in the same way.
func TestReload(t *testing.T) {
	acts := []string{"crash S1", "restart", "isolate S2", "heal", "client you put x 1", "client you@S3 get n"}
	rapid.Check(t, func(t *rapid.T) {
		s, f := mustOpen(t, busyScenario)
		saved := f.Saved
		do := func(c protocol.Command) {
			f = s.Do(c)
			if f.Saved != "" {
				saved = f.Saved
			}
		}

		branch := func() int { return f.Branches[rapid.IntRange(0, len(f.Branches)-1).Draw(t, "branch")].ID }
		for range rapid.IntRange(1, 12).Draw(t, "commands") {
			switch rapid.IntRange(0, 9).Draw(t, "kind") {
			case 0, 1:
				do(protocol.Command{Kind: protocol.CmdSeek, Time: rapid.Int64Range(0, 3000).Draw(t, "to") * 1e6})
			case 2:
				do(protocol.Command{Kind: protocol.CmdStep, Events: rapid.IntRange(-20, 20).Draw(t, "events")})
			case 3, 4, 5:
				do(protocol.Command{Kind: protocol.CmdAct, Text: rapid.SampledFrom(acts).Draw(t, "act")})
			case 6:
				do(protocol.Command{Kind: protocol.CmdUndo})
			case 7:
				do(protocol.Command{Kind: protocol.CmdRedo})
			case 8:
				do(protocol.Command{Kind: protocol.CmdSwitchBranch, Branch: branch()})
				do(protocol.Command{Kind: protocol.CmdDropBranch, Branch: branch()})
			case 9:
				do(protocol.Command{Kind: protocol.CmdCompare, Branch: branch()})
			}
		}

		do(protocol.Command{Kind: protocol.CmdSetView, View: &protocol.ViewOptions{}})
		other, g := reload(t, saved, &f)
		if allTracksJSON(other) != allTracksJSON(s) {
			t.Fatalf("the tracks are %s", firstDifference(allTracksJSON(other), allTracksJSON(s)))
		}

		for _, next := range []protocol.Command{{Kind: protocol.CmdSetView, View: &protocol.ViewOptions{}}, {Kind: protocol.CmdUndo}, {Kind: protocol.CmdUndo}, {Kind: protocol.CmdRedo}, {Kind: protocol.CmdAct, Text: "crash S2"}, {Kind: protocol.CmdAdvance, Time: second}} {
			if formatBranchTree(&g) != formatBranchTree(&f) {
				t.Fatalf("branches\n%s\nwere\n%s", formatBranchTree(&g), formatBranchTree(&f))
			}
			f.Comparison, g.Comparison, f.Saved, g.Saved = nil, nil, "", ""
			if canonicalJSON(t, g) != canonicalJSON(t, f) {
				t.Fatalf("after the reload %s", firstDifference(canonicalJSON(t, g), canonicalJSON(t, f)))
			}
			f, g = s.Do(next), other.Do(next)
		}
	})
}

// The playhead, or the head of a branch, can be between two events of the same time. A reload
// preserves that. It needs the event counts for that, so a run without them is refused.
func TestReloadBetweenSimultaneousEvents(t *testing.T) {
	for name, commands := range map[string][]protocol.Command{
		"playhead":      {{Kind: protocol.CmdAct, Text: "crash S1"}, {Kind: protocol.CmdSeek}, {Kind: protocol.CmdAct, Text: "restart"}, {Kind: protocol.CmdStep, Events: -1}},
		"end of branch": {{Kind: protocol.CmdSeek, Time: 1e6 - 1}, {Kind: protocol.CmdStep, Events: 1}, {Kind: protocol.CmdSeek}, {Kind: protocol.CmdAct, Text: "crash S3"}},
	} {
		t.Run(name, func(t *testing.T) {
			s, f := mustOpen(t, "castaway 1\nmembers 3\nat 1ms crash S1\nat 1ms crash S2\nrun 1s\n")
			for _, c := range commands {
				f = mustDo(t, s, c)
			}

			other, g := reload(t, s.save(), &f)
			if allTracksJSON(other) != allTracksJSON(s) {
				t.Errorf("the tracks are %s", firstDifference(allTracksJSON(other), allTracksJSON(s)))
			}
			if formatBranchTree(&g) != formatBranchTree(&f) {
				t.Errorf("branches\n%s\nwere\n%s", formatBranchTree(&g), formatBranchTree(&f))
			}

			noCounts := protocol.Command{Kind: protocol.CmdRestore, Text: s.save(), Time: f.Time, Events: int(f.Events)}
			for _, b := range f.Branches {
				noCounts.Heads = append(noCounts.Heads, b.Head)
			}

			if New().Do(noCounts).Problem == nil {
				t.Error("a run without event counts is restored")
			}
		})
	}
}

// A corrupted saved run is either rejected with an error or restored, and a rejected one leaves the current run
// intact.
func TestRestoreCorruptInput(t *testing.T) {
	saved := savedBusy()
	other := strings.Replace(busyScenario, "seed 5", "seed 6", 1)
	texts := []string{
		busyScenario, strings.Repeat("x", maxSavedBytes+1), "99999999999999999999:", "-1:", saved + "1:",
		strings.Replace(saved, "8:crash S10:", fmt.Sprintf("8:crash S1%d:%s", len(other), other), 1), // a branch of another cluster
	}
	for i := range len(saved) - 1 {
		texts = append(texts, saved[:i+1])
	}

	s, before := mustOpen(t, busyScenario)
	for _, text := range texts {
		f := s.Do(protocol.Command{Kind: protocol.CmdRestore, Text: text})
		for f.Restoring {
			f = s.Do(protocol.Command{Kind: protocol.CmdRestore})
		}
		if f.Problem == nil || canonicalJSON(t, f) != canonicalJSON(t, before) {
			t.Fatalf("%.40q is restored: %+v", text, f.Problem)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		b := []byte(saved)
		for range rapid.IntRange(1, 5).Draw(t, "changes") {
			b[rapid.IntRange(0, len(b)-1).Draw(t, "at")] = rapid.SampledFrom([]byte("0123456789:-\n S")).Draw(t, "byte")
		}

		s := New()
		f := s.Do(protocol.Command{Kind: protocol.CmdRestore, Text: string(b), Time: second, Events: 1 << 60, Heads: []int64{-5, 2 * second}, Counts: []int64{1 << 60, 1 << 60}})
		for n := 0; f.Restoring; n++ {
			f = s.Do(protocol.Command{Kind: protocol.CmdRestore})
			if n > 10_000 {
				t.Fatal("the restore does not finish")
			}
		}
		if f.Problem == nil {
			mustDo(t, s, protocol.Command{Kind: protocol.CmdAdvance, Time: 1})
		}
	})
}

// If the branches are too long to be saved, only the current one is.
func TestSavedIsBounded(t *testing.T) {
	s, f := mustOpen(t, busyScenario)
	seekTo(t, s, second)
	for i := range 3 {
		mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: second / 2})
		f = mustDo(t, s, protocol.Command{Kind: protocol.CmdEdit, Text: strings.Replace(busyScenario, "at 1.2s heal\n", fmt.Sprintf("at %dms heal # %s\n", 800+i, strings.Repeat("x", 900<<10)), 1)})
		mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: second})
	}
	if len(f.Branches) != 4 || len(f.Saved) > maxSavedBytes {
		t.Fatalf("%d branches are saved in %d bytes", len(f.Branches), len(f.Saved))
	}

	_, g := reload(t, f.Saved, &f)
	if canonicalJSON(t, g) != canonicalJSON(t, f) || len(g.Branches) != 1 {
		t.Errorf("%d branches, %s", len(g.Branches), firstDifference(canonicalJSON(t, g), canonicalJSON(t, f)))
	}
}
