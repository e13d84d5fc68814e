// Package questionpage records a question from examples/questions as a few stills, so that its page needs no engine.
// The stills come from the lab's own frames, which is why "Open in the lab" shows the same moment.
//
// There's one still for the end of each step in the story. The scenario marks the moment that proves its answer with a
// caption that ends in `# proof`. That moment replaces the still of its step, or precedes it if the step isn't over.
package questionpage

import (
	"github.com/castaway-kv/castaway/report/figure"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// Page contains the figures of a question's page.
type Page struct {
	Stills []Still `json:"stills"`
	// Proof is the index of the still that proves the answer.
	Proof int `json:"proof"`
}

// Still is one moment of a question's run.
type Still struct {
	// At is the simulated time in nanoseconds.
	At int64 `json:"at"`
	// Headline describes the moment, Title names its step, and Text tells what has happened in that step so far.
	Headline string `json:"headline"`
	Title    string `json:"title"`
	Text     string `json:"text"`
	// Lines contains the commands that have been active since the previous still, with their output.
	Lines []protocol.Line `json:"lines,omitempty"`

	// Cluster includes each client that sends a request at some point in the run, and Statuses has one item for each.
	Cluster  raftplay.Cluster   `json:"cluster"`
	Statuses []Status           `json:"statuses,omitempty"`
	Messages []raftplay.Message `json:"messages,omitempty"`

	// Revisions shows the newest store, and Readers shows where clients have read or are watching it.
	Revisions figure.Revisions `json:"revisions"`
	Readers   []protocol.Lane  `json:"readers,omitempty"`
	// Leases shows the leases and the leaders over time. It's nil if the run has no lease.
	Leases *figure.Lanes `json:"leases,omitempty"`
}

// Status says how a client is doing.
type Status struct {
	Client string        `json:"client"`
	Text   string        `json:"text"`
	Tone   raftplay.Tone `json:"tone"`
	// Member is the ID of the member that the client uses.
	Member int `json:"member"`
}
