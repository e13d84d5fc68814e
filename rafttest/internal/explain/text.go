package explain

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// section is a part of a report. The text and the page have the same ones.
type section struct {
	title, introduction string
	events              []*trace.Event
	lines               []string
	advice              string
}

// Headline names a finding: "ElectionSafety is violated".
func Headline(f *trace.Finding) string {
	if f.IsViolation() {
		return fmt.Sprintf("%s is violated", f.Property)
	}
	return fmt.Sprintf("Warning: the run deviates from %s, a rule of Figure 2", f.Property)
}

func sections(run *trace.Run) []section {
	list := []section{findingSection(Headline(run.Finding), run.Finding)}
	for _, f := range run.Deviations {
		title := fmt.Sprintf("Possibly related: the run deviates from %s, a rule of Figure 2", f.Property)
		list = append(list, findingSection(title, f))
	}

	if notes := formatNotes(run); len(notes) > 0 {
		list = append(list, section{title: "Notes", lines: notes})
	}
	if run.Members > 0 { // a data race belongs to no run
		list = append(list, faultSection(run))
	}

	if events := history(run); len(events) > 0 {
		s := section{title: "Selected events", events: events}
		if slices.ContainsFunc(events, func(e *trace.Event) bool { return e.Kind == trace.Changed }) {
			s.introduction = "Lines with “has” show which variables changed and where the test noticed it."
		}
		list = append(list, s)
	}
	if lines := lastVariables(run); len(lines) > 0 {
		list = append(list, section{title: "Last known values of the variables", lines: lines})
	}
	return list
}

func findingSection(title string, f *trace.Finding) section {
	d := trace.Properties[f.Property]
	s := section{title: title, introduction: d.Statement, events: f.Events}
	s.advice = "Common causes in any Raft: " + d.UsualCauses
	if f.Property == trace.ClientProgress || f.Property == trace.Linearizability {
		s.advice = "Common causes in any service: " + d.UsualCauses
	}
	return s
}

func faultSection(run *trace.Run) section {
	s := section{title: fmt.Sprintf("Seed %d, %d members", run.Seed, run.Members), introduction: "The faults:"}
	switch n := len(run.Faults); {
	case n == 0:
		s.introduction = "The run has no faults."
	case n < run.PlannedFaults:
		s.introduction = fmt.Sprintf("Of %d faults, these are enough:", run.PlannedFaults)
	}

	for _, f := range run.Faults {
		period := "always"
		if f.To > 0 {
			period = trace.FormatTime(f.From) + " to " + trace.FormatTime(f.To)
		}
		s.lines = append(s.lines, fmt.Sprintf("%-22s  %s", period, f.Text))
	}

	s.lines = slices.Compact(s.lines)

	if run.Unrepeatable {
		s.advice = "This failure did not reproduce, so its faults weren't reduced and the command below might pass. " +
			"The test couldn't tell why, but the seed doesn't control simultaneous timers, select, map order, other " +
			"random sources, global variables left over from earlier runs, or the load on your machine."
	} else if run.ShrinkingStopped {
		s.advice = "Shrinking stopped early, so fewer faults might be enough. To allow more time, add " +
			"-castaway.shrink-for=10m."
	}
	return s
}

func formatNotes(run *trace.Run) (list []string) {
	for _, problem := range run.Unreadable {
		list = append(list, "Unreadable: "+problem+". Convert the message with rafttest.Decode.")
	}
	for _, name := range run.Unexported {
		list = append(list, name+" is unexported (lowercase), so it is never sent.")
	}
	if run.HasEmptyDisks {
		list = append(list, "No member has any saved state. If your Raft can't save yet, use -castaway.part=log.")
	}
	return append(list, trace.FormatPolling(run.Polling)...)
}

// Text describes a run with a finding for the test's output.
func Text(run *trace.Run) string { return formatSections(sections(run)) }

func formatSections(list []section) string {
	var parts []string
	for _, s := range list {
		text := strings.TrimSpace(s.title+". "+s.introduction) + "\n" + formatEvents(s.events)
		for _, line := range s.lines {
			text += "  " + line + "\n"
		}
		parts = append(parts, strings.TrimSpace(text+s.advice)+"\n")
	}
	return strings.Join(parts, "\n")
}

func formatEvents(events []*trace.Event) string {
	var b strings.Builder
	for _, e := range events {
		fmt.Fprintf(&b, "%11s  %v\n", formatWhen(e), e)
		if len(e.Code) > 0 {
			fmt.Fprintf(&b, "%17s%s\n", "", formatCode(e))
		}
	}
	return b.String()
}

func formatWhen(e *trace.Event) string {
	if e.Number == 0 {
		return ""
	}
	return trace.FormatTime(e.At)
}

func formatCode(e *trace.Event) string { return strings.Join(e.Code, " ← ") }
