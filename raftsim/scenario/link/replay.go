package link

import (
	"fmt"
	"strconv"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Replay compares a run in progress with the marks of a link.
type Replay struct {
	link *Link
	// Passed is the number of marks that agreed so far.
	Passed int
	// Differs reports whether the mark with the index Passed does not agree.
	Differs bool
}

// NewReplay returns a Replay for a run that has not started yet.
func NewReplay(l *Link) *Replay { return &Replay{link: l} }

// Observe compares the marks whose time has been reached. Call it after every step, for example as
// scenario.Options.AfterStep.
func (r *Replay) Observe(w *raftsim.World) {
	next, more := w.NextStepTime()
	for !r.Differs && r.Passed < len(r.link.Marks) {
		m := r.link.Marks[r.Passed]
		if more && next <= m.At {
			return
		}
		if uint32(w.Hash()) != m.Hash {
			r.Differs = true
			return
		}
		r.Passed++
	}
}

// Describe describes the result of the comparison. engine is the version of this engine.
func (r *Replay) Describe(engine string) string {
	switch {
	case len(r.link.Marks) == 0:
		return "the link has no hashes in the current format, so this run was not compared with the one that was shared"
	case !r.Differs:
		return "this is exactly the run that was shared"
	}
	text := "this is not the run that was shared: they differ before " + formatSeconds(r.link.Marks[r.Passed].At)
	if r.link.Engine == "" {
		return text
	}
	return fmt.Sprintf("%s. The link was made by castaway %s, and this is %s", text, printable(r.link.Engine), engine)
}

// formatSeconds formats a time in seconds with nine decimals.
func formatSeconds(t unit.Time) string {
	return fmt.Sprintf("%d.%09d s", t/unit.Second, t%unit.Second)
}

// printable returns a version without control characters, which a terminal would interpret.
func printable(s string) string {
	quoted := strconv.QuoteToGraphic(s)
	return quoted[1 : len(quoted)-1]
}
