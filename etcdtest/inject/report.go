package inject

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/hazard"
	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/linearize"
)

// MaxShrinkTime limits the real time for shrinking a failure in virtual time.
const MaxShrinkTime = time.Minute

// Result describes a session.
type Result struct {
	seedtest.Outcome
	// HasFaults is set if a fault has happened, random or chosen. Actions that end faults, such as heal, don't count.
	HasFaults bool
	// HasRandomFaults is set if one of them was random.
	HasRandomFaults bool
	// IsCrossChecked is set if porcupine has confirmed that the history is linearizable.
	IsCrossChecked bool
	Summary        simserver.Summary
	// Steps and Hazards are left to Describe, because only a failure needs them.
	Steps   steps.List
	Hazards []steps.Hazard
	// HasAllHazards is set if the whole run was analyzed, so that it has no hazards besides those listed.
	HasAllHazards bool
	// hasControl is set once Hazards have been compared with those of a run without faults.
	hasControl bool
	// Storms are those of simserver.Cluster.
	Storms map[string]string
}

func (r *Result) result() *Result { return r }

// Describe adds the steps and hazards of the run so far.
func (r *Result) Describe(recorder *steps.Recorder) {
	r.FindHazards(recorder.Record())
	r.Steps = recorder.Steps(r.Hazards...)
}

// FindHazards is like Describe, without the steps.
func (r *Result) FindHazards(record steps.Record) {
	r.Hazards = hazard.Find(record)
	r.HasAllHazards = hazard.AreAll(r.Hazards, record)
}

// OmitHazardsOf removes the hazards that a run without faults has too, since the program probably causes those on
// purpose. It does nothing if control is nil or didn't finish.
func (r *Result) OmitHazardsOf(control *Result) {
	if control == nil || control.Verdict == seedtest.NotRun || control.Verdict == seedtest.Undecided {
		return
	}

	r.hasControl = control.HasAllHazards || control.Verdict.IsFailure()
	if !control.Verdict.IsFailure() {
		r.Hazards = slices.DeleteFunc(r.Hazards, func(h steps.Hazard) bool {
			return slices.ContainsFunc(control.Hazards, h.IsLike)
		})
	}
}

// Hazard returns the hazard that best explains a failure of the program, or nil. If the run had random faults and
// there's no complete run without them to compare, it passes over the kinds that might be deliberate.
func (r *Result) Hazard() *steps.Hazard {
	i := slices.IndexFunc(r.Hazards, func(h steps.Hazard) bool {
		return r.hasControl || len(r.Faults) == 0 || !hazard.NeedsNoFault(h)
	})
	if r.Verdict != seedtest.Failed || i < 0 {
		return nil
	}
	return &r.Hazards[i]
}

// Report describes a failed run, given what the program has printed and what shrinking has found.
func (r *Result) Report(output, shrinking string) steps.Report {
	verdict := fmt.Sprintf("The program fails with seed %d:", r.Seed)
	if r.Verdict != seedtest.Failed {
		verdict = fmt.Sprintf("The run with seed %d says nothing about the program:", r.Seed)
	}
	return steps.Report{
		Verdict: verdict, Output: output + r.Reason, Faults: shrinking, Steps: r.Steps, Hazard: r.Hazard(),
		IsBrief: r.Hazard() != nil,
	}
}

// resultPointer is a pointer to a struct that embeds Result.
type resultPointer interface{ result() *Result }

// WarnOfStorm sets a warning in the seeds in which a client has responded to a fault with a storm of requests. To rule
// out a program that is always busy, it repeats one of those seeds without its random faults. It compares only the
// commands, such as "get", because keys may differ from run to run. For up to shrinkTime, further reruns look for a
// fault that causes the storm by itself.
func WarnOfStorm[R resultPointer](passed []R, shrinkTime time.Duration, rerun func(R, seedtest.Selection) R) {
	ctx, cancel := context.WithTimeout(context.Background(), shrinkTime)
	defer cancel()

	var faultFree *Result
	warnings := map[string]string{}
	for _, x := range passed {
		r := x.result()
		again := func(only seedtest.Selection) *Result { return rerun(x, only).result() }
		for _, command := range slices.Sorted(maps.Keys(r.Storms)) {
			if len(r.Faults) == 0 || r.Warning != "" {
				break
			}
			if faultFree == nil {
				faultFree = again(seedtest.Selection{})
			}
			if faultFree.Verdict != seedtest.Passed || faultFree.Storms[command] != "" {
				continue
			}

			// All seeds with a storm of this command get the text of the first, so that the report lists them together.
			if warnings[command] == "" {
				warnings[command] = r.Storms[command] + explainStorm(ctx, r, command, again)
			}
			r.Warning = warnings[command]
		}
	}
}

// explainStorm returns a sentence that names a fault which alone causes a storm of the command, or "" if it finds none.
func explainStorm(ctx context.Context, r *Result, command string, rerun func(seedtest.Selection) *Result) string {
	for _, f := range r.Faults {
		if ctx.Err() != nil {
			break
		}
		if alone := rerun(seedtest.Selection{f.ID}); alone.Storms[command] != "" && len(alone.Faults) == 1 {
			return ". This fault is enough to cause those requests: " + alone.Faults[0].Text
		}
	}
	return ""
}

// FormatPass says what a program has experienced in the seeds that it has passed: a sentence with the totals and, if
// there were faults, a line for each of their consequences.
func FormatPass[R resultPointer](passed []R) string {
	var requests, denied, faults, crossChecked int
	var seedsWith simserver.Summary
	var reads linearize.Coverage
	for _, r := range passed {
		s := r.result().Summary
		requests += s.Requests
		denied += s.Denied
		reads.Add(s.UncheckedReads())
		faults += len(r.result().Faults)
		if r.result().IsCrossChecked {
			crossChecked++
		}

		// These count the seeds with at least one occurrence.
		seedsWith.Watches += min(1, s.Watches)
		seedsWith.Leases += min(1, s.Leases)
		seedsWith.UnknownOutcomes += min(1, s.UnknownOutcomes)
		seedsWith.SessionsLost += min(1, s.SessionsLost)
		seedsWith.WatchesCompacted += min(1, s.WatchesCompacted)
	}

	text := fmt.Sprintf("%s passed, with %s and %s.",
		english.Count(len(passed), "random run"), english.Count(requests, "request"), english.Count(faults, "fault"))
	if crossChecked > 0 {
		text += fmt.Sprint("\nRuns also checked by porcupine: ", crossChecked)
	}
	if leftOut := reads.LeftOut(); leftOut != "" {
		text += "\nThe cluster's responses were checked for linearizability. " + leftOut
	}
	if denied > 0 {
		text += fmt.Sprint("\nRequests denied because of their token or permissions: ", denied)
	}
	if faults == 0 {
		return text
	}

	text += fmt.Sprint("\nRuns in which a write's outcome was unknown: ", seedsWith.UnknownOutcomes)
	if seedsWith.Leases > 0 {
		text += fmt.Sprintf("\nRuns in which a session was lost: %d of the %d that had a session",
			seedsWith.SessionsLost, seedsWith.Leases)
	}
	if seedsWith.Watches > 0 {
		text += fmt.Sprintf("\nRuns in which a watch was compacted: %d of the %d that had a watch",
			seedsWith.WatchesCompacted, seedsWith.Watches)
	}
	return text
}
