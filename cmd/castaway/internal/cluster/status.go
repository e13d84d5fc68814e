package cluster

import (
	"fmt"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

// clusterStatus is the response to GET /status. docs/reference/cluster.md describes its fields.
type clusterStatus struct {
	Seed         uint64            `json:"seed"`
	Seconds      float64           `json:"seconds"`
	Leader       string            `json:"leader"`
	Members      []memberStatus    `json:"members"`
	RandomFaults bool              `json:"random_faults"`
	Summary      simserver.Summary `json:"summary"`
}

type memberStatus struct {
	Name string `json:"name"`
	URL  string `json:"url"`
	// State is "down", "paused", or the member's Raft role.
	State    string `json:"state"`
	Isolated bool   `json:"isolated"`
	Term     uint64 `json:"term"`
	Revision int64  `json:"revision"`
}

func (s *session) status() clusterStatus {
	status := clusterStatus{
		Seed: s.trial.seed, RandomFaults: s.cluster.IsInjecting(), Summary: s.cluster.Summary(),
	}

	var ids []raft.ID
	s.cluster.Observe(func(w *raftsim.World) {
		status.Seconds = time.Duration(w.Now()).Seconds()
		if id := w.Leader(); id != 0 {
			status.Leader = raft.Name(id)
		}
		ids = w.MemberIDs()
		for _, id := range ids {
			status.Members = append(status.Members, newMemberStatus(w, id))
		}
	})

	for i := 0; i < len(ids) && s.ports != nil; i++ {
		status.Members[i].URL = s.ports.URL(ids[i])
	}
	return status
}

func newMemberStatus(w *raftsim.World, id raft.ID) memberStatus {
	m := w.Member(id)
	status := memberStatus{
		Name: raft.Name(id), State: m.Role.String(), Isolated: m.Isolated,
		Term: uint64(m.Term), Revision: int64(m.Revision),
	}
	switch {
	case !m.Up:
		status.State = "down"
	case m.Paused:
		status.State = "paused"
	}
	return status
}

// String returns the output of the command status.
func (c clusterStatus) String() string {
	var text strings.Builder
	for _, m := range c.Members {
		fmt.Fprintf(&text, "  %s  %s  %s", m.Name, m.URL, m.State)
		if m.State != "down" && m.State != "paused" {
			fmt.Fprintf(&text, " of term %d, revision %d", m.Term, m.Revision)
		}
		if m.Isolated {
			text.WriteString(", isolated")
		}
		text.WriteString("\n")
	}
	if c.RandomFaults {
		fmt.Fprintf(&text, "  random faults are on, with seed %d\n", c.Seed)
	}
	return text.String() + "  " + c.Summary.String()
}
