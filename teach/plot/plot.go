// Package plot converts the results of an experiment to what the playground draws. All texts and percentiles come from
// package experiment, so they are those of the terminal.
//
// This package is not a supported API, and may change in any release.
package plot

import (
	"strconv"

	"github.com/castaway-kv/castaway/fuzz/experiment"
)

// Row is one measure of one variant.
type Row struct {
	Name string `json:"name"`
	// Values has the results of the seeds 1, 2 and so on.
	Values  []Value `json:"values"`
	Summary Summary `json:"summary"`
}

// Value is the result of a run, or a percentile.
type Value struct {
	Kind Kind `json:"kind"`
	// Position is the place of an exact value or a lower bound on the axis. Times are in milliseconds.
	Position float64 `json:"position"`
	// Text is the rounded value with its unit, or the reason why the run has failed.
	Text string `json:"text"`
}

// Kind says what a Value means.
type Kind string

// The kinds of package experiment, and one for failing seeds.
const (
	Empty      Kind = "empty"
	Exact      Kind = "exact"
	LowerBound Kind = "lowerBound"
	Error      Kind = "error"
	Failed     Kind = "failed"
)

// Summary is a row of the terminal's table.
type Summary struct {
	Median     Value  `json:"median"`
	P99        Value  `json:"p99"`
	Max        Value  `json:"max"`
	WorstSeed  string `json:"worstSeed"`
	Measured   int    `json:"measured"`
	Unfinished int    `json:"unfinished"`
}

// ValueOf returns one measure of a run.
func ValueOf(r *experiment.Run, m experiment.Measure) Value {
	if r.Failure != "" {
		return Value{Kind: Failed, Text: r.Failure}
	}
	return convert(r.Values[m], m)
}

// Summarize returns the summary of a variant's runs.
func Summarize(runs []experiment.Run, m experiment.Measure) Summary {
	s := experiment.Summarize(runs, m)
	worstSeed := "-"
	if s.Measured > 0 {
		worstSeed = strconv.FormatUint(s.WorstSeed, 10)
	}
	return Summary{convert(s.Median, m), convert(s.P99, m), convert(s.Max, m), worstSeed, s.Measured, s.Unfinished}
}

func convert(v experiment.Value, m experiment.Measure) Value {
	position := float64(v.N) / 1e6
	switch v.Kind {
	case experiment.Exact:
		return Value{Exact, position, m.Format(v)}
	case experiment.LowerBound:
		return Value{LowerBound, position, m.Format(v)}
	case experiment.Error:
		return Value{Kind: Error, Text: m.Format(v)}
	default:
		return Value{Kind: Empty, Text: m.Format(v)}
	}
}
