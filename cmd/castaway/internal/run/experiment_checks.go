package run

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/play"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/fuzz/experiment"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/check"
)

func hasFailed(r experiment.Run) bool { return r.Failure != "" }

// hasHeld reports whether r has passed, or lacks only a fault that another run can supply.
func hasHeld(r experiment.Run) bool {
	return !hasFailed(r) && !slices.ContainsFunc(r.Gaps, func(g check.Gap) bool {
		return g.Need != check.Optional && g.Kind != check.OfAction
	})
}

// runGroup holds the runs of one variant that have something in common, such as the reason why they failed.
type runGroup struct {
	variant *series
	reason  string
	seeds   []uint64
}

// groupRuns groups the runs by their variant and their reason, and skips those whose reason is "".
func (r *results) groupRuns(reasonOf func(experiment.Run) string) (groups []runGroup) {
	for _, v := range r.all {
		for _, run := range v.runs {
			reason := terminal.ShortenValues(reasonOf(run))
			if reason == "" {
				continue
			}

			i := slices.IndexFunc(groups, func(g runGroup) bool { return g.variant == v && g.reason == reason })
			if i >= 0 {
				groups[i].seeds = append(groups[i].seeds, run.Seed)
			} else {
				groups = append(groups, runGroup{v, reason, []uint64{run.Seed}})
			}
		}
	}
	return groups
}

func (r *results) failures() []runGroup {
	return r.groupRuns(func(run experiment.Run) string { return run.Failure })
}

// String returns the reason and the seeds of the group, such as "variant slow, seeds 3 and 7: Liveness is violated".
func (g runGroup) String() string {
	return experiment.Label(g.variant.Name, check.FormatSeeds(g.seeds)+": "+g.reason)
}

// printChecks prints what the runs that passed have shown, what they did not test, and which runs failed.
func (r *results) printChecks(out *terminal.Printer) {
	out.Break()
	r.printOrdinaryPasses(out)
	if slices.ContainsFunc(r.all, func(v *series) bool { return v.Scenario.Config().Benign }) {
		out.Check(linearize.NotChecked, `with the statement "benign", every seed gives the same run`)
	}

	var checks check.List
	for _, g := range r.groupRuns(func(run experiment.Run) string { return run.Expected }) {
		checks = append(checks, check.Check{Result: linearize.Holds, Text: g.String()})
	}
	for _, v := range r.all {
		for _, line := range experiment.FindGaps(v.Name, v.runs).Lines {
			checks = append(checks, check.Check{Result: linearize.NotChecked, Text: terminal.ShortenValues(line)})
		}
	}
	for _, g := range r.failures() {
		checks = append(checks, check.Check{Result: linearize.Violated, Text: g.String()})
	}

	if !r.showsAll {
		checks = abridgeChecks(checks)
	}
	for _, c := range checks {
		out.Check(c.Result, c.Text)
	}
}

// printOrdinaryPasses prints the checks of the runs that have neither failed nor met an expected violation.
func (r *results) printOrdinaryPasses(out *terminal.Printer) {
	var coverage linearize.Coverage
	passed := 0
	settled := 0 // the runs that have also passed the check of liveness
	for _, v := range r.all {
		for _, run := range v.runs {
			if !hasHeld(run) || run.Expected != "" {
				continue
			}
			coverage.Add(run.Coverage)
			passed++
			if run.HasSettled {
				settled++
			}
		}
	}
	if passed == 0 {
		return
	}

	scope := "in " + english.Count(passed, "run") + ", "
	if r.count(func(run experiment.Run) bool { return !hasHeld(run) }) > 0 {
		scope = fmt.Sprintf("in the %s that passed, ", english.Count(passed, "run"))
	}
	safety := scope + check.SafetyProperties + " and all expectations"
	if settled > 0 {
		safety += fmt.Sprintf(", and liveness in %d of them", settled)
	}
	out.Check(linearize.Holds, safety)
	result, text := coverage.Summarize("")
	out.Check(result, scope+text)
}

// conclude prints the result of the experiment. interruption is the error of the signal that has ended it, or nil.
func (r *results) conclude(out *terminal.Printer, interruption error) error {
	name := cli.DisplayName(r.name)
	total := english.Count(len(r.all)*len(r.all[0].runs), "run")
	if interruption != nil {
		total += " that finished before the interrupt"
	}

	if failures := r.failures(); len(failures) > 0 {
		first := failures[0]
		args := r.selectRun(first.variant, first.seeds[0])
		text := fmt.Sprintf("%s: %s in %d of %s", name, first.reason, len(first.seeds), total)
		if more := r.count(hasFailed) - len(first.seeds); more > 0 {
			text += fmt.Sprintf(", and %d more failed", more)
		}

		repeat := terminal.OnInput("To reproduce one", "run", args...)
		next := append([]terminal.Step{repeat}, play.Steps("To watch it", args)...)
		return out.Conclude(cli.ErrCheckFailed, text, next...)
	}
	if interruption != nil {
		return out.Conclude(interruption, fmt.Sprintf("%s: no failure in the %s", name, total))
	}

	for _, v := range r.all {
		if gaps := experiment.FindGaps(v.Name, v.runs); gaps.NoVerdict != "" {
			repeat := terminal.OnInput("To reproduce one", "run", r.selectRun(v, gaps.Seed)...)
			return out.Conclude(cli.ErrUndecided, name+": "+terminal.ShortenValues(gaps.NoVerdict), repeat)
		}
	}
	return out.Conclude(nil, fmt.Sprintf("%s, %s (%s)", name, total, r.formatSeeds()), r.worstRunSteps()...)
}

// formatSeeds says which runs there were, such as "2 variants, seeds 1 to 20".
func (r *results) formatSeeds() string {
	variants := ""
	if len(r.all) > 1 {
		variants = english.Count(len(r.all), "variant") + ", "
	}

	runs := r.all[0].runs
	first := runs[0].Seed
	last := runs[len(runs)-1].Seed
	hasGaps := last-first >= uint64(len(runs)) // as with --shard
	switch {
	case first == last:
		return variants + fmt.Sprint("seed ", first)
	case hasGaps:
		return variants + fmt.Sprintf("%d of the seeds %d to %d", len(runs), first, last)
	}
	return variants + fmt.Sprintf("seeds %d to %d", first, last)
}

// worstRunSteps returns the commands that show the worst run of the first measure, if there is one.
func (r *results) worstRunSteps() []terminal.Step {
	shown, _, _ := r.selectMeasures()
	if len(shown) == 0 {
		return nil
	}

	m := shown[0]
	worstValue := func(v *series) int64 { return experiment.Summarize(v.runs, m).Max.N }
	worst := slices.MaxFunc(r.all, func(a, b *series) int { return cmp.Compare(worstValue(a), worstValue(b)) })
	s := experiment.Summarize(worst.runs, m)
	if s.Measured == 0 {
		return nil
	}
	return play.Steps("To watch the worst "+m.String(), r.selectRun(worst, s.WorstSeed))
}

// selectRun returns the arguments that select one run.
func (r *results) selectRun(v *series, seed uint64) []string {
	return cli.Selection{Variant: v.Selector, Seed: strconv.FormatUint(seed, 10)}.Args(r.name)
}
