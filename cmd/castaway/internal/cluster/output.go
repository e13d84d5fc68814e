package cluster

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/internal/text/escape"
	"github.com/castaway-kv/castaway/linearize"
)

// How many of the last lines of a failed command's output are printed, and included in reports.
const (
	maxPrintedLines  = 30
	maxReportedLines = 100
)

// printer writes a suite's output, and below it a status line if there is a terminal. It is safe for concurrent use.
type printer struct {
	mu       sync.Mutex
	out      io.Writer
	progress *cli.Progress
	// statuses describe the runs in progress. The first is shown.
	statuses []*func() string
}

// Write implements io.Writer. It ignores errors, so that a command does not fail because its output is lost.
func (p *printer) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.progress.Clear()
	_, _ = p.out.Write(b)
	return len(b), nil
}

func (p *printer) printf(format string, args ...any) { printf(p, format, args...) }

// showStatus keeps the status line up to date until stop is called.
func (p *printer) showStatus(status func() string) (stop func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.statuses = append(p.statuses, &status)

	stopped := make(chan struct{})
	done := inBackground(func() {
		for ticks := time.Tick(250 * time.Millisecond); ; {
			select {
			case <-stopped:
				return
			case <-ticks:
			}
			p.mu.Lock()
			if p.statuses[0] == &status && isForeground() {
				p.progress.ShowStatus(status())
			}
			p.mu.Unlock()
		}
	})

	return func() {
		close(stopped)
		<-done
		p.mu.Lock()
		defer p.mu.Unlock()
		p.statuses = slices.DeleteFunc(p.statuses, func(f *func() string) bool { return f == &status })
		p.progress.Clear()
	}
}

func formatSeconds(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }

// formatProgress returns the line for a run that has just finished, as the given number in the suite.
func (s *suite) formatProgress(r *result, finished int64) string {
	verdict, _ := s.Assess(r)
	text := fmt.Sprintf("%s in %s; ", verdict, formatSeconds(r.elapsed))
	if len(r.Faults) > 0 {
		text += fmt.Sprintf("faults: %d, ", len(r.Faults))
	}
	text += r.Summary.String()

	switch {
	case s.Count == 0 || s.Shards > 1:
		return fmt.Sprintf("[%d] seed %d: %s", finished, r.Seed, text)
	case s.Count > 1:
		return fmt.Sprintf("[%d/%d] seed %d: %s", finished, s.Count, r.Seed, text)
	case s.random:
		return fmt.Sprintf("castaway: seed %d: %s", r.Seed, text)
	}
	return "castaway: " + text
}

// formatFailure describes a run that has not passed.
func (s *suite) formatFailure(r *result) string {
	var text strings.Builder
	if !s.verbose && s.Count != 1 && r.output != "" {
		printf(&text, "\nThe output with seed %d:\n%s\n", r.Seed, indent(lastLines(r.output, maxPrintedLines)))
	}
	printf(&text, "\n%s\n", escape.Terminal(strings.Join(syntax.Names(r.findings), "\n")))
	return text.String()
}

// printResult prints the warnings and the result of the suite, which ends with status. err is an error of the
// environment, or nil.
func (s *suite) printResult(status cli.ExitStatus, isInterrupted bool, err error) {
	s.printer.printf("\n") // this also clears the status line
	out := terminal.New(s.printer.out)
	c := s.Conclude()
	if c.Verdict == seedtest.Passed {
		s.printPassedChecks(out, c.Tested)
	}
	if c.Verdict != seedtest.Untested { // otherwise the result says the same
		for _, warning := range c.Warnings {
			out.Check(linearize.NotChecked, warning)
		}
	}

	var next []terminal.Step
	if s.main != nil && s.canRepeat(s.main.Original) {
		out.Text(realTimeNotice)
		next = append(next, terminal.Step{Purpose: "To run it again", Command: s.repeatCommand(s.main)})
	}
	if s.out != "" && err == nil {
		next = append(next, terminal.Step{Purpose: "HTML report", Command: filepath.Join(s.out, indexFile)})
	}

	text := s.formatResult(c)
	if err != nil {
		text = fmt.Sprintf("the test could not be completed; so far: %s", text)
	} else if isInterrupted {
		text = "interrupted; so far: " + text
	}
	_ = out.Conclude(status, text, next...) // as with printf, there is nowhere to report an error
}

