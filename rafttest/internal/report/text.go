package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// maxReportedMessages is how many of the last messages before a failure are printed in the test's output.
const maxReportedMessages = 12

// Text describes a failed run for the test's output. plannedFaults is the number of faults before shrinking.
func Text(run *trace.Run, plannedFaults int) string {
	var b strings.Builder
	f := run.Finding
	if f.DeviationOnly {
		b.WriteString("Warning: ")
	}
	b.WriteString(f.Summary)
	switch {
	case f.DeviationOnly:
		b.WriteString(" That differs from Figure 2, but no property was violated.\n")
	case f.Property == "NoPanic" || f.Property == "Exit" || f.Property == "DataRace":
		b.WriteString("\n")
	default:
		fmt.Fprintf(&b, " That violates %s.\n", f.Property)
	}

	if f.Mistake != "" {
		fmt.Fprintf(&b, "\nThe likely mistake: %s.\n", f.Mistake)
	} else {
		b.WriteString("\nThe cause is unknown.\n")
	}
	steps, end := orderedSteps(run)
	for _, s := range steps {
		who := ""
		if s.Member >= 0 {
			who = fmt.Sprintf("member %d ", s.Member)
		}
		fmt.Fprintf(&b, "  %9s  %s%s\n", formatTime(s.At), who, s.Text)
	}
	for _, line := range slices.Concat(f.Locations, f.Notes) {
		fmt.Fprintf(&b, "  %s\n", line)
	}

	if f.Rule != "" {
		fmt.Fprintln(&b, "The rule:", strings.TrimSuffix(f.Rule+" ("+f.RuleSource+")", " ()"))
	}
	if f.Consequence != "" {
		fmt.Fprintf(&b, "Why it matters: %s\n", f.Consequence)
	}
	if run.Unrepeatable {
		fmt.Fprintf(&b, "\n%s\n", unrepeatable)
	}
	if run.Members == 0 { // a data race belongs to no run
		return b.String()
	}

	fmt.Fprintf(&b, "\nSeed %d, %d members. ", run.Seed, run.Members)
	switch n := len(run.Faults); {
	case n == 0 && !run.Unrepeatable:
		b.WriteString("It happens without any fault.\n")
	case n < plannedFaults && !run.Unrepeatable:
		fmt.Fprintf(&b, "Of %d faults, these suffice:\n", plannedFaults)
	default:
		b.WriteString("The faults:\n")
	}
	for _, x := range run.Faults {
		when := "always"
		// To is 0 for a setting that applies to the whole run.
		if x.To > 0 {
			when = formatTime(x.From) + " to " + formatTime(x.To)
		}
		fmt.Fprintf(&b, "  %-22s  %s\n", when, x.Text)
	}

	if list := formatLastMessages(run, end); len(list) > 0 {
		fmt.Fprintf(&b, "The last messages before that:\n%s", strings.Join(list, ""))
	}
	return b.String()
}

// formatLastMessages returns one line each for the last maxReportedMessages messages and applied entries up to
// endTime.
func formatLastMessages(run *trace.Run, endTime time.Duration) (list []string) {
	for _, e := range slices.Backward(run.Events) {
		shown := []trace.Kind{trace.RequestSent, trace.ReplySent, trace.Applied, trace.SnapshotApplied}
		if e.At > endTime || !slices.Contains(shown, e.Kind) {
			continue
		}
		list = append(list, fmt.Sprintf("  %9s  member %d %s\n", formatTime(e.At), e.Member, e.Text))
		if len(list) == maxReportedMessages {
			break
		}
	}
	slices.Reverse(list)
	return list
}
