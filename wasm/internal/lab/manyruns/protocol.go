package manyruns

import (
	"github.com/castaway-kv/castaway/teach/plot"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// Command is a request to an Engine.
type Command struct {
	Kind CommandKind `json:"kind"`
	Text string      `json:"text,omitempty"`
	// Variant counts from 0. The page's seeds count from 1, so JavaScript's numbers hold them.
	Variant int      `json:"variant,omitempty"`
	Seed    int      `json:"seed,omitempty"`
	Records []string `json:"records,omitempty"`
}

// CommandKind selects what a Command does.
type CommandKind string

// The commands.
const (
	// CmdOpen begins an experiment with the scenario in Text, and returns its Outline.
	CmdOpen CommandKind = "open"
	// CmdOutline returns the Outline of the scenario in Text, without opening it.
	CmdOutline CommandKind = "outline"
	// CmdRun returns the Run of Variant with Seed.
	CmdRun CommandKind = "run"
	// CmdCollect adds the Records of some runs, and returns the Summaries and Gaps of all so far.
	CmdCollect CommandKind = "collect"
	// CmdCSV returns the collected runs as Text.
	CmdCSV CommandKind = "csv"
	// CmdReplay returns Variant with Seed as the Text of an ordinary scenario, and its Start.
	CmdReplay CommandKind = "replay"
	// CmdShare returns a link to the scenario as Text.
	CmdShare CommandKind = "share"
)

// Response is the result of a Command.
type Response struct {
	Problem *protocol.Problem `json:"problem,omitempty"`
	Outline *Outline          `json:"outline,omitempty"`
	Run     *Run              `json:"run,omitempty"`
	// Summaries is indexed by variant, and then by measure.
	Summaries [][]plot.Summary `json:"summaries,omitempty"`
	// Gaps describes the checks that some collected runs haven't made. NoVerdict is set if the runs can't pass.
	Gaps      []string `json:"gaps,omitempty"`
	NoVerdict string   `json:"noVerdict,omitempty"`
	Text      string   `json:"text,omitempty"`
	// Start is the time from which the run is measured, in nanoseconds.
	Start int64 `json:"start,omitempty"`
}

// Outline is what is known of an experiment before it runs.
type Outline struct {
	// Description is the scenario's opening comment.
	Description string `json:"description"`
	// Variants has one element even if HasVariants is false.
	Variants    []string `json:"variants"`
	HasVariants bool     `json:"hasVariants"`
	Measures    []string `json:"measures"`
	// ExpectsOtherVerdict is set if a run can pass without being linearizable.
	ExpectsOtherVerdict bool `json:"expectsOtherVerdict"`
}

// Run is the result of one seed of one variant.
type Run struct {
	// Values is indexed by measure.
	Values []plot.Value `json:"values"`
	// Operations counts the checked operations that have a response, and SerializableReads the reads that were
	// left out.
	Operations        int `json:"operations"`
	SerializableReads int `json:"serializableReads"`
	// Record is the run for CmdCollect. It is a string, because JavaScript would round its 64-bit numbers.
	Record string `json:"record"`
}
