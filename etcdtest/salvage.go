package etcdtest

import (
	"time"

	"github.com/castaway-kv/castaway/etcdtest/inject"
	"github.com/castaway-kv/castaway/etcdtest/internal/hazard"
	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/raftsim"
)

// startRecording prepares for the ways in which a seed can end without a last record.
func (c *child) startRecording(cluster *Cluster) {
	cluster.sim.Recorder().Supervise(cluster.hasFailed, newStepSender(c.sendsAllSteps()))
	if c.Describe || c.RealTime > 0 || c.Plan != nil {
		cluster.watchLookups.Store(maxWatchLookupsInRerun)
	}

	cluster.sim.Recorder().InspectAfter(c.ExplainAfter, sendHazards)
	if c.SaveAt > 0 {
		save := func() { protocol.Write(record{Scenario: scenarioOf(cluster)}) }
		cluster.sim.Observe(func(w *raftsim.World) { time.AfterFunc(c.SaveAt-time.Duration(w.Now()), save) })
	}
}

// sendFailure tells the parent that the seed has failed.
func (c *child) sendFailure() {
	c.markFailed()
	cluster := c.cluster.Load()
	var r inject.Result
	r.Describe(cluster.sim.Recorder())
	protocol.Write(record{HasTestFailed: cluster.t.Failed(), StepsUntilFailure: r.Steps, Hazards: r.Hazards})
}

func sendHazards(facts steps.Record) { protocol.Write(record{Hazards: hazard.Find(facts)}) }

// recoverFromCrash repeats a seed that has panicked or exited, to get its scenario and hazards up to its last step. It
// leaves x alone unless the rerun has the same steps.
func (r *runner) recoverFromCrash(x *result) {
	if len(x.steps) == 0 || !x.task.ExpectsCrash {
		return
	}

	// The crash may come at the same virtual time as the last step, so a timer for that time could fire too late. One
	// nanosecond earlier is the latest safe time: the clock advances only when the timer's function has returned or is
	// waiting, like all other goroutines.
	t := x.task
	t.SaveAt = x.steps[len(x.steps)-1].At - time.Nanosecond
	t.ExplainAfter = len(x.steps)
	again := r.spawn(t, x.Selection())
	hazards := again.Hazards
	again.Hazards = x.Hazards // which affect the folding
	if again.recordedSteps().String() == x.recordedSteps().String() {
		x.scenario = again.scenario
		x.steps, x.stepsUntilFailure, x.Hazards = again.steps, again.stepsUntilFailure, hazards
	}
}

// A child can't hand over its steps after a panic or an exit, and sending each at once is slow. So unless that is
// expected, it sends only its first steps, and some faults and errors after those.
const maxEarlySteps, maxLaterSteps = 100, 50

// newStepSender returns a function that sends the steps of a run to the parent.
func newStepSender(sendsAll bool) func(steps.Step) {
	var sent, omitted int
	return func(s steps.Step) {
		isWanted := sent < maxEarlySteps || (sent < maxEarlySteps+maxLaterSteps && s.IsTrouble())
		if !sendsAll && !isWanted {
			omitted++
			return
		}

		s.Omitted = omitted
		omitted = 0
		sent++
		protocol.Write(record{Step: new(s)})
	}
}

// recordedSteps returns the steps of a seed that has not passed, however it has ended.
func (x *result) recordedSteps() steps.List {
	switch {
	case x.Steps != nil:
		return x.Steps
	case x.stepsUntilFailure != nil:
		return x.stepsUntilFailure
	}

	x.steps.Sort()
	list := x.steps.Citing(x.Hazards).Fold()
	if !x.task.sendsAllSteps() && len(x.steps) >= maxEarlySteps {
		list = append(list, steps.Event("any later steps were lost with the process"))
	}
	return list
}
