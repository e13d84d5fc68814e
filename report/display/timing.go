package display

import (
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Middle returns the single time that the site shows for a range.
func Middle(r unit.Range) unit.Time { return (r.Min + r.Max) / 2 }

// SyncTime returns how long an fsync of member id usually takes now.
func SyncTime(w *raftsim.World, id raft.ID) unit.Time {
	return Middle(w.Config().Disk.Sync) * unit.Time(w.Member(id).Disk.Slow)
}

// Latencies returns a function that gives the usual latency of each link, as the links are set now.
func Latencies(w *raftsim.World) func(from, to raft.ID) unit.Time {
	links := w.Inspector().Links()
	return func(from, to raft.ID) unit.Time {
		for _, v := range links {
			if v.From == from && v.To == to && v.Link != nil {
				return Middle(v.Link.Latency.Range)
			}
		}
		return Middle(w.Config().Network.Latency.Range)
	}
}
