package view

import (
	"strings"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// linkStates describes the network links whose latency, loss or other settings differ from the default.
func linkStates(w *raftsim.World) (list []protocol.LinkState) {
	defaults := w.Config().Network
	links := w.Inspector().Links()
	members := len(w.MemberIDs())
	areAllSet := len(links) >= members*(members-1)

	// A run that comes from a lesson sets every link between members to LevelLatency. Omit such links, because marking
	// them all would hide the one that is broken.
	ofLesson := defaults
	ofLesson.Latency.Range = unit.Range{Min: raftplay.LevelLatency, Max: raftplay.LevelLatency}
	for _, v := range links {
		isOfLesson := areAllSet && v.Link != nil && *v.Link == ofLesson
		if !isOfLesson || v.FlapPeriod > 0 {
			list = append(list, protocol.LinkState{From: int(v.From), To: int(v.To), Text: formatLink(&defaults, &v)})
		}
	}
	return list
}

// timingOf returns the values of the lab's timing controls: the timeouts, each member's fsync time, and the latency
// between each pair of members. An fsync time or a latency is the middle of its range.
func timingOf(w *raftsim.World, members []raftplay.Member) protocol.Timing {
	config := w.Config()
	t := protocol.Timing{
		Sync:        int64(display.Middle(config.Disk.Sync)),
		MinElection: int64(config.Timing.Election.Min),
		MaxElection: int64(config.Timing.Election.Max),
		Heartbeat:   int64(config.Timing.Heartbeat),
	}

	latency := display.Latencies(w)
	for _, m := range members {
		timing := protocol.MemberTiming{Name: m.Name, Sync: int64(display.SyncTime(w, raft.ID(m.ID)))}
		for _, peer := range members {
			timing.Latencies = append(timing.Latencies, int64(latency(raft.ID(m.ID), raft.ID(peer.ID))))
		}
		t.Members = append(t.Members, timing)
	}
	return t
}

// formatLink lists the settings of network link v that differ from defaults, such as "drops 5%, flaps every 1s".
func formatLink(defaults *action.Link, v *raftsim.LinkView) string {
	var parts []string
	note := func(is bool, text string) {
		if is {
			parts = append(parts, text)
		}
	}
	if l := v.Link; l != nil {
		note(l.Latency != defaults.Latency, l.Latency.String())
		note(l.Drop != defaults.Drop, "drops "+l.Drop.String())
		note(l.Duplicate != defaults.Duplicate, "duplicates "+l.Duplicate.String())
		note(l.PacketLoss != defaults.PacketLoss, "packet loss "+l.PacketLoss.String())
		note(l.Reorder != defaults.Reorder, "reorders "+l.Reorder.String())
		note(l.Bandwidth != defaults.Bandwidth, formatBandwidth(l.Bandwidth))
	}
	note(v.FlapPeriod > 0, "flaps every "+v.FlapPeriod.String())
	return strings.Join(parts, ", ")
}

// formatBandwidth formats a rate in bytes per second. 0 means unlimited.
func formatBandwidth(bytes int64) string {
	if bytes == 0 {
		return action.Unlimited
	}
	return unit.FormatSize(bytes) + "/s"
}
