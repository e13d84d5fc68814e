package fuzz_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/testutil/draw"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/raftsim"
)

// Correct runs test only whether the checkers accept. With lost, refused and moved responses, many
// of the histories are not linearizable, and the checkers must still agree.
func TestCheckersAgreeOnMutatedHistories(t *testing.T) {
	agreed := map[linearize.Result]int{}
	rapid.Check(t, func(t *rapid.T) {
		seed := rapid.Uint64().Draw(t, "seed")
		c, err := fuzz.Parse(fmt.Sprintf(`castaway 1
			members 1
			seed %d
			network latency 1ms..60ms
			client A B mixed k leases 40%% compact 5%% ttl 1s
			client C lease s/ ttl 1s lifetime 0s..300ms
			run 2s`, seed))
		if err != nil {
			t.Fatal(err)
		}

		w := c.Replay(func(w *raftsim.World) { w.RunUntil(c.Length) })
		mutations := anyMutations(len(w.History()))
		for range 20 {
			h := mutateHistory(w.History(), mutations.Draw(t, "mutations"))
			for _, log := range [][]linearize.AppliedEntry{nil, w.Record().AppliedLog()} {
				main := kvcheck.Check(h, linearize.Options{Applied: log})
				switch check := crosscheck.Run(h, main.Result); check.Agreement() {
				case crosscheck.Disagreed:
					t.Fatalf("with %d log records: %v\nporcupine: %v\n%s", len(log), main, check.Porcupine, formatHistory(h))
				case crosscheck.Agreed:
					agreed[main.Result]++
				default:
				}
			}
		}
	})

	t.Log(agreed)
	if len(agreed) != 2 {
		t.Error("want agreement on both results")
	}
}

// mutation changes operation op of a history. Depending on kind, it refuses it, moves it, or loses its response.
type mutation struct{ op, kind, shift, duration int }

func anyMutations(numOps int) *rapid.Generator[[]mutation] {
	return draw.List(func(rng mix.Source) (func() mutation, int) {
		return func() mutation {
			return mutation{rng("operation", numOps), rng("kind", 12), rng("shift", 17) - 8, rng("duration", 8)}
		}, 8
	})
}

func mutateHistory(h linearize.History, mutations []mutation) linearize.History {
	h = slices.Clone(h)
	for i := range h {
		h[i].Client = i // so that a moved operation overlaps no other of its client
	}

	for _, m := range mutations {
		op := &h[m.op]
		switch {
		case m.kind == 0:
			op.Outcome = linearize.Refused
			op.Response = nil
			op.Err = kv.ErrNoLeader
			op.Return = op.Call + 1
		case m.kind <= 3:
			op.Call = max(1, op.Call+int64(m.shift))
			op.Return = op.Call + 1 + int64(m.duration)
		default:
			op.Outcome = linearize.Unknown
			op.Response = nil
			op.Err = nil
		}
	}
	return h
}

func formatHistory(h linearize.History) string {
	var text strings.Builder
	for i, op := range h {
		fmt.Fprintf(&text, "\n%d [%d, %d] %v: %v", i, op.Call, op.Return, op.Request, op.Outcome)
		if op.Response != nil {
			fmt.Fprintf(&text, " at revision %d: %v", op.Response.At(), op.Response)
		}
	}
	return text.String()
}
