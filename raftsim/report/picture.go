package report

import (
	"fmt"

	"github.com/castaway-kv/castaway/internal/spacetime"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// picture is a space-time diagram of a recorded run, with the operations of its clients.
type picture struct {
	*Recorder
	spacetime.Picture
}

func newPicture(r *Recorder, result *scenario.Result) *picture {
	p := &picture{Recorder: r, Picture: spacetime.Picture{
		End: now(result.World), Members: membersOf(r), Spans: r.spans, Messages: r.messages, Operations: operations(result),
	}}
	p.Clients = clientsOf(p.Operations)
	for i := range r.bands {
		p.Bands = append(p.Bands, r.bands[i].Band)
	}
	for i := range r.marks {
		m := &r.marks[i]
		p.Marks = append(p.Marks, spacetime.Mark{At: m.at, Member: int(m.member), Sign: signs[m.kind], Class: fmt.Sprintf("k%d", m.kind), Text: m.text})
	}
	return p
}

// signs mark events on a member's lane.
var signs = map[trace.Kind]string{
	trace.MemberCrashed: "✕", trace.MemberStarted: "▲", trace.StartFailed: "⊘", trace.MemberRemoved: "⊘", trace.DiskFailed: "!",
	trace.DataLossDetected: "?", trace.DataLossUndetected: "?", trace.BeyondModel: "!", trace.SnapshotDamaged: "!",
	trace.SnapshotInstalled: "▣", trace.PropertyViolated: "✗", trace.ClusterCreated: "!", trace.ClusterSplit: "!",
}
