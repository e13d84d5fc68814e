package simtest

import (
	"cmp"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/minimize"
	"github.com/castaway-kv/castaway/internal/statediff"
)

// auditor tests a user's state machine outside a cluster.
//
// Members differ in many ways at once, and restore a snapshot at the one moment that matters only by luck. So the
// auditor gives two instances the same requests, and varies one thing at a time: the second is cloned, or restored, or
// sees another clock (see treatments). A difference between their results then points at that one thing.
type auditor struct {
	subject
	probe *probe
	// abilities selects the treatments that apply.
	abilities ability
	// enclose, if set, calls execute, which is the whole life of an instance.
	enclose func(execute func())
}

// subject is a kind of state machine: that of Run, or an FSM.
type subject interface {
	// newInstance returns an instance that is about to execute script.
	newInstance(script []step, isSecond bool) instance
	// describe returns the finding for a difference that cause has produced.
	describe(d *difference, cause *treatment) string
}

// instance executes the steps of a script, and then the statement finish.
type instance interface {
	// execute returns the result of s, if it has one. failure describes a panic or an error, which ends the script.
	execute(s step) (result, failure string)
}

// unknownResult is the result of a step that an instance has missed. It matches any other.
const unknownResult = "\x00missed"

const (
	// maxTrials limits the scripts that are tried to shorten a failing one.
	maxTrials = 1000
	// controlRuns is how often a script is repeated to reveal nondeterminism. Two iterations over a small map have the
	// same order up to 7 times out of 8.
	controlRuns = 100
)

// execution is what an instance has made of a script.
type execution struct {
	instance instance
	// results has an element for each step so far. They are copies of the strings in returned.
	results, returned []string
	// failure is that of the last step, or "".
	failure string
}

// failureAt returns x.failure if step i has caused it, and otherwise "".
func (x *execution) failureAt(i int) string {
	if i < len(x.results)-1 {
		return ""
	}
	return x.failure
}

// run executes script on a new instance. Only the second one gets the extra steps.
func (a *auditor) run(script []step, isSecond bool) *execution {
	x := &execution{}
	execute := func() {
		x.instance = a.newInstance(script, isSecond)
		for i := 0; i < len(script) && x.failure == ""; i++ {
			result := ""
			if isSecond || !script[i].isExtra {
				result, x.failure = x.instance.execute(script[i])
			}
			x.results = append(x.results, strings.Clone(result))
			x.returned = append(x.returned, result)
		}
		_, failure := x.instance.execute(step{statement: finish})
		x.failure = cmp.Or(x.failure, failure)
	}

	if a.enclose != nil {
		a.enclose(execute)
	} else {
		execute()
	}
	return x
}

// difference is a script whose last step has different outcomes in two instances.
type difference struct {
	script        []step
	first, second *execution
}

// compare executes script on two instances, and returns their first difference, or nil.
func (a *auditor) compare(script []step) *difference {
	first := a.run(script, false)
	script = script[:len(first.results)]
	second := a.run(script, true)

	for i, s := range script {
		x, y := first.results[i], second.results[i]
		isEqual := s.isExtra || x == y || y == unknownResult || (s.statement == save && statediff.Equivalent(x, y))
		firstFails, secondFails := first.failureAt(i) != "", second.failureAt(i) != ""
		isRejected := secondFails && (firstFails || (s.statement == query && s.isExtra))
		switch {
		case isRejected && a.abilities&inCluster != 0:
			return nil // if a client can cause the panic, the cluster reports it
		case firstFails || secondFails || !isEqual:
			return &difference{script[:i+1], first, second}
		}
	}
	return nil
}

// try explains the first difference that a treatment in list causes in script, or returns "". A finding is a line that
// says what is wrong, followed by the evidence.
func (a *auditor) try(list []*treatment, script []step) (finding string) {
	for i, suspect := range list {
		if d := a.compare(suspect.edit(script)); d != nil {
			return a.explain(d, suspect, list[:i])
		}
	}
	return ""
}

// explain describes d, which suspect has caused, unless an earlier treatment explains it too. Those may have
// passed by chance, so they are repeated with the steps that matter.
func (a *auditor) explain(d *difference, suspect *treatment, earlier []*treatment) (finding string) {
	d = a.shorten(d, 1)
	if suspect == repetition {
		d = a.shorten(d, controlRuns) // some steps have stayed because the instances agreed by chance
	}
	common := slices.DeleteFunc(slices.Clone(d.script), func(s step) bool { return s.isExtra })
	for i, other := range earlier {
		runs := controlRuns / 10
		if other == repetition {
			runs = controlRuns
		}
		for range runs {
			if simpler := a.compare(other.edit(common)); simpler != nil {
				return a.explain(simpler, other, earlier[:i])
			}
		}
	}
	return a.describe(d, suspect)
}

// shorten removes steps from d as long as the instances differ in one of the given number of runs.
func (a *auditor) shorten(d *difference, runs int) *difference {
	trials := 0
	stillDiffers := func(script []step) bool {
		trials++
		if trials > maxTrials {
			return false
		}
		for range runs {
			if shorter := a.compare(script); shorter != nil {
				d = shorter
				return true
			}
		}
		return false
	}
	for before := 0; len(d.script) != before; {
		before = len(d.script)
		minimize.List(d.script, stillDiffers)
	}
	return d
}
