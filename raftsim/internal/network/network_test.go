package network

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// newNetwork returns a network with a constant latency of 1 ms.
func newNetwork(members int) Network {
	latency := action.Latency{Min: unit.Millisecond, Max: unit.Millisecond}
	n := New(random.New(random.Options{}), action.Link{Latency: latency})
	for range members {
		n.AddMember()
	}
	return n
}

func TestRoute(t *testing.T) {
	n := newNetwork(2)
	m := &raft.RequestVote{Term: 3}
	links := LinkSet{A: 1 << 1, B: 1 << 2, OneWay: true}
	n.Partition(links)
	n.AddMember() // must keep the partition
	if r := n.Route(0, 1, 2, m); r.Dropped != trace.CausePartition {
		t.Errorf("across the partition: %+v", r)
	}
	if r := n.Route(0, 2, 1, m); r.Arrival != unit.Millisecond || r.DuplicateArrival != 0 {
		t.Errorf("in the open direction: %+v", r)
	}

	n.Heal(links)
	n.SetLink(0, links, &action.Link{Latency: n.defaults.Latency, Duplicate: unit.Always})
	if r := n.Route(0, 1, 2, m); r.DuplicateArrival != unit.Millisecond || r.Name.String() != "S1>S2 RequestVote 3.2" {
		t.Errorf("on a duplicating link: %+v", r)
	}
}

func TestEndFaultsEndsFlaps(t *testing.T) {
	n := newNetwork(2)
	id := n.AddFlap(LinkSet{A: 1 << 1, B: 1 << 2}, unit.Second)
	for _, want := range []bool{true, false, true} {
		if _, ok := n.ToggleFlap(id); !ok || n.IsBlocked(2, 1) != want {
			t.Fatalf("flapping: %v, blocked: %v, want %v", ok, n.IsBlocked(2, 1), want)
		}
	}

	clone := n.Clone()
	n.EndFaults(0)
	if _, ok := n.ToggleFlap(id); ok || n.IsBlocked(2, 1) {
		t.Error("the link still flaps")
	}
	if !clone.IsBlocked(2, 1) || clone.FlapPeriod(2, 1) != unit.Second {
		t.Error("the clone has changed too")
	}
}

func TestEndFaultsMakesLinksReliable(t *testing.T) {
	n := newNetwork(2)
	m := &raft.RequestVote{Term: 1}
	n.defaults.Drop, n.defaults.Duplicate = unit.Always, unit.Always
	n.newLink = n.defaults

	slow := action.Latency{Min: unit.Second, Max: unit.Second}
	n.SetLink(0, LinkSet{A: Everyone, B: Everyone}, &action.Link{Latency: slow})
	n.Route(0, 1, 2, m) // must not hold up the next message

	n.EndFaults(0)
	n.AddMember()
	for _, to := range []raft.ID{2, 3} {
		if r := n.Route(0, 1, to, m); r.Arrival != unit.Millisecond || r.DuplicateArrival != 0 {
			t.Errorf("to S%d: %+v", to, r)
		}
	}
}

func genMessage(t *rapid.T) raft.Message {
	term := raft.Term(rapid.IntRange(1, 4).Draw(t, "term"))
	return rapid.SampledFrom([]raft.Message{
		&raft.RequestPreVoteReply{Term: term}, &raft.AppendEntries{Term: term}, &raft.RequestVote{Term: term},
	}).Draw(t, "message")
}

// Each choice has a unique key, which depends only on earlier messages of the same link. Events
// elsewhere do not change it.
func TestKeys(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		alone, busy := newNetwork(3), newNetwork(3)
		seen := map[random.Key]bool{}
		for range rapid.IntRange(1, 30).Draw(t, "messages") {
			if rapid.Bool().Draw(t, "elsewhere") {
				busy.link(2, 1).nextKey(2, 1, genMessage(t))
				busy.link(1, 3).nextKey(1, 3, genMessage(t))
			}

			m := genMessage(t)
			key := alone.link(1, 2).nextKey(1, 2, m)
			if other := busy.link(1, 2).nextKey(1, 2, m); other != key {
				t.Fatalf("%+v beside other links, %+v alone", other, key)
			}
			if seen[key] {
				t.Fatalf("%+v is given twice", key)
			}
			seen[key] = true
		}
	})
}

