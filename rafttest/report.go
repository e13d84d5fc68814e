package rafttest

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/rafttest/internal/page"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// lastMessages is how many messages before the end a report shows.
const lastMessages = 12

// report fails the test with what was found. before is the number of faults before those were removed that don't matter.
func report(t *testing.T, run *trace.Run, before int) {
	t.Helper()
	run.Test = t.Name()
	var numbers []int
	for _, f := range run.Faults {
		numbers = append(numbers, f.Number)
	}
	command := seedtest.Command(t.Name(), seedtest.SeedFlag(run.Seed), seedtest.FaultsFlag(numbers))
	say(t, "%s\nReport: %s\nTo repeat it: %s", text(run, before), saveHTML(t, run, command), command)
	t.Fail()
}

// saveHTML writes the HTML report of a run. It returns the name of the file, or the error as text.
func saveHTML(t *testing.T, run *trace.Run, repeatCommand string) string {
	t.Helper()
	var b bytes.Buffer
	if err := page.Write(&b, run, []string{repeatCommand}); err != nil {
		return fmt.Sprintf("(not saved: %v)", err)
	}
	return seedtest.SaveReport(t, ".html", b.Bytes())
}

// text describes a run that found something.
func text(run *trace.Run, before int) string {
	var b strings.Builder
	f := run.Finding
	b.WriteString(f.Sentence)
	switch {
	case f.Differs:
		b.WriteString(" Nothing broke yet, but it can.\n")
	case f.Property == "NoPanic" || f.Property == "Exit" || f.Property == "DataRace":
		b.WriteString("\n")
	default:
		fmt.Fprintf(&b, " That breaks %s.\n", f.Property)
	}
	if f.Mistake != "" {
		fmt.Fprintf(&b, "\nThe likely mistake: %s.\n", f.Mistake)
	}
	steps := slices.SortedStableFunc(slices.Values(f.Steps), func(a, b trace.Step) int { return cmp.Compare(a.At, b.At) })
	for _, s := range steps {
		who := ""
		if s.Member >= 0 {
			who = sentence("member %d ", s.Member)
		}
		fmt.Fprintf(&b, "  %9s  %s%s\n", clock(s.At), who, s.Text)
	}
	for _, line := range f.Code {
		fmt.Fprintf(&b, "  %s\n", line)
	}
	if f.Rule != "" {
		fmt.Fprintf(&b, "The rule: %s (%s)\n", f.Rule, f.Where)
	}
	if f.Why != "" {
		fmt.Fprintf(&b, "Why it matters: %s\n", f.Why)
	}
	fmt.Fprintf(&b, "\nSeed %d, %d members. ", run.Seed, run.Members)
	switch n := len(run.Faults); {
	case n == 0:
		b.WriteString("It needs no fault.\n")
	case n < before:
		fmt.Fprintf(&b, "Of %d faults, these suffice:\n", before)
	default:
		b.WriteString("The faults:\n")
	}
	for _, x := range run.Faults {
		when := "always"
		if x.To > 0 {
			when = clock(x.From) + " to " + clock(x.To)
		}
		fmt.Fprintf(&b, "  %-22s  %s\n", when, x.Text)
	}
	end := run.Length
	if f.Differs && len(steps) > 0 { // the run has gone on
		end = steps[len(steps)-1].At
	}
	if list := messagesBefore(run, end); len(list) > 0 {
		fmt.Fprintf(&b, "The last messages before that:\n%s", strings.Join(list, ""))
	}
	return b.String()
}

// messagesBefore returns lines about the last messages up to a moment.
func messagesBefore(run *trace.Run, end time.Duration) (list []string) {
	for _, e := range slices.Backward(run.Events) {
		if e.At > end || e.Kind != trace.RequestSent && e.Kind != trace.ReplySent && e.Kind != trace.Applied {
			continue
		}
		list = append(list, fmt.Sprintf("  %9s  member %d %s\n", clock(e.At), e.Member, e.Text))
		if len(list) == lastMessages {
			break
		}
	}
	slices.Reverse(list)
	return list
}

// clock returns a time in seconds.
func clock(d time.Duration) string { return fmt.Sprintf("%.4f s", d.Seconds()) }

// say prints a line about a test, without a line number.
func say(t *testing.T, format string, args ...any) {
	_, _ = fmt.Fprintf(t.Output(), format+"\n", args...)
}
