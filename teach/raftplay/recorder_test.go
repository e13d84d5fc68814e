package raftplay

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/scenario"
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

func play(t rapid.TB, settings string, topics []Topic, moves ...string) (*Position, *scenario.Scenario) {
	s, err := scenario.Parse(cluster + settings)
	if err != nil {
		t.Fatal(err)
	}
	p, run, err := Play(s, topics, moves)
	if err != nil {
		t.Fatal(err)
	}
	return p, run
}

func TestHarm(t *testing.T) {
	// S1 and S2 each serve clients alone.
	const split = "partition S1 | S2 | S3; timeout S2; wait 1s; "
	expand := strings.NewReplacer(", ", "; wait 1s; ", " and ", "; ", "A@", "client Ann@", "B@", "client Bob@")
	for requests, want := range map[string]string{
		"A@S1 put lunch pizza, B@S2 get lunch":                      "Ann was told OK for “pizza”, but then Bob read “no lunch”.",
		"A@S1 put x 1, B@S2 put x 2, A@S1 get x":                    "Bob was told OK for “x = 2”, but then Ann read “x = 1”.",
		"A@S1 put x 1 and B@S2 put x 2, A@S1 get x, B@S2 get x":     "Ann was told “x = 1”, but then Bob read “x = 2”.",
		"A@S1 put x 1 and B@S2 put x 2, A@S1 get x":                 "",
		"A@S1 put x 1 and B@S2 get x":                               "",
		"A@S1 put x 1, B@S2 get y":                                  "",
		"A@S1 put x 1, B@S2 put x 2, B@S2 put x 1, A@S1 get x":      "",
		"A@S1 put x 1 and drop request of Ann, B@S2 get x":          "",
		"A@S1 put x 1 and disconnect Ann, B@S2 put x 2, A@S1 get x": "",
	} {
		if p, _ := play(t, "rule quorum true", nil, split+expand.Replace(requests)+"; wait 1s"); p.Harm != want {
			t.Errorf("%s: got %q, want %q", requests, p.Harm, want)
		}
	}
}

// Under any rule, harm is claimed only if the checker rejects the history too, and every arrow has two ends.
func TestRandomMoves(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rule := rapid.SampledFrom([]string{"rule quorum true", "rule up-to-date true", "rule truncate false"}).Draw(t, "rule")
		moves := []string{"isolate S1; timeout S2; wait 100ms"}
		p, run := play(t, rule, AllTopics, moves...)
		for range 8 {
			moves = append(moves, rapid.SampledFrom(p.Offers).Draw(t, "move").Move)
			p, run = play(t, rule, AllTopics, moves...)
			for _, m := range p.Turn.Still().Messages {
				ends := []string{"S1", "S2", "S3", "Ann", "Bob"}
				if m.From == m.To || !slices.Contains(ends, m.From) || !slices.Contains(ends, m.To) {
					t.Fatalf("the arrow %+v", m)
				}
			}
		}

		result, err := scenario.Run(run, scenario.Options{})
		if err != nil || (p.Harm != "" && result.Verdict.Result != linearize.Violation) {
			t.Fatalf("%s But the result is %v (error %v)", p.Harm, result, err)
		}
	})
}

func TestPictureHasOnlyItsTopics(t *testing.T) {
	p, _ := play(t, "", []Topic{Values}, "isolate S1; timeout S2; wait 1s; client Ann@S2 put lunch soup; wait 1s")
	still := p.Turn.Still()
	want := Member{ID: 2, Name: "S2", Role: "follower", Value: "soup"}
	if fmt.Sprint(still.Cluster.Members[1]) != fmt.Sprint(want) || still.Cluster.Blocked != nil || len(still.Messages) != 2 {
		t.Errorf("got %+v", still)
	}
}

func TestInvalidMoves(t *testing.T) {
	_, s := play(t, "", nil)
	for _, moves := range [][]string{
		{"crash S9"},
		{"client Ann del x"},
		{strings.Repeat("heal; ", 99) + "heal"},
		{""},
		{"wait"},
		{"wait -1s"},
		{"wait 50m"},
		slices.Repeat([]string{"wait 1ms"}, maxMoves+1),
	} {
		if _, _, err := Play(s, AllTopics, moves); err == nil {
			t.Errorf("%q is accepted", moves)
		}
	}
}
