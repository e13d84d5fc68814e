package fuzz

import (
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/play"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/campaign"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// printChecks prints what the runs of a campaign have shown, and what they have not.
func printChecks(out *terminal.Printer, t *campaign.Total) {
	inRuns := func(n int, result linearize.PropertyResult, text string) {
		if n > 0 {
			out.Check(result, "in "+english.Count(n, "run")+", "+text)
		}
	}

	out.Break()
	inRuns(countDecided(t)-countFailed(t), linearize.Holds,
		check.SafetyProperties+", linearizability, and the other client guarantees")
	if n := t.CrossChecks.Agreed; n > 0 {
		out.Check(linearize.Holds, fmt.Sprintf("in a sample of %s, porcupine agrees with Castaway's checker",
			english.Count(n, "run")))
	}

	settled, unchecked := t.Counts.Liveness()
	inRuns(settled, linearize.Holds, "liveness")
	inRuns(unchecked, linearize.NotChecked, "liveness was not checked, for example because the faults left no quorum")
	inRuns(t.Undecided, linearize.NotChecked, "linearizability is undecided")
	inRuns(t.Counts.Excused(), linearize.NotChecked,
		"checking ended with a violation after a fault that no cluster survives")
	for _, reason := range t.Incomplete {
		out.Check(linearize.NotChecked, reason)
	}

	for _, property := range t.Properties() {
		text := fmt.Sprintf("in %s, %s is violated", english.Count(t.Violations[property], "run"), property)
		if isUnexpected(t, property) {
			out.Check(linearize.Violated, text)
		} else {
			out.Check(linearize.Holds, text+", with the injected bug")
		}
	}
}

// countFailed returns the number of runs that have violated a property.
func countFailed(t *campaign.Total) (failed int) {
	for _, n := range t.Violations {
		failed += n
	}
	return failed
}

// countDecided returns the number of runs that have a verdict: those that are neither undecided nor excused. A run is
// excused if its violation follows a fault that no cluster survives.
func countDecided(t *campaign.Total) int { return t.Runs - t.Undecided - t.Counts.Excused() }

// isUnexpected reports whether a campaign has a violation of the property that no injected bug explains.
func isUnexpected(t *campaign.Total, property string) bool {
	isCastawayBug := (&fuzz.Outcome{Property: property}).IsCastawayBug()
	return slices.ContainsFunc(t.Shards, func(s *campaign.State) bool {
		return s.Violations[property] > 0 && (s.Bug == "" || isCastawayBug)
	})
}

// formatExtent says how much a campaign has covered, such as "93 runs, with 6m2s of simulated time".
func formatExtent(t *campaign.Total) string {
	simulated := time.Duration(t.Simulated) * time.Second
	if simulated == 0 {
		return english.Count(t.Runs, "run")
	}
	return fmt.Sprintf("%s, with %v of simulated time", english.Count(t.Runs, "run"), simulated)
}

// formatFindings names the properties that a campaign has violated unexpectedly, or says that there are none.
func formatFindings(t *campaign.Total) string {
	violated := slices.DeleteFunc(t.Properties(), func(property string) bool { return !isUnexpected(t, property) })
	switch {
	case len(violated) > 0:
		verb := english.Plural(len(violated), "is", "are")
		return fmt.Sprintf("%s %s violated, in a search of %s", english.List(violated), verb, formatExtent(t))
	case len(t.Violations) > 0:
		return "only the injected bug violates a property, in " + formatExtent(t)
	case countDecided(t) < t.Runs:
		return fmt.Sprintf("no violation in %d of %s; the other runs had no verdict", countDecided(t), formatExtent(t))
	}
	return "no violation in " + formatExtent(t)
}

// printDetails prints the statistics that are of interest only to those who work on the fuzzer.
func (s *search) printDetails(t *campaign.Total) {
	seconds := time.Since(s.started).Seconds()
	c := t.CrossChecks
	s.out.Break()
	s.out.Textf("This process finished %s in %.1f s, or %.0f per second.",
		english.Count(s.runs, "run"), seconds, float64(s.runs)/seconds)
	s.out.Textf("The campaign has %s and has covered %s.",
		english.Count(t.Campaigns, "shard"), english.Count(t.Features, "feature"))
	s.out.Textf("Porcupine: %d agreed, %d disagreed, %d out of budget, %d not compared.",
		c.Agreed, c.Disagreed, c.OutOfBudget, c.NotCompared)
}

// conclude prints the result of the search, and returns the error for its exit status. report is the path of the HTML
// report, or "". If a signal has stopped the search before its limit, interruption is the status for that signal.
func (s *search) conclude(t *campaign.Total, report string, interruption error) error {
	var status error
	text := formatFindings(t)
	hasViolation := s.castawayBug || t.HasRealViolation()
	switch bug := s.flags.bug; {
	case hasViolation:
		status = cli.ErrCheckFailed
	case bug != "" && s.found == 0:
		status = cli.ErrCheckFailed
		text = fmt.Sprintf("the injected bug %s was not found in %s: search longer with --for or --seeds, "+
			"or try another --profile", bug, formatExtent(t))
	case bug != "" && len(s.reported) > 0:
		first := s.reported[0]
		text = fmt.Sprintf("found the injected bug %s in run %d: it violates %s", bug, first.Run, first.Property)
	case bug != "": // no finding is new: an earlier process of this campaign has already reported those that are kept
		text = fmt.Sprintf("found the injected bug %s again", bug)
	case t.Runs == 0:
		status = cli.ErrUndecided
		text = "no run finished, so nothing was checked"
	case countDecided(t) == 0:
		status = cli.ErrUndecided
		text = "no run had a verdict: search longer with --for or --seeds"
	}
	if t.Runs > s.runs { // the total includes the runs of other processes
		text += fmt.Sprintf(" (%d of the runs are new)", s.runs)
	}
	if interruption != nil {
		text = "interrupted; so far, " + text
		if !hasViolation { // more runs couldn't undo a violation
			status = interruption
		}
	}

	var next []terminal.Step
	if len(s.reported) > 0 {
		next = s.reported[0].steps()
	}
	if report != "" {
		next = append(next, reportStep(report))
	}
	return s.out.Conclude(status, text, next...)
}

func reportStep(path string) terminal.Step {
	return terminal.Step{Purpose: "HTML report", Command: path}
}

// steps returns the commands that show a finding. If it has no file, they first save it.
func (f *reportedFinding) steps() (steps []terminal.Step) {
	file := f.File
	if file == "" {
		file = f.Property + ".scenario"
		steps = append(steps, f.saveStep(file))
	}

	switch f.Property {
	case fuzz.NoPanic:
		return append(steps, terminal.Castaway("To see the stack trace", "run", "-v", file))
	case fuzz.CheckersAgree:
		return append(steps, terminal.Castaway("To see the results of both checkers", "run", file))
	case fuzz.ClonesAreIndependent:
		return append(steps, terminal.Castaway("To reproduce", "run", "--clones", file))
	}
	steps = append(steps, terminal.Castaway("To reproduce", "run", file))
	return append(steps, play.Steps("To watch it", []string{file})...)
}

// saveStep returns the step that saves a finding which was only printed. Its command contains the scenario as a link,
// so that a search of hours need not be repeated.
func (f *reportedFinding) saveStep(file string) terminal.Step {
	const maxLinkLength = 600 // a longer command is harder to copy than the scenario
	if f.link == "" || len(f.link) > maxLinkLength {
		return terminal.Step{Purpose: "To save it, copy its scenario to", Command: file}
	}
	command := fmt.Sprintf("castaway open --text %s > %s", syntax.ShellQuote(f.link), syntax.ShellQuote(file))
	return terminal.Step{Purpose: "To save it", Command: command}
}

// linkOf returns the part of a link that holds the scenario of c, or "" if there can be none.
func linkOf(c *fuzz.Case) string {
	s, err := scenario.Parse(c.String())
	if err != nil {
		return ""
	}
	return (&link.Link{Scenario: s}).String()
}
