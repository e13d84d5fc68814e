package rafttest

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/rafttest/internal/report"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// reportFailure prints the finding of run and saves its HTML report. It fails t unless the finding is a warning.
// plannedFaults is the number of faults before shrinking.
func reportFailure(t *testing.T, run *trace.Run, plannedFaults int) {
	t.Helper()
	run.Test = t.Name()
	var numbers []int
	for _, f := range run.Faults {
		numbers = append(numbers, f.Number)
	}
	numbers = slices.Compact(slices.Sorted(slices.Values(numbers))) // one fault can pause at several lines
	command := seedtest.Command(t.Name(), seedtest.SeedFlag(run.Seed), seedtest.FaultsFlag(numbers))
	label := "To repeat it"
	if run.Unrepeatable {
		label = "To try it again"
	} else if run.Members == 0 { // a data race belongs to no run
		label, command = "To search again", seedtest.Command(t.Name(), "-race")
	}
	logf(t, "%s\nReport: %s\n%s: %s", report.Text(run, plannedFaults), saveHTML(t, run, command), label, command)
	if !run.Finding.DeviationOnly {
		t.Fail()
	}
}

// saveHTML writes the HTML report of a run. It returns the name of the file, or the error as text.
func saveHTML(t *testing.T, run *trace.Run, repeatCommand string) string {
	t.Helper()
	var b bytes.Buffer
	if err := report.Write(&b, run, repeatCommand); err != nil {
		return fmt.Sprintf("(not saved: %v)", err)
	}
	return seedtest.SaveReport(t, ".html", b.Bytes())
}

// logf is like t.Logf, but omits the file name and line number.
func logf(t *testing.T, format string, args ...any) {
	_, _ = fmt.Fprintf(t.Output(), format+"\n", args...)
}
