package simtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/minimize"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/statediff"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raftsim"
)

// auditor tests a user's state machine outside the cluster, with the requests of one run.
//
// Members differ in many ways at once, and restore a snapshot at the one moment that matters only by luck. So the
// auditor gives two instances the same requests, and varies one thing at a time: the second is cloned, or restored, or
// sees another clock (see treatments). A difference between their results then points at that one thing.
type auditor struct {
	probe *probe
	// newMachine returns Config.Machine from another call of the user's function.
	newMachine func() machine.StateMachine
	// isShared is set if those machines share memory, so that only their clones may be changed.
	isShared bool
	// enclose calls execute, which is the whole life of an instance.
	enclose func(execute func())
	// hasGoroutines is set if a machine has left goroutines behind. They might tick all through a long wait.
	hasGoroutines bool
}

const (
	// A script gets as many random checkpoints as save about checkpointBytes, within these limits.
	minCheckpoints, maxCheckpoints, checkpointBytes = 6, 100, 16 << 10
	// maxTrials limits the scripts that are tried to shorten a failing one.
	maxTrials = 1000
	// controlRuns is how often a script is repeated to reveal nondeterminism. Two iterations over a small map have the
	// same order up to 7 times out of 8.
	controlRuns = 100
)

func (r *runner) newAuditor(seed uint64, p *probe) *auditor {
	newMachine := func() machine.StateMachine { return r.config(seed).Machine }
	return &auditor{
		probe:      p,
		newMachine: newMachine,
		isShared:   len(compareFields(newMachine(), newMachine()).shared) > 0,
		enclose:    func(execute func()) { execute() },
	}
}

// audit returns a finding about the state machine, given the requests of w, or "". A finding is a line that says what
// is wrong, followed by the evidence. checkClock returns one for a script, or "".
func (a *auditor) audit(w *raftsim.World, rng mix.Source, checkClock func([]step) string) (finding string) {
	requests, unanswered := requestScript(w)
	results := a.run(append(slices.Clip(requests), step{statement: save}), false).results
	checkpoints := min(max(checkpointBytes/(1+len(results[len(results)-1])), minCheckpoints), maxCheckpoints)

	rounds := 1
	if w.Violation() != nil {
		rounds = controlRuns / 5 // the run has ended at the first symptom, which may be a matter of chance
	}
	for round := range rounds {
		script := addCheckpoints(requests, unanswered, checkpoints, rng)
		if finding := a.checkAlone(script); finding != "" {
			return finding
		}
		if round == 0 { // before the other treatments, which would be blamed for a tick of the real clock
			if finding := checkClock(script); finding != "" {
				return finding
			}
		}
		if finding := a.try(treatments, script); finding != "" {
			return finding
		}
	}
	return ""
}

// try explains the first difference that a treatment in list causes in script, or returns "".
func (a *auditor) try(list []*treatment, script []step) (finding string) {
	for i, suspect := range list {
		if d := a.compare(suspect.edit(script)); d != nil {
			return a.explain(d, suspect, list[:i])
		}
	}
	return ""
}

// checkAlone looks for what is wrong without a second instance: a panic of Save, or a result that changes later.
func (a *auditor) checkAlone(script []step) (finding string) {
	x := a.run(script, false)
	script = script[:len(x.results)]
	if x.failure != "" && script[len(script)-1].statement == save {
		return "Save panics\nA new instance gets these calls:\n" + formatScript(script, "") + "\n" + x.failure
	}

	for i, s := range script {
		if x.results[i] != x.returned[i] {
			before, after := statediff.Excerpts(x.results[i], x.returned[i])
			return fmt.Sprintf("a returned string changes\n%v returned %s, which later calls turned into %s.\n"+
				"Usual cause: unsafe.String of a buffer that is reused.", s, before, after)
		}
	}
	return ""
}

// run executes script on a new instance.
func (a *auditor) run(script []step, withExtras bool) *instance {
	x := &instance{probe: a.probe}
	a.enclose(func() {
		x.initial = a.probe.wrap(a.newMachine())
		x.m = a.probe.wrap(a.newMachine())
		if a.isShared {
			x.m = x.m.Clone()
		}

		for i := 0; i < len(script) && x.failure == ""; i++ {
			result := ""
			isTooLong := a.hasGoroutines && (script[i].statement == waitYear || script[i].statement == waitCentury)
			if (withExtras || !script[i].isExtra) && !isTooLong {
				result = x.execute(script[i])
			}
			x.results = append(x.results, strings.Clone(result))
			x.returned = append(x.returned, result)
		}
	})
	return x
}

// difference is a script whose last step has different outcomes in two instances.
type difference struct {
	script        []step
	first, second *instance
}

// compare executes script on two instances, and returns their first difference, or nil.
func (a *auditor) compare(script []step) *difference {
	first, second := a.run(script, false), a.run(script, true)
	for i, s := range script {
		x, y := first.results[i], second.results[i]
		isEqual := s.isExtra || x == y || (s.statement == save && statediff.Equivalent(x, y))
		switch firstFails, secondFails := first.failureAt(i) != "", second.failureAt(i) != ""; {
		case secondFails && firstFails, secondFails && s.statement == query && s.isExtra:
			return nil // the machine may reject this call here; if a client can cause the panic, the cluster reports it
		case firstFails || secondFails || !isEqual:
			return &difference{script[:i+1], first, second}
		}
	}
	return nil
}

