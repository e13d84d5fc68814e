package generate

import (
	"cmp"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// An adversary injects nothing after the end of all faults.
func TestAdversaryEnds(t *testing.T) {
	for seed := range uint64(100) {
		rng := mix.NewSource(seed)
		x := Case(&Profiles[len(Profiles)-1], rng)
		a := &adversary{rng: rng, sequences: attackSequences(&Profiles[len(Profiles)-1], rng, nil)}
		if _, err := fuzz.RunWith(&x, fuzz.Options{Observer: a}); err != nil {
			t.Fatal(err)
		}
		last := x.Config.Schedule[len(x.Config.Schedule)-1]
		if _, ok := last.Action.(action.Settle); !ok {
			t.Fatalf("seed %d: the last action is %v", seed, last.Action)
		}
	}
}

// staleReplies counts the replies that reach a leader from one of its earlier terms, and the syncs that outlast a term.
type staleReplies struct {
	fuzz.Observer
	// roles holds each member's last change of role, and writeTerms its term at its oldest unsynced write.
	roles          map[raft.ID]trace.Event
	writeTerms     map[raft.ID]raft.Term
	replies, syncs int
}

func (x *staleReplies) Observe(e *trace.Event) {
	x.Observer.Observe(e)
	switch e.Kind {
	case trace.RoleChanged:
		x.roles[e.Member] = *e
	case trace.MessageDelivered:
		reply, ok := e.Message.(*raft.AppendEntriesReply)
		if to := x.roles[e.Peer]; ok && to.Role == raft.Leader && reply.Term < to.Term {
			x.replies++
		}
	case trace.DiskWritten:
		x.writeTerms[e.Member] = cmp.Or(x.writeTerms[e.Member], x.roles[e.Member].Term)
	case trace.DiskSynced:
		if term := x.writeTerms[e.Member]; term > 0 && x.roles[e.Member].Term >= term+2 {
			x.syncs++
		}
		delete(x.writeTerms, e.Member)
	default:
	}
}

// A reply outlasts the re-election of its recipient, and a write two changes of term.
func TestAcrossElections(t *testing.T) {
	replies, syncs := 0, 0
	for seed := range uint64(40) {
		rng := mix.NewSource(seed)
		c := Case(Everything, rng)
		x := &staleReplies{
			Observer: AcrossElections(nil, rng, &c), roles: map[raft.ID]trace.Event{}, writeTerms: map[raft.ID]raft.Term{},
		}
		if o, err := fuzz.RunWith(&c, fuzz.Options{Observer: x}); err != nil || o.Property != "" {
			t.Fatalf("seed %d: %+v, %v", seed, o, err)
		}
		replies += min(x.replies, 1)
		syncs += min(x.syncs, 1)
	}

	t.Log(replies, syncs)
	if replies < 2 || syncs < 2 {
		t.Errorf("%d runs have such a reply, and %d such a write", replies, syncs)
	}
}
