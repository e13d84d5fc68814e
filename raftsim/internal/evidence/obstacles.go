package evidence

import (
	"fmt"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/internal/timing"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// reachabilityTable shows the state of each link.
func (s *Snapshot) reachabilityTable() trace.Table {
	members := lists.Without(s.Members, func(m Member) bool { return m.IsRemoved })
	t := trace.Table{Title: "Who could reach whom", Header: []string{"from"}}
	if bandwidth := s.UsualLink.Bandwidth; bandwidth > 0 {
		t.Legend = fmt.Sprintf("The usual bandwidth is %s/s.", unit.FormatSize(bandwidth))
	}

	for _, from := range members {
		t.Header = append(t.Header, "to "+raft.Name(from.ID))
		row := []string{raft.Name(from.ID)}
		for _, to := range members {
			row = append(row, s.formatLinkState(&from, &to))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// formatLinkState says whether messages get from one member to another, and what hinders them.
func (s *Snapshot) formatLinkState(sender, receiver *Member) string {
	from, to := sender.ID, receiver.ID
	switch {
	case from == to:
		return "-"
	case s.Network.FlapPeriod(from, to) > 0:
		return "flapping"
	case s.Network.IsBlocked(from, to), sender.Replica == nil, receiver.Replica == nil,
		sender.Cluster != receiver.Cluster:
		return "no"
	}

	text := "yes"
	link := s.Network.Settings(from, to)
	if link.Drop > 0 {
		text = fmt.Sprintf("drops %v", link.Drop)
	}
	if link.PacketLoss > 0 {
		text += fmt.Sprintf(", loses %v of its packets", link.PacketLoss)
	}
	if link.Duplicate > 0 {
		text += fmt.Sprintf(", duplicates %v", link.Duplicate)
	}
	if link.Latency != s.UsualLink.Latency {
		text += fmt.Sprintf(", %v", link.Latency.Range)
	}
	if link.Bandwidth > 0 && link.Bandwidth != s.UsualLink.Bandwidth {
		text += fmt.Sprintf(", %s/s", unit.FormatSize(link.Bandwidth))
	}
	if backlog := s.Network.Backlog(s.Now, from, to); backlog >= s.Heartbeat {
		text += fmt.Sprintf(", %v queued", timing.WholeMillis(backlog))
	}
	return text
}

// waitingTable lists what the check of Liveness was waiting for, and the first waiting clients.
func (s *Snapshot) waitingTable() trace.Table {
	const maxRows = 20
	t := trace.Table{Title: fmt.Sprintf("What was waiting after %v", timing.WholeMillis(s.Waited))}
	if s.CatchUpLimit > 0 {
		t.Legend = fmt.Sprintf("For this much data, catching up may take %v.", timing.WholeMillis(s.CatchUpLimit))
	}

	for _, text := range s.Unmet {
		addRow(&t, text)
	}
	for _, op := range s.Pending {
		if len(t.Rows) < maxRows {
			addRow(&t, fmt.Sprintf("client %s has no response from %s to its request at %v",
				op.Name, raft.Name(op.Member), timing.WholeMillis(op.Called)))
		}
	}
	return t
}
