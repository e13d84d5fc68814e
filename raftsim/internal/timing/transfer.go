package timing

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/network"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Transfer is the data that a leader has to send to a member, and how it sends that.
type Transfer struct {
	Entries, LogBytes, SnapshotBytes int
	// A batch has at most BatchEntries entries and BatchBytes bytes, and a snapshot's chunk at most ChunkBytes.
	BatchEntries, BatchBytes, ChunkBytes int
	// FastBacktrack is the option without which the leader finds the end of the member's log one entry at a time.
	FastBacktrack bool
}

// Slack is the factor by which a transfer may exceed its estimate.
const Slack = 3

// maxProbeBytes is the most data that package raft sends while it searches for the end of a member's log.
const maxProbeBytes = 1 << 10

// Limit returns how long the transfer may take over empty links. That is Slack times an estimate which assumes that
// each message waits for the reply to the previous one: the size of the data divided by the bandwidth, plus one round
// trip for each batch of entries or chunk of a snapshot.
func (t Transfer) Limit(there, back Path) unit.Time {
	batches := min(t.Entries, t.Entries/t.BatchEntries+t.LogBytes/t.BatchBytes)
	if there.Link.Reorder > 0 {
		// Each batch may be overtaken, and the leader then repeats all that follow it. The limit prevents an overflow.
		t.LogBytes = int(min(int64(t.LogBytes)*int64(1+batches), 1<<29))
	}

	messages := batches + t.SnapshotBytes/t.ChunkBytes
	header := raft.WireSize(&raft.AppendEntries{})
	bytes := t.LogBytes + t.SnapshotBytes + messages*header
	if !t.FastBacktrack {
		messages += t.Entries
		bytes += t.Entries * min(t.LogBytes+header, maxProbeBytes)
	}

	transmission := network.TransmissionTime(there.Link, int64(bytes))
	replies := network.TransmissionTime(back.Link, int64(messages*header))
	roundTrips := unit.Time(messages) * (there.Delay() + back.Delay())
	return Slack * (transmission + replies + roundTrips)
}
