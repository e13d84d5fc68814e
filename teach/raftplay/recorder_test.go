package raftplay

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// cluster has a leader, S1, and two clients.
const cluster = `castaway 1
rules paper forward
continue-after-violation
timing election 1000s
network latency 5ms
client Ann Bob manual timeout 100ms
at 0s timeout S1
run 100ms
`

// play continues the cluster with actions and waits, which are separated by "; ", and records all of them as one turn.
func play(t rapid.TB, settings string, topics []Topic, script string) (Turn, *raftsim.World, *scenario.Scenario) {
	s, err := scenario.Parse(cluster + settings)
	if err != nil {
		t.Fatal(err)
	}

	start, now := s.Length(), s.Length()
	for part := range strings.SplitSeq(script, "; ") {
		var wait unit.Time
		if text, isWait := strings.CutPrefix(part, "wait "); isWait {
			wait, err = unit.ParseTime(text)
		} else {
			s, err = s.WithAction(now, part)
		}
		if err != nil {
			t.Fatal(err)
		}
		now += wait
	}

	w, err := raftsim.New(s.Config())
	if err != nil {
		t.Fatal(err)
	}
	r := NewRecorder(w, Options{Topics: topics})
	r.SkipBefore(start)
	r.RunBefore(now)
	return r.EndTurn(), w, s
}

func TestHarm(t *testing.T) {
	// S1 and S2 each serve clients alone.
	const split = "partition S1 | S2 | S3; timeout S2; wait 1s; "
	expand := strings.NewReplacer(", ", "; wait 1s; ", " and ", "; ", "A@", "client Ann@", "B@", "client Bob@")
	for requests, want := range map[string]string{
		"A@S1 put lunch pizza, B@S2 get lunch":                      "Ann got an OK for “pizza”, but then Bob read “no lunch”.",
		"A@S1 put x 1, B@S2 put x 2, A@S1 get x":                    "Bob got an OK for “x = 2”, but then Ann read “x = 1”.",
		"A@S1 put x 1 and B@S2 put x 2, A@S1 get x, B@S2 get x":     "Ann read “x = 1”, but then Bob read “x = 2”.",
		"A@S1 put x 1 and B@S2 put x 2, A@S1 get x":                 "",
		"A@S1 put x 1 and B@S2 get x":                               "",
		"A@S1 put x 1, B@S2 get y":                                  "",
		"A@S1 put x 1, B@S2 put x 2, B@S2 put x 1, A@S1 get x":      "",
		"A@S1 put x 1 and drop request of Ann, B@S2 get x":          "",
		"A@S1 put x 1 and disconnect Ann, B@S2 put x 2, A@S1 get x": "",
	} {
		_, w, _ := play(t, "rule quorum true", nil, split+expand.Replace(requests)+"; wait 1s")
		if harm := cmp.Or(FindHarm(w), &Harm{}); harm.Text != want {
			t.Errorf("%s: got %q, want %q", requests, harm.Text, want)
		}
	}
}

// Under any rule, harm is claimed only if the checker rejects the history too, and every arrow has two ends.
func TestRandomMoves(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rule := rapid.SampledFrom([]string{"rule quorum true", "rule up-to-date true", "rule truncate false"}).Draw(t, "rule")
		script := "isolate S1; timeout S2; wait 1s"
		for i := range 8 {
			move := rapid.SampledFrom([]string{
				"crash S#", "restart S#", "isolate S#", "heal S#", "timeout S#", "client Bob@S# get lunch",
				fmt.Sprint("client Ann@S# put lunch dish", i),
			}).Draw(t, "move")
			script += "; " + strings.Replace(move, "#", fmt.Sprint(rapid.IntRange(1, 3).Draw(t, "member")), 1) + "; wait 1s"
		}

		turn, w, run := play(t, rule, AllTopics, script)
		for _, beat := range turn.Beats {
			for _, m := range beat.Messages {
				ends := []string{"S1", "S2", "S3", "Ann", "Bob"}
				if m.From == m.To || !slices.Contains(ends, m.From) || !slices.Contains(ends, m.To) {
					t.Fatalf("the arrow %+v", m)
				}
			}
		}

		result, err := scenario.Run(run, scenario.Options{})
		if harm := FindHarm(w); err != nil || (harm != nil && result.Verdict.Result != linearize.Violation) {
			t.Fatalf("%v But the result is %v (error %v)", harm, result, err)
		}
	})
}

func TestPictureHasOnlyItsTopics(t *testing.T) {
	turn, _, _ := play(t, "", []Topic{Values}, "isolate S1; timeout S2; wait 1s; client Ann@S2 put lunch soup; wait 1s")
	still := turn.Still()
	want := Member{ID: 2, Name: "S2", Role: "follower", Pair: &Pair{Key: "lunch", Value: "soup", Text: "soup"}}
	if !reflect.DeepEqual(still.Cluster.Members[1], want) || still.Cluster.Blocked != nil || len(still.Messages) != 2 {
		t.Errorf("got %+v", still)
	}
}
