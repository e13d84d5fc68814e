package etcdtest

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/aim"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
)

// Accept lets [Run] pass in spite of one known finding. Copy it from the report, and give the reason, such as the
// number of a bug report. The search goes on, and the faults stay on everywhere else.
//
// failure is a part of the message of t.Error or t.Fatal, or of a panic, in which * stands for any text. A run is
// accepted only if each of its failures is, and if one of the causes has led to it:
//   - In an aimed run, a cause must describe the last fault. If its At is "", it stands for all sites.
//   - The faults of a seed have no sites. So the seed must pass when it is repeated without the kinds of the causes.
//   - Without causes, the failure is accepted whatever has led to it. That can hide other bugs with the same message.
//
// A pass lists what was accepted, and Run warns about an acceptance that no run has matched. If the first run fails,
// which has no faults, nothing else can be tested, so that can't be accepted.
//
// Accept has no effect with the flags -castaway.only and -castaway.seed, which repeat a failure, or if all runs share
// one process, as with -castaway.isolate=false. [Explore] and [New] ignore it.
func Accept(reason, failure string, causes ...Fault) Option {
	return func(s *settings) error {
		if strings.TrimSpace(reason) == "" || strings.Trim(failure, "* ") == "" {
			return errors.New("the option Accept: expected a reason, and a part of the failure's message")
		}

		pattern := strings.ReplaceAll(regexp.QuoteMeta(singleLine(failure)), `\*`, ".*")
		matcher, err := regexp.Compile(pattern)
		if err != nil {
			return fmt.Errorf("the option Accept: %w", err)
		}
		add := func(cause *aim.Filter) {
			s.accepted = append(s.accepted, &acceptance{
				reason: reason, failure: failure, matcher: matcher, cause: cause,
				seeds: map[uint64]bool{}, lines: map[string]bool{},
			})
		}

		if len(causes) == 0 {
			add(nil)
		}
		for _, f := range causes {
			cause := aim.Filter(f)
			if err := cause.Validate(); err != nil {
				return fmt.Errorf("the option Accept: %w", err)
			}
			add(&cause)
		}
		return nil
	}
}

// acceptance is a call of Accept with one of its causes.
type acceptance struct {
	reason, failure string
	matcher         *regexp.Regexp
	// cause is nil for any fault.
	cause *aim.Filter

	// The rest describes the runs that were accepted. aimedKinds has the kind of each aimed run's last fault, and
	// aimedCommand repeats the first of those runs. runner.mu guards seeds.
	aimedKinds   []string
	aimedCommand string
	seeds        map[uint64]bool
	// lines has the places of the failures that have matched. runner.mu guards it too.
	lines map[string]bool
}

func (a *acceptance) hasMatched() bool { return len(a.aimedKinds)+len(a.seeds) > 0 }

func (a *acceptance) matches(failure string) bool { return a.matcher.MatchString(singleLine(failure)) }

func singleLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// mayAccept reports whether the test accepts a failure after some fault.
func (r *runner) mayAccept(failure string) bool {
	return slices.ContainsFunc(r.settings.accepted, func(a *acceptance) bool { return a.matches(failure) })
}

// acceptancesOf returns the acceptances that match a failure of x, and whose cause x has had. It returns nil unless
// each failure of x has one.
func (r *runner) acceptancesOf(x *result, hasHad func(aim.Filter) bool) (list []*acceptance) {
	if x.Verdict != seedtest.Failed {
		return nil
	}

	for _, failure := range x.failures() {
		isAccepted := false
		for _, a := range r.settings.accepted {
			if !a.matches(failure) || (a.cause != nil && !hasHad(*a.cause)) {
				continue
			}
			isAccepted = true
			if !slices.Contains(list, a) {
				list = append(list, a)
			}
		}
		if !isAccepted {
			return nil
		}
	}
	return list
}

// accept removes x from the runs that fail the test, given its acceptances.
func (r *runner) accept(x *result, list []*acceptance) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failedRuns = slices.DeleteFunc(r.failedRuns, func(other *result) bool { return other == x })

	for _, a := range list {
		if x.task.Plan == nil {
			a.seeds[x.Seed] = true
		}
		for _, failure := range x.failures() {
			if line := goLine.FindString(failure); line != "" && a.matches(failure) {
				a.lines[line] = true
			}
		}
	}
}

