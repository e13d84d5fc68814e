package cluster

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/internal/seedtest"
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

func newPrinter(stdout, stderr io.Writer) *printer {
	return &printer{out: stdout, progress: cli.NewProgress(stderr, false)}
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
		return fmt.Sprintf("[%d] seed %d %s", finished, r.Seed, text)
	case s.Count > 1:
		return fmt.Sprintf("[%d/%d] seed %d %s", finished, s.Count, r.Seed, text)
	case s.random:
		return fmt.Sprintf("castaway: seed %d %s", r.Seed, text)
	}
	return "castaway: " + text
}

// formatFailure describes a run that has not passed.
func (s *suite) formatFailure(r *result) string {
	var text strings.Builder
	if !s.verbose && s.Count != 1 && r.output != "" {
		printf(&text, "\nThe output of seed %d:\n%s\n", r.Seed, indent(lastLines(r.output, maxPrintedLines)))
	}
	printf(&text, "\n%s\n", r.text(r.Reason))
	return text.String()
}

// formatRepetition lists the faults and the events of the smallest run that failed like r, and the command that
// repeats its faults.
func (s *suite) formatRepetition(r *result) string {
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
	if smallest.HasFaults && !s.verbose {
		printf(&text, "\nWhat happened in the cluster (* is a fault, or its end):\n%v", smallest.Steps)
	}
	if s.random || len(r.Faults) > 0 {
		printf(&text, "\nTo run it again:\n  %s\n%s\n", s.repeatCommand(failure), realTimeNotice)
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