// printPassedChecks prints what the runs of a suite that has passed have checked.
func (s *suite) printPassedChecks(out *terminal.Printer, tested []*result) {
	var checked simserver.Checked
	faults := 0
	allowedViolations := 0
	for _, r := range tested {
		faults += len(r.Faults)
		if r.hasAllowedViolation {
			allowedViolations++
			continue
		}
		checked.Add(r.checked.Counts)
	}

	out.Check(linearize.Holds, fmt.Sprintf("the test command, in %s with %s",
		english.Count(len(tested), "run"), english.Count(faults, "random fault")))
	if len(tested) == 1 {
		for _, finding := range tested[0].findings {
			out.Check(finding.Result, finding.Text)
		}
		return
	}

	if allowedViolations < len(tested) {
		c := checkOfCluster(checked)
		out.Check(c.Result, c.Text)
	}
	if allowedViolations > 0 {
		out.Check(linearize.Holds, fmt.Sprintf("in %s, the cluster violated a guarantee, either as FILE expects or "+
			"after a fault that no cluster survives", english.Count(allowedViolations, "run")))
	}
}

// formatResult returns the text of the result: the first reason why the suite has not passed, and its tally.
func (s *suite) formatResult(c seedtest.Conclusion[*result]) string {
	// A bug in Castaway has its details, such as a stack trace, in further lines.
	reason, _, _ := strings.Cut(c.Reason, "\n")
	if reason == "" && s.main != nil {
		r := s.main.Original
		reason, _, _ = strings.Cut(r.Reason, "\n")
		if s.random {
			reason = fmt.Sprintf("with seed %d, %s", r.Seed, reason)
		}
	}

	switch {
	case s.Count == 1:
		return cmp.Or(reason, syntax.ShellJoin(s.command))
	case reason == "":
		return s.formatTally()
	}
	return fmt.Sprintf("%s (%s)", reason, s.formatTally())
}

// canRepeat reports whether a command can repeat the faults of r.
func (s *suite) canRepeat(r *result) bool { return s.random || len(r.Faults) > 0 }

// formatRepetition returns formatCause, and the command that repeats the faults of r.
func (s *suite) formatRepetition(r *result) string {
	if !s.canRepeat(r) {
		return s.formatCause(r)
	}
	command := s.repeatCommand(s.shrunk(r))
	return fmt.Sprintf("%s\nTo run it again:\n  %s\n%s\n", s.formatCause(r), command, realTimeNotice)
}

// formatCause lists the faults and the events of the smallest run that failed like r.
func (s *suite) formatCause(r *result) string {
	var text strings.Builder
	failure := s.shrunk(r)
	if len(r.Faults) > 0 {
		printf(&text, "\n%v", failure)
	}

	// Only the exit status tells failures apart, so a rerun may have failed for another reason.
	smallest := failure.Smallest
	if smallest != r && smallest.output != "" && !s.verbose {
		const maxLines = 5
		printf(&text, "\nThe output of that rerun ends with:\n%s\n", indent(lastLines(smallest.output, maxLines)))
	}
	if h := smallest.Hazard(); h != nil && smallest.HasFaults {
		printf(&text, "\n%v", h)
	} else if smallest.HasFaults && !s.verbose {
		printf(&text, "\nWhat happened in the cluster (* marks the start or end of a fault):\n%v", smallest.Steps)
	}
	return text.String()
}

// shrunk returns what is known about the faults that the failure r needs.
func (s *suite) shrunk(r *result) *seedtest.Shrunk[*result] {
	if s.main != nil && s.main.Original == r {
		return s.main
	}
	return seedtest.Unshrunk(r)
}

func indent(text string) string { return "  | " + strings.ReplaceAll(text, "\n", "\n  | ") }