// shorten removes steps from d as long as the instances differ.
func (a *auditor) shorten(d *difference) *difference {
	trials := 0
	stillDiffers := func(script []step) bool {
		trials++
		if trials > maxTrials {
			return false
		}
		shorter := a.compare(script)
		d = cmp.Or(shorter, d)
		return shorter != nil
	}
	for before := 0; len(d.script) != before; {
		before = len(d.script)
		minimize.List(d.script, stillDiffers)
	}
	return d
}

// explain describes d, which suspect has caused, unless an earlier treatment explains it too. Those may have
// passed by chance, so they are repeated with the steps that matter.
func (a *auditor) explain(d *difference, suspect *treatment, earlier []*treatment) (finding string) {
	d = a.shorten(d)
	common := slices.DeleteFunc(slices.Clone(d.script), func(s step) bool { return s.isExtra })
	for i := range earlier {
		for range controlRuns {
			if simpler := a.compare(earlier[i].edit(common)); simpler != nil {
				return a.explain(simpler, earlier[i], earlier[:i])
			}
		}
	}

	finding = suspect.finding
	switch finding {
	case repetition.finding:
		finding = a.nondeterministicMethod(d.script) + " " + finding
	case clockFinding:
		if method := a.timeSensitiveMethod(d.script); method != "" {
			finding += ": it matters when " + method + " is called"
		}
	}
	return finding + "\n" + d.String() + a.formatFields(d) + "\nUsual causes: " + suspect.advice + "."
}

// nondeterministicMethod returns the method to blame if two executions of script differ in the last step: the read of
// that step if it varies on a single instance, and otherwise Apply.
func (a *auditor) nondeterministicMethod(script []step) string {
	last := len(script) - 1
	if method := methodNames[script[last].statement]; method == "Query" || method == "Save" {
		x := a.run(slices.Concat(script, slices.Repeat(script[last:], controlRuns)), false)
		if len(slices.Compact(x.results[min(last, len(x.results)):])) > 1 {
			return method
		}
	}
	if !slices.ContainsFunc(script, func(s step) bool { return s.statement == apply }) {
		return "the initial state"
	}
	return "Apply"
}

// timeSensitiveMethod postpones the last wait of script, one call at a time, and returns the method of the call at
// which the difference disappears, or "". The last step may only show what an earlier one has stored.
func (a *auditor) timeSensitiveMethod(script []step) string {
	script = slices.Clone(script)
	wait := len(script) - 1
	for wait >= 0 && !script[wait].isExtra {
		wait--
	}

	for ; wait >= 0 && wait+1 < len(script); wait++ {
		script[wait], script[wait+1] = script[wait+1], script[wait]
		if a.compare(script) == nil {
			return methodNames[script[wait].statement]
		}
	}
	return ""
}

// String lists the steps and the two outcomes.
func (d *difference) String() string {
	last := len(d.script) - 1
	x, y := statediff.Excerpts(d.first.results[last], d.second.results[last])
	text := "Two new instances get these calls:\n" + formatScript(d.script, "both:   ") + "\nThe last one gives:"
	if !d.script[last].isExtra {
		text += "\n" + indent("first:  "+cmp.Or(d.first.failureAt(last), x))
	}
	text += "\n" + indent("second: "+cmp.Or(d.second.failureAt(last), y))
	return text
}

// formatFields lists the fields that differ before the last step of d, which would add its own consequences.
func (a *auditor) formatFields(d *difference) string {
	before := d.script[:len(d.script)-1]
	first, second := a.run(before, false), a.run(before, true)
	different := compareFields(unwrap(first.m), unwrap(second.m)).different
	different = slices.DeleteFunc(different, func(path string) bool { return path == rootPath })
	return formatPaths("Before it, they differ in", different) +
		formatPaths("m and other share", compareFields(unwrap(second.m), unwrap(second.other)).shared)
}

// formatScript lists the steps of script. Of a long one, it keeps both ends and the extra steps.
func formatScript(script []step, commonLabel string) string {
	const keptAtEnds = 10
	var lines []string
	omitted := 0
	for i, s := range script {
		if !s.isExtra && i >= keptAtEnds && i < len(script)-keptAtEnds {
			omitted++
			continue
		}
		if omitted > 0 {
			lines = append(lines, commonLabel+"… "+english.Count(omitted, "more call"))
			omitted = 0
		}
		lines = append(lines, map[bool]string{false: commonLabel, true: "second: "}[s.isExtra]+s.String())
	}
	return indent(strings.Join(lines, "\n"))
}

// formatPaths returns a line with the first few distinct paths in sorted order, or "" if there is none.
func formatPaths(label string, paths []string) string {
	const maxPaths = 6
	paths = slices.Compact(slices.Sorted(slices.Values(paths)))
	if len(paths) == 0 {
		return ""
	}
	if len(paths) > maxPaths {
		paths = append(paths[:maxPaths], "more")
	}
	return fmt.Sprintf("\n%s %s.", label, english.List(paths))
}
