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
	var page bytes.Buffer
	_ = report.Write(&page, run, command) // it fails only without a finding
	saved := seedtest.SaveReport(t, ".html", page.Bytes())
	logf(t, "%s\nReport: %s\n%s: %s", report.Text(run, plannedFaults), saved, label, command)
	if !run.Finding.DeviationOnly {
		t.Fail()
	}
}

// logf is like t.Logf, but omits the file name and line number.
func logf(t *testing.T, format string, args ...any) {
	_, _ = fmt.Fprintf(t.Output(), format+"\n", args...)
}
