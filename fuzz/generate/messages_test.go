package generate

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/castaway-kv/castaway/internal/depth"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Every message in simulated runs survives a round trip through the wire encoding.
func TestMessagesCanBeEncoded(t *testing.T) {
	kinds := map[string]int{}
	for i := range Profiles {
		for seed := range depth.Seeds(2, 8) {
			c := Case(&Profiles[i], mix.NewSource(seed))
			// Few generated runs transfer leadership, which is the only source of TimeoutNow.
			transfer := action.Transfer{To: action.Target(c.Config.Members)}
			c.Config.Schedule = append(c.Config.Schedule, action.Scheduled{At: unit.Second, Action: transfer})
			w, err := raftsim.New(c.Config)
			if err != nil {
				t.Fatal(err)
			}

			for next, ok := w.NextStepTime(); ok && next <= c.Length; next, ok = w.NextStepTime() {
				w.Step()
				for _, e := range w.Events() {
					if e.Kind == trace.MessageDelivered {
						kinds[fmt.Sprintf("%T", e.Message)]++
						checkEncodingRoundTrip(t, e.Peer, e.Member, e.Message)
					}
				}
			}
		}
	}

	if depth.Complete() && len(kinds) < 12 {
		t.Errorf("only these kinds of messages were sent: %v", kinds)
	}
}

func checkEncodingRoundTrip(t *testing.T, from, to raft.ID, m raft.Message) {
	t.Helper()
	in, err := raft.DecodeMessage(raft.AppendMessage(nil, from, to, m), to)
	if want := (raft.Receive{From: from, Message: m}); err != nil || !reflect.DeepEqual(in, want) {
		t.Fatalf("%+v becomes %+v, %v", m, in.Message, err)
	}
}
