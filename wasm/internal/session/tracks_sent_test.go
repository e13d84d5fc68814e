package session

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// page contains the tracks that a page has assembled.
type page struct{ tracks, compared *protocol.Tracks }

func (p *page) hear(f *protocol.Frame) {
	p.tracks = patched(p.tracks, f.Tracks, f.TracksPatch)
	if c := f.Comparison; c != nil {
		p.compared = patched(p.compared, c.Tracks, c.TracksPatch)
	} else {
		p.compared = nil
	}
}

func patched(l, whole *protocol.Tracks, p *protocol.TracksPatch) *protocol.Tracks {
	if whole != nil || p == nil {
		if whole == nil {
			whole = l
		}
		return whole
	}
	return &protocol.Tracks{
		Roles: patchedList(l.Roles, p.RolesRemoved, p.RolesAt, p.Roles), Faults: patchedList(l.Faults, p.FaultsRemoved, p.FaultsAt, p.Faults),
		Ops: patchedList(l.Ops, p.OpsRemoved, p.OpsAt, p.Ops), Clients: l.Clients, Marks: l.Marks, Violation: p.Violation,
	}
}

func patchedList[T any](list []T, gone int, at []int, items []T) []T {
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

// The patches always give the complete tracks.
func TestLanesArePatched(t *testing.T) {
	const text = `castaway 1
members 3
seed 5
client A B C cas-counter n think 1ms..5ms timeout 300ms
at 600ms cut leader
at 1.2s heal
run 3s
`
	rapid.Check(t, func(t *rapid.T) {
		s := New()
		var p page
		do := func(c protocol.Command) {
			f := s.Do(c)
			p.hear(&f)
			id := s.timeline.Branch()
			if got, want := tracksJSON(p.tracks), tracksJSON(s.wholeLanes(id, s.tracks(s.playhead()))); got != want {
				t.Fatalf("%+v: the page has %s", c, different(got, want))
			}
			if b := s.compared; b != nil {
				if got, want := tracksJSON(p.compared), tracksJSON(s.wholeLanes(b.id, s.paths[b.id].history)); got != want {
					t.Fatalf("%+v: beside it the page has %s", c, different(got, want))
				}
			}
		}
		do(protocol.Command{Kind: protocol.CmdOpen, Text: text})
		for range rapid.IntRange(1, 40).Draw(t, "commands") {
			switch rapid.IntRange(0, 10).Draw(t, "command") {
			case 0:
				do(protocol.Command{Kind: protocol.CmdSeek, Time: rapid.Int64Range(0, 8).Draw(t, "half") * second / 2})
			case 1:
				do(protocol.Command{Kind: protocol.CmdAct, Text: rapid.SampledFrom([]string{"crash S1", "restart", "cut S2", "heal", "client you put x 1", "nonsense"}).Draw(t, "text")})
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

// Small changes give small patches.
func TestLanesPatchIsSmall(t *testing.T) {
	s, _ := opened(t, "castaway 1\nmembers 7\nseed 7\nclient A B C mixed k keys 5 think 20ms..80ms\nrun 60m\n")
	arrive(t, s, 30*second)
	most := 0
	for range 100 {
		f := must(t, s, protocol.Command{Kind: protocol.CmdAdvance, Time: second / 60})
		if f.Tracks != nil {
			t.Fatal("all tracks are sent again")
		}
		if p := f.TracksPatch; p != nil {
			most = max(most, len(protocol.Marshal(&protocol.Frame{TracksPatch: p})))
		}
	}
	if most > 8000 {
		t.Errorf("the news of a sixtieth of a second are %d bytes", most)
	}
}

// In a long run, the operations at any time can be shown.
func TestLanesOfThePast(t *testing.T) {
	s, _ := opened(t, "castaway 1\nmembers 3\nseed 7\nclient A B C mixed k keys 5 think 5ms..20ms\nrun 60m\n")
	arrive(t, s, 60*second)
	f := must(t, s, protocol.Command{Kind: protocol.CmdSetView, View: &protocol.ViewOptions{Until: 10 * second}})
	if f.Tracks == nil || len(f.Tracks.Ops) != maxOps {
		t.Fatalf("there are not %d operations", maxOps)
	}
	if first, last := f.Tracks.Ops[0].Call, f.Tracks.Ops[maxOps-1].Call; first < second || last > 10*second || last < 9*second {
		t.Errorf("operations from %d to %d are shown", first, last)
	}
}
