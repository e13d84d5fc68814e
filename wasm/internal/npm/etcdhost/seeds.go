package etcdhost

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/inject"
	"github.com/castaway-kv/castaway/internal/seedtest"
)

// attemptResult is the result of the attempt with the given index.
type attemptResult struct {
	inject.Result
	index int
	// scenario and hasProcess are as in Attempt.
	scenario   string
	hasProcess bool
}

// runSeeds executes RunSeeds.
func runSeeds(ctx context.Context, o *operation, command *Command) (*Conclusion, error) {
	settings := seedtest.Settings{}.OrEnvironment(command.getenv)
	plan, err := settings.Parse(command.First.Seed, command.Seeds)
	if err != nil {
		return nil, err
	}
	// The numbers of JavaScript have 53 bits. Half of them are left for the further seeds.
	if settings.First != "" && plan.First > 1<<52 {
		return nil, errors.New("the first seed is too large: use at most 15 digits")
	}

	attempts := 0
	run := func(t Trial) *attemptResult {
		r := o.runTrial(ctx, t)
		r.index = attempts
		attempts++
		return r
	}

	suite := seedtest.NewSuite[*attemptResult](plan)
	suite.Run(1, func(seed uint64) {
		r := run(Trial{seed, command.First.Only})
		suite.Add(r)
		if r.Verdict == seedtest.NotRun {
			suite.Stop()
		}
	})

	c := suite.Conclude()
	if c.Verdict.IsFailure() {
		return shrink(ctx, command.Test, c.Cause, run), nil
	}
	if c.Verdict != seedtest.Passed {
		return nil, errors.New(c.Reason)
	}

	inject.WarnOfStorm(c.Tested, inject.MaxShrinkTime, func(r *attemptResult, only seedtest.Selection) *attemptResult {
		return run(Trial{r.Seed, only.String()})
	})
	c = suite.Conclude()

	pass := &Conclusion{Text: inject.FormatPass(c.Tested) + "\n" + formatCrashes(c.Tested), Warnings: c.Warnings}
	for _, r := range c.Tested {
		pass.Passed = append(pass.Passed, r.Seed)
	}
	return pass, nil
}

// formatCrashes returns the summary's line about program crashes.
func formatCrashes(passed []*attemptResult) string {
	isCrash := func(f seedtest.Fault) bool { return f.Kind == string(faults.ProgramCrash) }
	crashed, hasProcess := 0, false
	for _, r := range passed {
		hasProcess = hasProcess || r.hasProcess
		if slices.ContainsFunc(r.Faults, isCrash) {
			crashed++
		}
	}

	switch {
	case crashed > 0:
		return fmt.Sprint("Runs in which the program crashed: ", crashed)
	case hasProcess:
		return "Program crashes weren't tested because no run had a program-crash fault."
	default:
		return "Program crashes weren't tested because the program-crash fault only affects code in cluster.process."
	}
}

// getenv returns the value of a variable in c.Environment, or "".
func (c *Command) getenv(name string) string {
	for _, entry := range c.Environment {
		if value, ok := strings.CutPrefix(entry, name+"="); ok {
			return value
		}
	}
	return ""
}

// shrink repeats a failed seed with fewer faults, and describes the smallest run that fails in the same way.
func shrink(ctx context.Context, test string, failed *attemptResult, run func(Trial) *attemptResult) *Conclusion {
	ctx, cancel := context.WithTimeout(ctx, inject.MaxShrinkTime)
	defer cancel()
	var control *inject.Result
	rerun := func(only seedtest.Selection) *attemptResult {
		again := run(Trial{failed.Seed, only.String()})
		if only.IsNone() {
			control = &again.Result
		}
		return again
	}
	shrunk := seedtest.Shrinker[*attemptResult]{Rerun: rerun, Suspects: failed.Selection()}.Shrink(ctx, failed)

	r := shrunk.Smallest
	r.OmitHazardsOf(control)
	note := shrunk.String()
	if shrunk.IsFlaky() {
		note += "Does the program use real I/O, node:crypto, or state from an earlier run?\n"
	}

	report := r.Report("", note)
	report.Test = test
	only := r.Selection().String()
	report.Command = fmt.Sprintf("run the test with CASTAWAY_SEED=%d CASTAWAY_FAULTS=%s", r.Seed, only)
	return &Conclusion{
		Text: report.String(),
		Failure: &Failure{
			Attempt: r.index, Seed: r.Seed, Command: report.Command, Page: report.HTML(r.scenario),
			IsBug: r.Verdict == seedtest.Bug,
		},
	}
}

// runTrial lets JavaScript run the test once. The verdict is NotRun if it can't.
func (o *operation) runTrial(ctx context.Context, t Trial) *attemptResult {
	request, _ := json.Marshal(t) // it is plain data
	o.output(request)

	r := &attemptResult{Seed: t.Seed}
	o.forward(ctx, func(response []byte) error {
		var a Attempt
		hasRun := json.Unmarshal(response, &a) == nil && json.Unmarshal([]byte(a.Result), &r.Result) == nil
		// A Signature is present only if the JavaScript program has failed.
		if hasRun && a.Signature != "" {
			r.Raise(seedtest.Failed, a.Failure, a.Signature)
		}
		r.scenario, r.hasProcess = a.Scenario, a.HasProcess
		return io.EOF // there is one response to each request
	})
	return r
}
