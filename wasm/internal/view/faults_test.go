package view

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// A band ends with the last of its faults, whichever action ends that.
func TestBands(t *testing.T) {
	for actions, want := range map[string]string{
		"1s isolate S1; 2s heal":                                      "partition S1 | S2 S3 1-2",
		"1s isolate S1; 2s heal S1":                                   "partition S1 | S2 S3 1-2",
		"1s isolate S1; 2s heal S1 | S2; 3s heal S1 | S3":             "partition S1 | S2 S3 1-3",
		"1s isolate S1; 2s end-faults":                                "partition S1 | S2 S3 1-2",
		"0s isolate S1; 0s heal":                                      "partition S1 | S2 S3 0-0",
		"1s partition S1 | S2; 2s heal S1 > S2":                       "partition S1 | S2 1-",
		"1s partition S1 > S2; 2s partition S2 > S1; 3s heal S2 > S1": "partition S1 > S2 1-; partition S2 > S1 2-3",
		"1s partition S1 | S2 | S3; 2s heal S1":                       "partition S1 | S2 S3 1-2; partition S2 | S3 1-",
		"1s bridge S1; 2s heal S2":                                    "partition S2 | S3 1-2",
		"1s ring":                                                     "", // three members are all neighbors
		"1s flap 2s S1 | S2; 2s heal S1":                              "flap 2s S1 | S2 1-2",
		"1s partition S1 | S2; 2s flap 1s S1 | S2":                    "partition S1 | S2 1-3; flap 1s S1 | S2 2-3",
		"1s pause S1; 2s end-faults":                                  "S1 paused 1-2",
		"1s pause S1; 2s settle 5s":                                   "S1 paused 1-2",
		"1s pause S1; 2s kill S1":                                     "S1 paused 1-2; S1 down 2-",
		"1s pause S1; 2s force-new-cluster S1":                        "S1 paused 1-2; S2 down 2-; S3 down 2-", // they are removed
		"1s disk S1 copy; 2s disk S1 revert":                          "S1 down 2-",
	} {
		t.Run(actions, func(t *testing.T) {
			p := newPlayer(t, "castaway 1\nmembers 3\nat "+strings.ReplaceAll(actions, "; ", "\nat ")+"\nrun 9s\n")
			p.seek(7 * second / 2)

			var bands []string
			for _, b := range p.Tracks(0).Faults {
				text := fmt.Sprintf("%s %d-", b.Label, b.From/second)
				if b.Until != 0 {
					text += fmt.Sprint(b.Until / second)
				}
				bands = append(bands, text)
			}
			if got := strings.Join(bands, "; "); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

// anyFaultAction generates the actions that can start or end a lasting fault.
var anyFaultAction = rapid.Custom(func(t *rapid.T) string {
	text := rapid.SampledFrom([]string{
		"isolate X", "heal X | Y", "heal X", "pause X", "end-faults", "heal", "heal X > Y", "isolate leader",
		"partition X | Y", "partition X > Y", "partition X | Y | Z", "bridge X", "ring", "flap 130ms X | Y",
		"flap 450ms X | Y Z", "crash X", "kill X", "restart X", "restart", "resume X", "settle 9s", "disk X fail-sync",
		"disk X wipe", "disk S1 revert", "force-new-cluster X", "snapshot restore backup X Y", "members remove X",
		"members add S6", "members add S5", "when becomes-leader pause leader",
	}).Draw(t, "action")
	members := rapid.Permutation([]string{"S1", "S2", "S3", "S4"}).Draw(t, "members")
	return strings.NewReplacer("X", members[0], "Y", members[1], "Z", members[2]).Replace(text)
})

// After any actions, the open bands and the members' tracks show the simulator's state.
func TestBandsFollowTheSimulator(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		actions := rapid.SliceOfN(anyFaultAction, 1, 12).Draw(t, "actions")
		text := "castaway 1\nmembers 4\nat 0s disk S1 copy\nat 0s snapshot save backup S1\n"
		for i, a := range actions {
			text += fmt.Sprintf("at %dms %s\n", 400*i, a)
		}

		p := newPlayer(t, text+"run 20s\n")
		for tick := range int64(4 * len(actions)) {
			p.seek((tick + 1) * second / 10)
			checkBands(t, p)
		}
	})
}

func checkBands(t *rapid.T, p *player) {
	w, tracks := p.timeline.World(), p.Tracks(0)
	open := slices.DeleteFunc(tracks.Faults, func(b protocol.FaultSpan) bool { return b.Until != 0 })
	takeBand := func(label string) bool {
		before := len(open)
		open = slices.DeleteFunc(open, func(b protocol.FaultSpan) bool { return b.Label == label })
		return len(open) < before
	}

	for _, r := range tracks.Roles {
		if r.Until != 0 {
			continue
		}
		m := w.Member(raft.ID(r.Member))
		name := raft.Name(m.ID)
		if takeBand(name+" down") == m.Up || takeBand(name+" paused") != m.Paused || (r.Role == display.RoleDown) == m.Up {
			t.Fatalf("at %v, %s has Up %v and Paused %v, but the role %s and the bands %v",
				w.Now(), name, m.Up, m.Paused, r.Role, p.Tracks(0).Faults)
		}
	}

	// The remaining bands are partitions.
	blocked := display.BlockedLinks(w)
	if len(blocked) > 0 && len(open) == 0 {
		t.Fatalf("at %v, the blocked links %v have no band", w.Now(), blocked)
	}
	for _, b := range open {
		isNamed := func(id int) bool {
			return strings.Contains(b.Label, raft.Name(raft.ID(id))) || !strings.Contains(b.Label, "S")
		}
		if !slices.ContainsFunc(blocked, func(l display.BlockedLink) bool { return isNamed(l.From) && isNamed(l.To) }) {
			t.Fatalf("at %v, the band %v is open, but the blocked links are %v", w.Now(), b, blocked)
		}
	}
}
