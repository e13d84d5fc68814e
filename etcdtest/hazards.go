package etcdtest

import (
	"slices"

	"github.com/castaway-kv/castaway/etcdtest/internal/aim"
	"github.com/castaway-kv/castaway/etcdtest/internal/explore"
	"github.com/castaway-kv/castaway/etcdtest/internal/hazard"
	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
)

// omitRoutineHazards removes the hazards of a failure that the test also has without faults.
func (r *runner) omitRoutineHazards(x *result) {
	if len(x.Hazards) == 0 || len(x.Faults) == 0 || x.isInRealTime { // another run in real time would be too slow
		return
	}

	control := task{Seed: x.task.Seed, Kinds: x.task.Kinds, Describe: true}
	if x.task.Plan != nil {
		control.Plan = &aim.Plan{}
	}
	x.OmitHazardsOf(&r.spawn(control, seedtest.Selection{}).Result)
}

// explain completes the hazards of a described schedule, and removes those that the default schedule has too.
func (e *explorer) explain(x *result, schedule explore.Schedule) {
	if x.stop.Ending == crashed && len(x.steps) > 0 {
		t := x.task
		t.ExplainAfter = len(x.steps)
		if again := e.spawn(t, nil); again.steps.String() == x.steps.String() {
			x.steps, x.Hazards = again.steps, again.Hazards
		}
	}
	if x.Hazard() != nil && len(schedule.Deviations) > 0 {
		x.OmitHazardsOf(&e.describe(explore.Schedule{}).Result)
	}
}

// hazardWarnings returns the hazards to mention if the test passes. Explore has none, because recording every schedule
// would slow down the search.
func (c *Cluster) hazardWarnings() []steps.Hazard {
	if c.sim == nil {
		return nil
	}
	return hazard.Warnings(c.sim.Recorder().Record())
}

// announceHazards prints the warnings of a cluster from New, unless its test has failed.
func (c *Cluster) announceHazards() {
	if c.t.Failed() {
		return
	}
	for _, h := range c.hazardWarnings() {
		gotest.Announce(c.t, formatHazardWarning(h, gotest.Command(c.t.Name())))
	}
}

// appendHazardous adds x to the list if it has a warning that the list lacks, and removes its other warnings.
func appendHazardous(list []*result, x *result) []*result {
	x.warnings = slices.DeleteFunc(x.warnings, func(h steps.Hazard) bool {
		return slices.ContainsFunc(list, func(y *result) bool { return slices.ContainsFunc(y.warnings, h.IsLike) })
	})
	if len(x.warnings) == 0 {
		return list
	}
	return append(list, x)
}

// announceHazards prints each distinct warning of the runs that passed, starting with the simpler, aimed runs.
func (r *runner) announceHazards() {
	r.t.Helper()
	var runs []*result
	if r.aimed != nil {
		runs = r.aimed.hazardous
	}
	if r.suite != nil {
		for _, x := range r.suite.Results() {
			runs = appendHazardous(runs, x)
		}
	}

	for _, x := range runs {
		for _, h := range x.warnings {
			gotest.Announce(r.t, formatHazardWarning(h, r.commandFor(seedtest.Unshrunk(x))))
		}
	}
}

func formatHazardWarning(h steps.Hazard, command string) string {
	return "etcdtest: warning: " + h.String() + "To reproduce: " + command
}