// tryToAccept reports whether the test accepts the failure of an aimed run. Of two faults, only the second can be the
// cause, because the first has passed by itself.
func (a *aimedSearch) tryToAccept(x *result) bool {
	list := a.runner.acceptancesOf(x, func(cause aim.Filter) bool {
		return len(x.Faults) > 0 && a.Matches(cause, lastShot(x))
	})
	if list == nil {
		return false
	}

	a.runner.accept(x, list)
	kind := "a longer WaitForFaults"
	if len(x.Faults) > 0 {
		kind = string(lastShot(x).Kind)
	}
	for _, known := range list {
		known.aimedKinds = append(known.aimedKinds, kind)
		if known.aimedCommand == "" && len(x.Faults) > 0 {
			known.aimedCommand = a.commandFor(x)
		}
	}
	return true
}

// lastShot returns the last fault that an aimed run has had. There must be one.
func lastShot(x *result) aim.Shot {
	id := x.Faults[len(x.Faults)-1].ID
	shots := x.task.Plan.Shots
	return shots[slices.IndexFunc(shots, func(s aim.Shot) bool { return s.ID == id })]
}

const acceptedSeedReason = "the test fails in a way that it accepts"

// runSeed is like spawn. But if the seed has an accepted failure, runSeed returns the result without the faults of the
// accepted kinds. If that is a failure too, those faults were not the cause.
func (r *runner) runSeed(t task, only seedtest.Selection) *result {
	x := r.spawn(t, only)
	list := r.acceptancesOf(x, func(cause aim.Filter) bool { return x.hasFault(cause.Kind) })
	if list == nil {
		return x
	}

	r.accept(x, list)
	if needsNoCause := r.acceptancesOf(x, func(aim.Filter) bool { return false }) != nil; needsNoCause {
		return asAccepted(x)
	}

	rest := seedtest.Selection{}
	for _, f := range x.Faults {
		isCause := func(a *acceptance) bool { return a.cause != nil && string(a.cause.Kind) == f.Kind }
		if !slices.ContainsFunc(list, isCause) {
			rest = append(rest, f.ID)
		}
	}
	again := r.runSeed(t, rest)
	if again.Verdict == seedtest.Passed && len(again.Faults) == 0 {
		return asAccepted(again)
	}

	// Without some faults, others may not find their target.
	again.Missed = slices.DeleteFunc(again.Missed, func(m seedtest.MissedFault) bool { return rest.Includes(m.Fault) })
	return again
}

// asAccepted returns the result of a seed that has tested nothing but an accepted failure.
func asAccepted(x *result) *result {
	accepted := newResult(x.task)
	accepted.ending = completed
	accepted.isAccepted = true
	accepted.Raise(seedtest.Untested, acceptedSeedReason)
	return accepted
}

func (x *result) hasFault(kind faults.Kind) bool {
	return slices.ContainsFunc(x.Faults, func(f seedtest.Fault) bool { return f.Kind == string(kind) })
}

// String describes a in the terms of a report.
func (a *acceptance) String() string {
	if a.cause == nil {
		return fmt.Sprintf("%q after any fault", a.failure)
	}
	return fmt.Sprintf("%q after %v", a.failure, aim.Filters{*a.cause})
}

// logAcceptances lists what the test has accepted.
func (r *runner) logAcceptances() {
	r.t.Helper()
	for _, a := range r.settings.accepted {
		if !a.hasMatched() {
			continue
		}

		text := fmt.Sprintf("etcdtest: accepted %v, in %s and %s: %s", a,
			english.Count(len(a.aimedKinds), "aimed run"), english.Count(len(a.seeds), "seed"), a.reason)
		if a.cause == nil && len(a.aimedKinds) > 0 {
			kinds := slices.Compact(slices.Sorted(slices.Values(a.aimedKinds)))
			text += "\nThe aimed faults: " + strings.Join(kinds, ", ")
		}
		if a.aimedCommand != "" {
			text += "\nTo repeat it: " + a.aimedCommand
		} else if len(a.seeds) > 0 {
			first := slices.Min(slices.Collect(maps.Keys(a.seeds)))
			text += "\nTo repeat it: " + r.repeatCommand(gotest.SeedFlag(first))
		}
		gotest.Announce(r.t, text)

		if len(a.lines) > 1 {
			gotest.Announce(r.t, fmt.Sprintf("etcdtest: warning: %v matches failures at several lines: %s. "+
				"If those are different bugs, accept a longer part of the message.",
				a, strings.Join(slices.Sorted(maps.Keys(a.lines)), ", ")))
		}
	}
}

// warnOfStaleAcceptances warns of each acceptance that no run of a test that passes has matched. A shard can't tell.
func (r *runner) warnOfStaleAcceptances() {
	r.t.Helper()
	if gotest.ReadPlan(r.t, r.settings.seeds).Shards > 1 {
		return
	}
	for _, a := range r.settings.accepted {
		if !a.hasMatched() {
			gotest.Announce(r.t, fmt.Sprintf("etcdtest: warning: no run failed with %v. "+
				"If that is fixed, remove it from Accept: %s", a, a.reason))
		}
	}
}

