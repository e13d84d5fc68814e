package view

import (
	"fmt"
	"math"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

const second = int64(unit.Second)

// busyScenario is a scenario with many events.
const busyScenario = `castaway 1
members 3
seed 5
client A B cas-counter n think 5ms..20ms timeout 300ms
at 600ms isolate leader
at 1.2s heal
at 1.5s crash S1
at 1.9s restart
run 3s
`

// player builds the frames of a scenario without a session.
type player struct {
	*Builder
	view protocol.ViewOptions
}

func newPlayer(t rapid.TB, text string) *player {
	t.Helper()
	sc, err := scenario.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	w, err := raftsim.New(sc.Config())
	if err != nil {
		t.Fatal(err)
	}
	return &player{Builder: NewBuilder(timeline.New(w), func(timeline.BranchID) *scenario.Scenario { return sc }, 0)}
}

func (p *player) show(view protocol.ViewOptions) protocol.Frame {
	p.view = view
	return p.Frame(Options{ViewOptions: view, Compared: timeline.NoBranch})
}

func (p *player) seek(to int64) protocol.Frame {
	p.timeline.Seek(unit.Time(to), math.MaxInt32)
	return p.show(p.view)
}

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
		{"isolate S2", "[2]", "[2] partition S2 | S1 S3"},
		{"link S1 latency 9ms", "[1]", ""},
		{"client you@S2 put x 1", "[]", ""},
	}

	for _, test := range tests {
		t.Run(test.act, func(t *testing.T) {
			p := newPlayer(t, "castaway 1\nmembers 3\nat 1001ms "+test.act+"\nrun 3s\n")
			p.show(protocol.ViewOptions{Inspect: 2, Window: second})
			p.seek(second)
			f := p.seek(second + 1e6)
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
			for _, x := range p.Tracks(0).Faults {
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
	p := newPlayer(t, "castaway 1\nmembers 3\nat 1s pause S1\nat 2s pause S2\nat 3s resume S1\nat 4s resume S2\nrun 5s\n")
	p.seek(5 * second)
	if got := fmt.Sprint(p.Tracks(0).Faults); got != "[{1000000000 3000000000 [1] S1 paused} {2000000000 4000000000 [2] S2 paused}]" {
		t.Error(got)
	}
}

// Small changes give small patches.
func TestTracksPatchIsSmall(t *testing.T) {
	p := newPlayer(t, "castaway 1\nmembers 7\nseed 7\nclient A B C mixed k keys 5 think 20ms..80ms\nrun 60m\n")
	p.seek(30 * second)
	largest := 0
	for range 100 {
		f := p.seek(int64(p.timeline.Head()) + second/60)
		if f.Tracks != nil {
			t.Fatal("all tracks are sent again")
		}
		if p := f.TracksPatch; p != nil {
			largest = max(largest, len(protocol.Marshal(&protocol.Frame{TracksPatch: p})))
		}
	}
	if largest > 8000 {
		t.Errorf("the largest patch for one frame has %d bytes", largest)
	}
}

// In a long run, the operations at any time can be shown.
func TestTracksInThePast(t *testing.T) {
	p := newPlayer(t, "castaway 1\nmembers 3\nseed 7\nclient A B C mixed k keys 5 think 5ms..20ms\nrun 60m\n")
	p.seek(60 * second)
	f := p.show(protocol.ViewOptions{Until: 10 * second})
	if f.Tracks == nil || len(f.Tracks.Ops) != maxTrackOps {
		t.Fatalf("there are not %d operations", maxTrackOps)
	}
	if first, last := f.Tracks.Ops[0].Call, f.Tracks.Ops[maxTrackOps-1].Call; first < second || last > 10*second || last < 9*second {
		t.Errorf("operations from %d to %d are shown", first, last)
	}
}

// An operation can take effect long after it was sent, when the client has given up and many others
// were sent.
func TestLateEffect(t *testing.T) {
	p := newPlayer(t, `castaway 1
members 3
client A B C D E F G H cas-counter n think 0ms..1ms timeout 10ms
at 500ms transfer S3
at 1s crash S1 S2
at 1s client you@S3 put x 1
at 4s restart S1
run 5s
`)

	p.seek(4 * second)
	others := p.timeline.World().Record().NumOps()
	f := p.seek(5 * second)
	if x := f.Console[0]; x.Outcome != display.OpUnknown || x.Effect < 4*second || others-x.ID < 2*maxTrackOps {
		t.Errorf("%d operations later: %+v", others-x.ID, x)
	}
}

func TestStoreInThePast(t *testing.T) {
	p := newPlayer(t, busyScenario)
	f := p.seek(3 * second)
	newest := f.Store
	if newest.At != newest.Revision || len(newest.Keys) != 1 {
		t.Fatalf("%+v", newest)
	}

	f = p.show(protocol.ViewOptions{Revision: 5})
	if f.Store.At != 5 || f.Store.Revision != newest.Revision || f.Store.Keys[0].ModRevision > 5 {
		t.Errorf("at revision 5: %+v", f.Store)
	}
	if f = p.show(protocol.ViewOptions{Revision: 1 << 40, Member: 9}); f.Store.At != newest.Revision {
		t.Errorf("in the future: %+v", f.Store)
	}
}

func TestInspection(t *testing.T) {
	p := newPlayer(t, busyScenario)
	p.seek(second / 2)
	leader := 0
	for range 200 {
		p.timeline.Step(1)
		f := p.show(p.view)
		for _, m := range f.Members {
			if m.Role == display.RoleLeader {
				leader = m.ID
			}
		}

		f = p.show(protocol.ViewOptions{Inspect: leader, Window: second})
		x := f.Inspection
		if x == nil || x.Member != leader || len(x.Persistent) != 3 || len(x.Volatile) != 2 || len(x.Peers) != 2 || len(x.Files) == 0 || len(x.Files[0].Records) == 0 {
			t.Fatalf("%+v", x)
		}
		if f.SpaceTime == nil || len(f.SpaceTime.Arrows) == 0 || f.SpaceTime.Until != f.Time {
			t.Fatalf("%+v", f.SpaceTime)
		}
	}
}
