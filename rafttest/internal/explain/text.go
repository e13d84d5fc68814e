package explain

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Text describes a failed run for the test's output.
func Text(run *trace.Run) string {
	var b strings.Builder
	f := run.Finding
	switch {
	case f.DeviationOnly:
		fmt.Fprintln(&b, "Warning:", f.Summary, "That differs from Figure 2, but no property was violated.")
	case f.Property == "NoPanic" || f.Property == "Exit" || f.Property == "DataRace":
		fmt.Fprintln(&b, f.Summary)
	default:
		fmt.Fprintf(&b, "%s That violates %s.\n", f.Summary, f.Property)
	}

	if f.Mistake != "" {
		fmt.Fprintf(&b, "\nThe evidence shows: %s.\n", f.Mistake)
	} else {
		b.WriteString("\nThe cause is unknown.\n")
	}
	steps, end := orderedSteps(run)
	b.WriteString(formatSteps(steps))
	for _, line := range slices.Concat(f.Locations, notes(run)) {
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
	case n < run.PlannedFaults:
		fmt.Fprintf(&b, "Of %d faults, these suffice:\n", run.PlannedFaults)
	default:
		b.WriteString("The faults:\n")
	}
	for _, x := range run.Faults {
		fmt.Fprintf(&b, "  %-22s  %s\n", formatPeriod(x), x.Text)
	}

	if run.ShrinkingStopped {
		b.WriteString("Shrinking stopped early, so fewer faults may suffice. -castaway.shrink=10m allows longer.\n")
	}

	if title, chain := causalChain(run, end); len(chain) > 0 {
		fmt.Fprintf(&b, "\n%s:\n%s", title, formatSteps(chain))
	}
	return b.String()
}

// formatPeriod says when f was in effect.
func formatPeriod(f trace.Fault) string {
	if f.To == 0 {
		return "always"
	}
	return formatTime(f.From) + " to " + formatTime(f.To)
}

// formatSteps returns a line for each step.
func formatSteps(steps []trace.Step) (text string) {
	for _, s := range steps {
		if s.Member >= 0 {
			s.Text = fmt.Sprintf("member %d %s", s.Member, s.Text)
		}
		text += fmt.Sprintf("  %9s  %s\n", formatTime(s.At), s.Text)
	}
	return text
}

// notes returns the notes of run's finding, and says which of its messages could not be read.
func notes(run *trace.Run) []string {
	list := slices.Clone(run.Finding.Notes)
	for _, e := range run.Events {
		if e.Problem != "" {
			list = appendUnique(list, "Unreadable: "+e.Problem+". Declare its fields with rafttest.Decode.")
		}
	}
	return list
}
