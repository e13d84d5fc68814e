package etcdtest

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/etcdtest/internal/aim"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
)

// Accept lets [Run] pass despite a bug that you can't fix right away. Paste it from the end of a failure report and
// fill in a reason, such as an issue number.
//
// The test then tolerates failures that contain message, in which * matches any text. It does so in every random run,
// and in aimed runs whose last fault matches one of the causes. If you list no causes, any fault matches. Every other
// failure still fails the test, but a new bug with the same message will only be reported if another kind of aimed
// fault finds it. See [Accepted findings] for the exact rules.
//
// [Explore] and [New] ignore this option.
//
// [Accepted findings]: https://github.com/castaway-kv/castaway/blob/main/docs/reference/etcdtest.md#accepted-findings
func Accept(reason, message string, causes ...Fault) Option {
	return func(s *settings) error {
		if strings.TrimSpace(reason) == "" || strings.Trim(singleLine(message), "* ") == "" {
			return errors.New("the Accept option needs a reason and part of the failure message")
		}

		a := acceptance{reason: reason, pattern: pattern(singleLine(message))}
		for _, f := range causes {
			if err := aim.Filter(f).Validate(); err != nil {
				return fmt.Errorf("invalid Accept option: %w", err)
			}
			a.causes = append(a.causes, aim.Filter(f))
		}
		s.accepted = append(s.accepted, a)
		return nil
	}
}

// acceptance is a call of Accept.
type acceptance struct {
	reason  string
	pattern pattern
	causes  []aim.Filter
}

// pattern is a part of a message, with * for any text and a single space for any white space.
type pattern string

func (p pattern) matches(message string) bool {
	rest := singleLine(message)
	for part := range strings.SplitSeq(string(p), "*") {
		var found bool
		if _, rest, found = strings.Cut(rest, part); !found {
			return false
		}
	}
	return true
}

func singleLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// excuse is what an acceptance means for one run. The parent works it out beforehand, so that the child can judge its
// failures in the same way and continue after those that are accepted.
type excuse struct {
	Pattern pattern
	// FaultID, unless it is "", must be the last fault before the failure.
	FaultID string
}

func (e excuse) covers(f failure) bool {
	return f.Kind != castawayBug && (e.FaultID == "" || e.FaultID == f.FaultID) && e.Pattern.matches(f.Text)
}

func (t *task) excuses(f failure) bool {
	return slices.ContainsFunc(t.Excuses, func(e excuse) bool { return e.covers(f) })
}

// seedTask returns the task for a random run.
func (r *runner) seedTask(seed uint64) task {
	t := task{Seed: seed, showsAccepted: r.settings.showsAccepted}
	for _, a := range r.settings.accepted {
		t.Excuses = append(t.Excuses, excuse{Pattern: a.pattern})
	}
	return t
}

// taskFor returns the task for an aimed run.
func (a *aimedSearch) taskFor(plan *aim.Plan) task {
	// To reproduce a failure that needs two faults, the search must get past the accepted failure of the first.
	t := task{Plan: plan, showsAccepted: a.runner.settings.showsAccepted && len(plan.Shots) >= len(a.config.Only)}
	for _, known := range a.runner.settings.accepted {
		if len(known.causes) == 0 {
			t.Excuses = append(t.Excuses, excuse{Pattern: known.pattern})
		}
		for _, shot := range plan.Shots {
			blamed := a.blame(plan, shot.ID, known.pattern)
			isCause := func(cause aim.Filter) bool { return a.Matches(cause, shot) || a.Matches(cause, blamed) }
			if slices.ContainsFunc(known.causes, isCause) {
				t.Excuses = append(t.Excuses, excuse{known.pattern, shot.ID})
			}
		}
	}
	return t
}

