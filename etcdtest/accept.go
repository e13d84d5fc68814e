package etcdtest

import (
	"cmp"
	"errors"
	"fmt"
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
//   - Without causes, the failure is accepted after any fault. That can hide other bugs that fail in the same way.
//
// A pass lists what was accepted, and Run warns about an acceptance that no run has matched. If the test fails without
// any fault, nothing else can be tested, so that can't be accepted.
//
// Accept has no effect with the flags -castaway.only and -castaway.seed, which repeat a failure, or with
// -castaway.isolate=false. [Explore] and [New] ignore it.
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
		if len(causes) == 0 {
			s.accepted = append(s.accepted, &acceptance{reason: reason, failure: failure, matcher: matcher})
		}
		for _, f := range causes {
			cause := aim.Filter(f)
			if err := cause.Validate(); err != nil {
				return fmt.Errorf("the option Accept: %w", err)
			}
			s.accepted = append(s.accepted, &acceptance{reason: reason, failure: failure, matcher: matcher, cause: &cause})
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
	// aimedRuns and seeds have the runs that were accepted. runner.mu guards them.
	aimedRuns, seeds []*result
}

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

// accept records that x has failed as the acceptances say.
func (r *runner) accept(x *result, list []*acceptance) {
	r.mu.Lock()
	defer r.mu.Unlock()
	x.isAccepted = true
	for _, a := range list {
		if x.task.Plan != nil {
			a.aimedRuns = append(a.aimedRuns, x)
		} else {
			a.seeds = append(a.seeds, x)
		}
	}
}

// tryToAccept reports whether the test accepts the failure of an aimed run. Of two faults, only the second can be the
// cause, because the first has passed by itself.
func (a *aimedSearch) tryToAccept(x *result) bool {
	list := a.runner.acceptancesOf(x, func(cause aim.Filter) bool {
		return len(x.Faults) > 0 && a.Matches(cause, lastShot(x))
	})
	if list != nil {
		a.runner.accept(x, list)
	}
	return list != nil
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
	if slices.ContainsFunc(list, func(a *acceptance) bool { return a.cause == nil }) {
		x.Verdict, x.Reason = seedtest.Untested, acceptedSeedReason
		return x
	}

	rest := seedtest.Selection{}
	for _, f := range x.Faults {
		if !slices.ContainsFunc(list, func(a *acceptance) bool { return string(a.cause.Kind) == f.Kind }) {
			rest = append(rest, f.ID)
		}
	}
	again := r.runSeed(t, rest)
	// Without some faults, others may not find their target.
	again.Missed = slices.DeleteFunc(again.Missed, func(m seedtest.MissedFault) bool { return rest.Includes(m.Fault) })
	return again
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
		runs := slices.Concat(a.aimedRuns, a.seeds)
		if len(runs) == 0 {
			continue
		}

		text := fmt.Sprintf("etcdtest: accepted %v, in %s and %s: %s", a,
			english.Count(len(a.aimedRuns), "aimed run"), english.Count(len(a.seeds), "seed"), a.reason)
		if a.cause == nil && len(a.aimedRuns) > 0 {
			text += "\nThe aimed faults: " + strings.Join(lastKinds(a.aimedRuns), ", ")
		}
		first := runs[0]
		if len(a.aimedRuns) == 0 { // seeds end in no fixed order
			first = slices.MinFunc(a.seeds, func(x, y *result) int { return cmp.Compare(x.Seed, y.Seed) })
		}
		gotest.Announce(r.t, text+"\nTo repeat it: "+r.commandFor(seedtest.Unshrunk(first)))
	}
}

// lastKinds returns the distinct kinds of the last faults of some runs, in order.
func lastKinds(runs []*result) (kinds []string) {
	for _, x := range runs {
		if len(x.Faults) > 0 {
			kinds = append(kinds, x.Faults[len(x.Faults)-1].Kind)
		}
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// warnOfStaleAcceptances warns of each acceptance that no run of a test that passes has matched. A shard can't tell.
func (r *runner) warnOfStaleAcceptances() {
	r.t.Helper()
	if gotest.ReadPlan(r.t, r.settings.seeds).Shards > 1 {
		return
	}
	for _, a := range r.settings.accepted {
		if len(a.aimedRuns)+len(a.seeds) == 0 {
			gotest.Announce(r.t, fmt.Sprintf("etcdtest: warning: no run failed with %v. "+
				"If that is fixed, remove it from Accept: %s", a, a.reason))
		}
	}
}

// acceptanceCode returns the option that accepts the failure x, or "" if that is impossible. The other runs of its group
// have failed alike, so their faults are listed as comments.
func (r *runner) acceptanceCode(x *result, group []*result) (code string) {
	isFaultFree := x.task.Plan != nil && len(x.task.Plan.Shots) == 0
	if x.Verdict != seedtest.Failed || isFaultFree || len(x.Faults) == 0 {
		return ""
	}

	causes := []aim.Filter{r.causeOf(x)}
	for _, other := range group {
		if other.task.Plan != nil && len(other.Faults) > 0 && !slices.Contains(causes, r.causeOf(other)) {
			causes = append(causes, r.causeOf(other))
		}
	}
	arguments := "    " + causes[0].Code() + ",\n"
	if others := summarizeCauses(causes[1:]); len(others) > 0 {
		arguments += "    // These lead to the same failure. Add those that are the same finding.\n"
		for _, cause := range others {
			arguments += "    // " + cause.Code() + ",\n"
		}
	}

	var patterns []string
	for _, failure := range x.failures()[:min(len(x.failures()), maxReports)] {
		if pattern := patternOf(failure); !slices.Contains(patterns, pattern) {
			patterns = append(patterns, pattern)
			code += fmt.Sprintf("etcdtest.Accept(reason, %q,\n%s)\n", pattern, arguments)
		}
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
	`(\S+ ` + afterTheFaults + `(, except for .*?\))?: |(?s:Error Trace:.*?Error:\s*))?`)

// patternOf returns a part of a failure that other runs with the same failure are likely to have too.
func patternOf(failure string) string {
	const maxWords = 16
	line, _, _ := strings.Cut(preamble.ReplaceAllString(failure, ""), "\n")
	words := strings.Fields(number.ReplaceAllString(line, "*"))
	pattern := strings.Join(words[:min(len(words), maxWords)], " ")
	if strings.Trim(pattern, "* ") == "" { // the message has only its place
		pattern, _, _ = strings.Cut(failure, "\n")
	}
	return pattern
}
