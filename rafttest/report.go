package rafttest

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/internal/text/escape"
	"github.com/castaway-kv/castaway/rafttest/internal/explain"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// reportFailure prints the finding of run and saves its HTML report. It fails t unless the finding is a warning.
func reportFailure(t *testing.T, run *trace.Run) {
	t.Helper()
	run.Test = t.Name()
	run.ClipFaults()
	command := gotest.Command(t.Name(), gotest.SeedFlag(run.Seed), gotest.FaultsFlag(newFailure(run).Selection()))
	if !run.Finding.IsViolation() {
		command += " -v" // go test hides the output of a test that passes
	}
	label := "To reproduce"
	if run.Unrepeatable {
		label = "To try it again"
	} else if run.Members == 0 { // a data race belongs to no run
		label = "To search again"
		command = gotest.Command(t.Name(), "-race")
	}

	saved := gotest.SaveReport(t, ".html", []byte(explain.HTML(run, command)))
	logf(t, "%s\nHTML report: %s\n%s: %s", explain.Text(run), saved, label, command)
	if run.Finding.IsViolation() {
		t.Fail()
	}
}

// logf is like t.Logf, but omits the file name and line number.
func logf(t *testing.T, format string, args ...any) {
	_, _ = fmt.Fprintln(t.Output(), escape.Terminal(fmt.Sprintf(format, args...)))
}
