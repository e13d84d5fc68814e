package session

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// fakeUI assembles tracks from frames, as web/src/engine/merge.ts does.
type fakeUI struct{ tracks, compared *protocol.Tracks }

func (p *fakeUI) receive(f *protocol.Frame) {
	p.tracks = applyTracksPatch(p.tracks, f.Tracks, f.TracksPatch)
	if c := f.Comparison; c != nil {
		p.compared = applyTracksPatch(p.compared, c.Tracks, c.TracksPatch)
	} else {
		p.compared = nil
	}
}

func applyTracksPatch(l, whole *protocol.Tracks, p *protocol.TracksPatch) *protocol.Tracks {
	if whole != nil || p == nil {
		if whole == nil {
			whole = l
		}
		return whole
	}
	return &protocol.Tracks{
		Roles: applyListPatch(l.Roles, p.RolesRemoved, p.RolesAt, p.Roles), Faults: applyListPatch(l.Faults, p.FaultsRemoved, p.FaultsAt, p.Faults),
		Ops: applyListPatch(l.Ops, p.OpsRemoved, p.OpsAt, p.Ops), Clients: l.Clients, Marks: l.Marks, Violation: p.Violation,
	}
}

func applyListPatch[T any](list []T, gone int, at []int, items []T) []T {
	list = slices.Clone(list[gone:])
	for i, place := range at {
		if place == len(list) {
			list = append(list, items[i])
		}
		list[place] = items[i]
	}
	return list
}

func tracksJSON(tracks *protocol.Tracks) string {
	return string(protocol.Marshal(&protocol.Frame{Tracks: tracks}))
}

// Applying the patches always yields the complete tracks.
func TestTracksArePatched(t *testing.T) {
	const text = `castaway 1
members 3
seed 5
client A B C cas-counter n think 1ms..5ms timeout 300ms
at 600ms isolate leader
at 1.2s heal
run 3s
`
	rapid.Check(t, func(t *rapid.T) {
		s := New()
		var p fakeUI
		do := func(c protocol.Command) {
			f := s.Do(c)
			p.receive(&f)
			id := s.timeline.Branch()
			if got, want := tracksJSON(p.tracks), tracksJSON(s.builder.Tracks(id)); got != want {
				t.Fatalf("%+v: the UI has %s", c, firstDifference(got, want))
			}
			if s.compared != timeline.NoBranch {
				if got, want := tracksJSON(p.compared), tracksJSON(s.builder.Tracks(s.compared)); got != want {
					t.Fatalf("%+v: for the compared branch, the UI has %s", c, firstDifference(got, want))
				}
			}
		}

		do(protocol.Command{Kind: protocol.CmdOpen, Text: text})
		for range rapid.IntRange(1, 40).Draw(t, "commands") {
			switch rapid.IntRange(0, 10).Draw(t, "command") {
			case 0:
				do(protocol.Command{Kind: protocol.CmdSeek, Time: rapid.Int64Range(0, 8).Draw(t, "half") * second / 2})
			case 1:
				do(protocol.Command{Kind: protocol.CmdAct, Text: rapid.SampledFrom([]string{"crash S1", "restart", "isolate S2", "heal", "client you put x 1", "nonsense"}).Draw(t, "text")})
			case 2:
				do(protocol.Command{Kind: rapid.SampledFrom([]protocol.CommandKind{protocol.CmdUndo, protocol.CmdRedo}).Draw(t, "kind")})
			case 3:
				do(protocol.Command{Kind: rapid.SampledFrom([]protocol.CommandKind{protocol.CmdSwitchBranch, protocol.CmdCompare, protocol.CmdDropBranch}).Draw(t, "kind"), Branch: rapid.IntRange(-1, 3).Draw(t, "branch")})
			case 5:
				do(protocol.Command{Kind: protocol.CmdSetView, View: &protocol.ViewOptions{Until: rapid.Int64Range(0, 8).Draw(t, "half") * second / 2}})
			case 4:
				do(protocol.Command{Kind: protocol.CmdStep, Events: rapid.IntRange(-100, 100).Draw(t, "events")})
			default:
				do(protocol.Command{Kind: protocol.CmdAdvance, Time: rapid.Int64Range(0, second/2).Draw(t, "time")})
			}
		}
	})
}

// The tracks show the whole run, independent of the playhead.
func TestTracks(t *testing.T) {
	s, _ := mustOpen(t, busyScenario)
	f := mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: 3 * second})
	if f.Tracks == nil && f.TracksPatch == nil {
		t.Fatal("no tracks are sent")
	}

	want := tracksJSON(s.builder.Tracks(0))
	if f = mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: second}); f.Tracks != nil || f.TracksPatch != nil {
		t.Error("tracks are sent again though nothing is new")
	}

	stepped, f := mustOpen(t, busyScenario)
	var p fakeUI
	p.receive(&f)
	for range 60 {
		f = mustDo(t, stepped, protocol.Command{Kind: protocol.CmdAdvance, Time: second / 20})
		p.receive(&f)
	}
	if got := tracksJSON(p.tracks); got != want {
		t.Errorf("in small steps the tracks are\n%s\nwant\n%s", got, want)
	}

	roles := s.builder.Tracks(0).Roles
	if len(roles) == 0 {
		t.Error("the tracks have no roles")
	}
	for _, r := range roles {
		if r.Until != 0 && r.Until < r.From {
			t.Errorf("%+v ends before it begins", r)
		}
	}
}
