package simtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/statediff"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raftsim"
)

// machineSubject is the machine.StateMachine that Run replicates.
type machineSubject struct {
	auditor
	// newMachine returns Config.Machine from another call of the user's function.
	newMachine func() machine.StateMachine
	// isShared is set if those machines share memory, so that only their clones may be changed.
	isShared bool
	// hasChanged is set once a command has changed what Save returns.
	hasChanged bool
}

// A script gets as many random checkpoints as save about checkpointBytes, within these limits.
const minCheckpoints, maxCheckpoints, checkpointBytes = 6, 100, 16 << 10

func (r *runner) newMachineSubject(seed uint64, p *probe) *machineSubject {
	newMachine := func() machine.StateMachine { return r.config(seed).Machine }
	a := &machineSubject{newMachine: newMachine, isShared: len(compareFields(newMachine(), newMachine()).shared) > 0}
	a.auditor = auditor{subject: a, probe: p, abilities: inCluster}
	return a
}

// auditRequests returns a finding about the state machine, given the requests of w, or "". checkClock returns one for a
// script, or "".
func (a *machineSubject) auditRequests(w *raftsim.World, rng mix.Source, checkClock func([]step) string) string {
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
		if finding := a.try(a.treatments(), script); finding != "" {
			return finding
		}
	}
	return ""
}

// checkAlone looks for what is wrong without a second instance: a panic of Save, or a result that changes later.
func (a *machineSubject) checkAlone(script []step) (finding string) {
	x := a.run(script, false)
	script = script[:len(x.results)]
	if x.failure != "" && script[len(script)-1].statement == save {
		return "Save panics\nA new instance gets these calls:\n" + formatScript(script, "") + "\n" + x.failure
	}

	a.hasChanged = a.hasChanged || len(slices.Compact(resultsOf(script, x, save))) > 1
	for i, s := range script {
		if x.results[i] != x.returned[i] {
			before, after := statediff.Excerpts(x.results[i], x.returned[i])
			return fmt.Sprintf("a returned string changes\n%v returned %s, which later calls turned into %s.\n"+
				"Usual cause: unsafe.String of a buffer that is reused.", s, before, after)
		}
	}
	return ""
}

// unsavedFields returns the fields that Clone copies but a snapshot loses, after the commands of w. If no treatment has
// noticed, they are either caches, or state that no request has read.
func (a *machineSubject) unsavedFields(w *raftsim.World) []string {
	requests, _ := requestScript(w)
	requests = slices.DeleteFunc(requests, func(s step) bool { return s.statement == query }) // they fill caches
	after := func(s statement) machine.StateMachine {
		m, _ := machinesOf(a.run(append(slices.Clip(requests), step{statement: s}), true))
		return m
	}
	return compareFields(after(switchToClone), after(restoreFresh)).different
}

func (a *machineSubject) describe(d *difference, cause *treatment) string {
	finding := cause.finding
	switch finding {
	case repetition.finding:
		finding = a.nondeterministicMethod(d.script) + " " + finding
	case clockFinding:
		if method := a.timeSensitiveMethod(d.script); method != "" {
			finding += ": it matters when " + method + " is called"
		}
	}
	return finding + "\n" + d.String() + a.formatFields(d) + "\nUsual causes: " + cause.advice + "."
}

// nondeterministicMethod returns the method to blame if two executions of script differ in the last step: the read of
// that step if it varies on a single instance, and otherwise Apply.
func (a *machineSubject) nondeterministicMethod(script []step) string {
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
func (a *machineSubject) timeSensitiveMethod(script []step) string {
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
func (a *machineSubject) formatFields(d *difference) string {
	before := d.script[:len(d.script)-1]
	first, _ := machinesOf(a.run(before, false))
	second, other := machinesOf(a.run(before, true))
	different := compareFields(first, second).different
	different = slices.DeleteFunc(different, func(path string) bool { return path == rootPath })
	return formatPaths("\nBefore it, they differ in %s.", different) +
		formatPaths("\nm and other share %s.", compareFields(second, other).shared)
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

// formatPaths fills in format with the first few distinct paths in sorted order, or returns "" if there is none.
func formatPaths(format string, paths []string) string {
	const maxPaths = 6
	paths = slices.Compact(slices.Sorted(slices.Values(paths)))
	if len(paths) == 0 {
		return ""
	}
	if len(paths) > maxPaths {
		paths = append(paths[:maxPaths], "more")
	}
	return fmt.Sprintf(format, english.List(paths))
}