// A lost message does not change the choices for messages of other kinds and terms after it.
func TestKeysAreIndependentOfOtherKinds(t *testing.T) {
	alone, edited := newNetwork(2), newNetwork(2)
	vote := &raft.RequestVote{Term: 1}
	heartbeat := &raft.AppendEntries{Term: 1}
	later := &raft.RequestVote{Term: 2}
	alone.link(1, 2).nextKey(1, 2, vote)
	for _, m := range []raft.Message{heartbeat, later} {
		if a, b := alone.link(1, 2).nextKey(1, 2, m), edited.link(1, 2).nextKey(1, 2, m); a != b {
			t.Errorf("%+v with a vote before it, %+v without", a, b)
		}
	}
}

func TestQueueDelaysUntilItIsFull(t *testing.T) {
	for _, test := range []struct {
		message  raft.Message
		capacity int
	}{
		{&raft.Ping{}, 4096},
		{&raft.InstallSnapshot{Length: 1<<20 - 64}, 64},
	} {
		// Each message takes a second.
		n := newNetwork(2)
		n.SetLink(0, LinkSet{A: Everyone, B: Everyone}, &action.Link{Bandwidth: int64(raft.WireSize(test.message))})
		for i := range test.capacity {
			if r := n.Route(0, 1, 2, test.message); r.Arrival != unit.Time(i+1)*unit.Second {
				t.Fatalf("%T number %d: %+v", test.message, i, r)
			}
		}

		if r := n.Route(0, 1, 2, test.message); r.Dropped != trace.CauseQueueFull {
			t.Errorf("%T in a full queue: %+v", test.message, r)
		}
		if r := n.Route(unit.Second, 1, 2, test.message); r.Arrival != unit.Time(test.capacity+1)*unit.Second {
			t.Errorf("%T once there is room again: %+v", test.message, r)
		}
	}
}

func TestRepairedLinkHasNoQueue(t *testing.T) {
	n := newNetwork(2)
	all := LinkSet{A: Everyone, B: Everyone}
	n.SetLink(0, all, &action.Link{Bandwidth: 1})
	n.Route(0, 1, 2, &raft.Ping{})

	n.SetLink(0, all, nil)
	if r := n.Route(0, 1, 2, &raft.Ping{}); r.Arrival != unit.Millisecond {
		t.Errorf("the message waits behind one from the slow link: %+v", r)
	}
}

// The link transmits one header per second. The chunk has the size of five.
func TestControlOvertakesData(t *testing.T) {
	header := raft.WireSize(&raft.Ping{})
	n := newNetwork(2)
	n.SetLink(0, LinkSet{A: Everyone, B: Everyone}, &action.Link{Bandwidth: int64(header)})

	for _, test := range []struct {
		message raft.Message
		seconds unit.Time
	}{
		{&raft.InstallSnapshot{Length: uint64(4 * header)}, 5},
		{&raft.Ping{}, 2},
		{&raft.AppendEntriesReply{}, 4},
		{&raft.AppendEntries{}, 8},
		{&raft.ForwardProposal{}, 9},
	} {
		if got := n.Route(0, 1, 2, test.message).Arrival; got != test.seconds*unit.Second {
			t.Errorf("%T arrives at %v, want %d s", test.message, got, test.seconds)
		}
	}
}

func TestPacketLossOnlyDelays(t *testing.T) {
	const messages = 10_000
	for _, test := range []struct {
		interval unit.Time
		packets  int
		// usualDelay is the cost of one loss, which about that many messages must have.
		usualDelay unit.Time
		delayed    int
	}{
		{10 * unit.Second, 1, 202 * unit.Millisecond, 100},
		{50 * unit.Millisecond, 1, 52 * unit.Millisecond, 100},
		{10 * unit.Second, 5, 2 * unit.Millisecond, 400},
	} {
		n := newNetwork(2)
		n.SetLink(0, LinkSet{A: Everyone, B: Everyone}, &action.Link{Latency: n.defaults.Latency, PacketLoss: unit.Always / 100})

		delays := map[unit.Time]int{}
		previous := unit.Time(0)
		for i := range unit.Time(messages) {
			r := n.Route(i*test.interval, 1, 2, &raft.InstallSnapshot{Length: uint64((test.packets - 1) * packetSize)})
			if r.Dropped != trace.NoCause || r.Arrival < previous {
				t.Fatalf("message %d is lost, or overtakes another: %+v", i, r)
			}
			previous = r.Arrival
			delays[r.Arrival-i*test.interval-unit.Millisecond]++
		}
		if got := delays[test.usualDelay]; got < test.delayed*2/3 || got > test.delayed*4/3 || delays[0] < messages*9/10 {
			t.Errorf("%+v: the delays are %v", test, delays)
		}
	}
}