// blame returns the shot that is responsible for a message that follows the fault with the given ID. That's the fault
// itself, unless the plan's first fault has produced the message in a run of its own.
func (a *aimedSearch) blame(plan *aim.Plan, faultID string, message pattern) aim.Shot {
	first, last := plan.Shots[0], plan.Shots[len(plan.Shots)-1]
	hasMessage := func(f failure) bool { return message.matches(f.Text) }
	if faultID == first.ID || slices.ContainsFunc(a.failuresAfter[first], hasMessage) {
		return first
	}
	return last
}

// logAcceptances says how often each Accept option applied, and warns about those that seem outdated or too broad.
func (r *runner) logAcceptances() {
	r.t.Helper()
	var runs []*result
	if r.aimed != nil {
		runs = r.aimed.accepted
	}
	if r.suite != nil {
		runs = slices.Concat(runs, r.suite.Results())
	}

	for _, known := range r.settings.accepted {
		use := r.useOf(known, runs)
		if use.first != nil {
			gotest.Announce(r.t, use.format(known)+"To reproduce: "+r.commandFor(seedtest.Unshrunk(use.first)))
		}
		for _, warning := range r.warningsAbout(known, use) {
			gotest.Announce(r.t, "etcdtest: warning: "+warning)
		}
	}
}

// acceptanceUse describes the accepted failures that match the pattern of an acceptance.
type acceptanceUse struct {
	first               *result
	numAimed, numRandom int
	// lines has the distinct places of the failures, and shots the aimed faults that caused them.
	lines []string
	shots []aim.Shot
}

func (use acceptanceUse) format(known acceptance) string {
	text := fmt.Sprintf("etcdtest: accepted %q in %s and %s: %s\n", known.pattern,
		english.Count(use.numAimed, "aimed run"), english.Count(use.numRandom, "random run"), known.reason)
	if use.numAimed == 0 {
		text += "If you've fixed that bug, then a different bug is causing this message, so remove the option.\n"
	}
	return text
}

func (r *runner) useOf(known acceptance, runs []*result) (use acceptanceUse) {
	for _, x := range runs {
		isOther := func(f failure) bool { return !known.pattern.matches(f.Text) }
		failures := slices.DeleteFunc(slices.Clone(x.accepted), isOther)
		if len(failures) == 0 {
			continue
		}

		if use.first == nil || len(use.first.Faults) == 0 {
			use.first = x
		}
		if x.task.Plan == nil {
			use.numRandom++
		} else {
			use.numAimed++
		}
		for _, f := range failures {
			if line := goLine.FindString(f.Text); line != "" && !slices.Contains(use.lines, line) {
				use.lines = append(use.lines, line)
			}
			if x.task.Plan != nil && f.FaultID != "" {
				use.shots = append(use.shots, r.aimed.blame(x.task.Plan, f.FaultID, known.pattern))
			}
		}
	}
	return use
}

func (r *runner) warningsAbout(known acceptance, use acceptanceUse) (warnings []string) {
	if len(use.lines) > 1 {
		warnings = append(warnings, fmt.Sprintf("%q matches failures at several lines: %s. If those are different "+
			"bugs, accept a longer part of the message.", known.pattern, strings.Join(use.lines, ", ")))
	}

	hasAllRuns := gotest.ReadPlan(r.t, r.settings.seeds).Shards <= 1 && !r.settings.showsAccepted
	if hasAllRuns && use.first == nil {
		return append(warnings, fmt.Sprintf("no run failed with %q. If that bug is fixed, remove its Accept option: %s",
			known.pattern, known.reason))
	}

	// If only random runs fail, the causes should stay anyway, since a list without any would match every aimed fault.
	hasAllAimedRuns := hasAllRuns && use.numAimed > 0 && r.aimed.IsComplete() && r.settings.only == nil
	for _, cause := range known.causes {
		isMatch := func(s aim.Shot) bool { return r.aimed.Matches(cause, s) }
		if hasAllAimedRuns && !slices.ContainsFunc(use.shots, isMatch) {
			warnings = append(warnings, fmt.Sprintf("no aimed run failed with %q after %v. "+
				"Remove that cause from Accept.", known.pattern, aim.Filters{cause}))
		}
	}
	return warnings
}