// acceptanceCode returns the options that accept the failure x, or "" if a test should not do that.
func (r *runner) acceptanceCode(x *result, group []*result) (code string) {
	// An aimed run can fail before its first fault, because WaitForFaults takes longer than usual.
	hasPlannedFaults := x.task.Plan != nil && len(x.task.Plan.Shots) > 0
	if x.Verdict != seedtest.Failed || (len(x.Faults) == 0 && !hasPlannedFaults) {
		return ""
	}

	var patterns []string
	for _, failure := range x.failures() {
		if pattern := patternOf(failure); !slices.Contains(patterns, pattern) && len(patterns) < maxShownMessages {
			patterns = append(patterns, pattern)
			code += fmt.Sprintf("etcdtest.Accept(reason, %q%s)\n", pattern, r.causesCode(x, group))
		}
	}
	return code
}

// causesCode returns the last arguments of Accept for x. The other runs of its group have failed alike, so their faults
// are listed as comments.
func (r *runner) causesCode(x *result, group []*result) string {
	if len(x.Faults) == 0 {
		return ""
	}

	causes := []aim.Filter{r.causeOf(x)}
	for _, other := range group {
		if other.task.Plan != nil && len(other.Faults) > 0 && !slices.Contains(causes, r.causeOf(other)) {
			causes = append(causes, r.causeOf(other))
		}
	}

	code := ",\n    " + causes[0].Code() + ",\n"
	if len(causes) > 1 {
		code += "    // These lead to the same failure. Add those that are the same finding.\n"
	}
	for _, cause := range summarizeCauses(causes[1:]) {
		code += "    // " + cause.Code() + ",\n"
	}
	return code
}

// causeOf returns the last fault of a run, as an argument of Accept.
func (r *runner) causeOf(x *result) aim.Filter {
	if x.task.Plan != nil {
		return r.aimed.FilterOf(lastShot(x))
	}
	return aim.Filter{Kind: faults.Kind(x.Faults[len(x.Faults)-1].Kind)}
}

// summarizeCauses replaces the causes of a kind that has more than two by that kind alone.
func summarizeCauses(causes []aim.Filter) (summary []aim.Filter) {
	const maxSites = 2
	sites := map[faults.Kind]int{}
	for _, cause := range causes {
		sites[cause.Kind]++
	}

	for _, cause := range causes {
		if sites[cause.Kind] > maxSites {
			cause = aim.Filter{Kind: cause.Kind}
		}
		if !slices.Contains(summary, cause) {
			summary = append(summary, cause)
		}
	}
	return summary
}

// preamble matches the start of a message that is the same for all failures of an assertion: its place, the beginning
// of the message of Eventually, and the stack trace of testify.
var preamble = regexp.MustCompile(`^(` + silentFailure + `.*\n)?\S+\.go:\d+:\s*` +
	`(\S+ ` + afterTheFaults + `(, except for .*?\))?: |(?s:` + testifyTrace + `.*?Error:\s*))?`)

const testifyTrace = "Error Trace:"

var (
	// needsNextLine matches a first line that many different failures have, such as "Not equal:" or that of a hang.
	needsNextLine = regexp.MustCompile(`^panic: |(:| at)$`)
	plainWord     = regexp.MustCompile(`\pL+`)
	// ownText matches the text that the caller of a testify assertion has added.
	ownText = regexp.MustCompile(`(?m)^\s*Messages:\s*(.*)`)
)

// patternOf returns a part of a failure that other runs with the same failure are likely to have too. If other
// assertions may well have that part too, it includes the line, although the test must then follow each edit.
func patternOf(failure string) string {
	const minWords, maxWords = 3, 24
	text, rest, _ := strings.Cut(preamble.ReplaceAllString(failure, ""), "\n")
	isGeneric := strings.Contains(failure, testifyTrace)
	if match := ownText.FindStringSubmatch(rest); match != nil {
		text = match[1]
		isGeneric = false
	} else if needsNextLine.MatchString(strings.TrimSpace(text)) {
		next, _, _ := strings.Cut(rest, "\n")
		text += " " + next
	}

	words := strings.Fields(number.ReplaceAllString(text, "*"))
	pattern := strings.Join(words[:min(len(words), maxWords)], " ")
	if isGeneric || len(plainWord.FindAllString(pattern, minWords)) < minWords {
		if place := goLine.FindString(failure); place != "" {
			return place + ":*" + strings.TrimLeft(pattern, "*")
		}
	}
	return pattern
}
