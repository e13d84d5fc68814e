package exercises

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/report/figure"
	"github.com/castaway-kv/castaway/teach/internal/interleave"
)

// narrate describes s.steps[i].
func (s *schedule) narrate(i int) string {
	step := s.steps[i]
	clients := s.state.Task.Clients
	name := clients[step.Move.Client].Name
	kind := step.Move.Kind

	// The task's own sentences don't know what the learner has typed, or what the network does.
	text := s.task.narration.Format(step)
	isTyped := step.Blank() != "" && s.answer.IsTyped()
	if text == "" || isTyped || kind.TimesOut() || kind == interleave.Arrive {
		text = describeMove(step, name)
	}

	if kind != interleave.Arrive && kind != interleave.Crash && isPaused(step.Move.Client, s.steps[:i]) {
		text = name + " wakes up. " + text
	}
	for _, d := range step.Deliveries {
		text += fmt.Sprintf(" The store tells %s: %s.", clients[d.Client].Name, formatEvents(d.Events))
	}
	return text
}

func describeMove(step *interleave.Step, name string) string {
	switch kind := step.Move.Kind; {
	case kind == interleave.Crash:
		return name + " crashes."
	case kind == interleave.Expire && step.Events == nil:
		return name + " dozes off."
	case kind == interleave.Expire:
		return fmt.Sprintf("%s dozes off, and the timer runs out. The store %s.", name, english.List(effectsOf(step)))
	case step.Request == nil && step.Watch == nil:
		return name + "’s request isn’t valid."
	case kind == interleave.LoseRequest:
		return fmt.Sprintf("%s’s request is lost, so %[1]s hears nothing.", name)
	case kind == interleave.Delay:
		return fmt.Sprintf("%s’s request gets stuck on the way, so %[1]s hears nothing.", name)
	case kind == interleave.LoseResponse:
		return describeExecution(step, name, name) + " The response is lost."
	case kind == interleave.Arrive:
		return name + "’s old request finally arrives. " + describeExecution(step, "It", "it")
	default:
		return describeExecution(step, name, name)
	}
}

// describeExecution says what the store has done with a request. subject and object name the client or its request.
func describeExecution(step *interleave.Step, subject, object string) string {
	effects := effectsOf(step)
	sentence := subject + " " + english.List(effects) + "."
	switch {
	case errors.Is(step.Err, kv.ErrCompacted):
		return subject + " asks for history that has been cleared."
	case step.Err != nil:
		return fmt.Sprintf("The store refuses %s: %s.", object, strings.TrimPrefix(step.Err.Error(), "etcdserver: "))
	case step.Failed():
		findings := findingsOf(step)
		failed := findings[slices.IndexFunc(findings, func(f kv.Finding) bool { return f.Failed })]
		refusal := fmt.Sprintf("The store tells %s no: %s.", object, describeFinding(failed))
		if effects == nil {
			return refusal
		}
		return refusal + " " + sentence
	case effects == nil:
		return subject + " doesn’t change any keys."
	default:
		return sentence
	}
}

// effectsOf returns a phrase such as "writes 4 to `n`" for each key that a step has read or written.
func effectsOf(step *interleave.Step) (effects []string) {
	if step.Watch != nil {
		start := formatWatchStart(step.Watch.Start)
		return []string{fmt.Sprintf("listens for changes to `%v` %s", step.Watch.Span, start)}
	}

	addDeletions := func(span kv.Span) {
		for _, e := range step.Events {
			if e.Kind == kv.EventDelete && span.Contains(e.KV.Key) {
				effects = append(effects, fmt.Sprintf("deletes `%s`", e.KV.Key))
			}
		}
	}
	for request, response := range step.Operations() {
		switch r := request.(type) {
		case kv.PutRequest:
			effects = append(effects, fmt.Sprintf("writes %s to `%s`", formatValue(step.After.Get(r.Key).Value), r.Key))
		case kv.DeleteRangeRequest:
			addDeletions(r.Span)
		case kv.LeaseRevokeRequest:
			addDeletions(kv.Prefix(""))
		case kv.RangeRequest:
			effects = append(effects, fmt.Sprintf("finds %s in `%v`", formatRead(response.(kv.RangeResponse)), r.Span))
		case kv.CompactRequest:
			effects = append(effects, fmt.Sprint("clears the history before #", r.Revision))
		default:
			effects = append(effects, "sends `"+figure.FormatRequest(r, step.Before.Task.LeaseOwner)+"`")
		}
	}
	return effects
}

// findingsOf returns the results of the compares, if the store has executed a transaction in the step.
func findingsOf(step *interleave.Step) (findings []kv.Finding) {
	if _, executed := step.Response.(kv.TxnResponse); !executed {
		return nil
	}
	for _, c := range step.Request.(kv.TxnRequest).Compare {
		found, _ := step.Before.Store().Range(kv.RangeRequest{Span: c.Span()}) // the transaction has read the same keys
		findings = append(findings, c.Explain(found.KVs))
	}
	return findings
}

// fieldVerbs join a key to one of its fields.
var fieldVerbs = [...]string{
	kv.TargetValue: "is", kv.TargetCreate: "was created at", kv.TargetMod: "was last changed at",
	kv.TargetVersion: "was written", kv.TargetLease: "has the lease",
}

// describeFinding says what a compare that is false has found.
func describeFinding(f kv.Finding) string {
	if f.Cause == kv.Missing {
		return fmt.Sprintf("`%v` does not exist", f.Span())
	}
	if slices.Contains(drawableFields, f.Target) && f.Operator == kv.Equal && f.Number == 0 {
		return fmt.Sprintf("`%s` exists", f.Pair.Key)
	}

	actual := formatField(f.Target, f.Target.Number(f.Pair), f.Pair.Value)
	text := fmt.Sprintf("`%s` %s %s", f.Pair.Key, fieldVerbs[f.Target], actual)
	if f.Operator == kv.Equal {
		text += ", not " + formatField(f.Target, f.Number, f.Value)
	}
	return text
}

// explainSurprise says why a compare in the learner's transaction did not do what it appears to, or returns "".
func explainSurprise(step *interleave.Step) string {
	if step.Blank() == "" {
		return ""
	}
	for _, f := range findingsOf(step) {
		// People expect a missing key to be like an empty one, or like 0.
		appearsToHold := f.Holds(kv.KeyValue{Version: 1}) || f.Holds(kv.KeyValue{Version: 1, Value: "0"})
		switch {
		case f.Cause == kv.Missing && f.Target == kv.TargetValue && appearsToHold:
			return "A missing key has no value, so every compare of its value is false."
		case f.Cause == kv.WrongField:
			return fmt.Sprintf("%d is the %s of `%s`, not its %s.",
				f.Number, f.Meant.FieldName(), f.Pair.Key, f.Target.FieldName())
		case f.Cause == kv.ByteOrder:
			return fmt.Sprintf("Values are compared as text, not as numbers: “%s” is less than “%s”.",
				min(f.Pair.Value, f.Value), max(f.Pair.Value, f.Value))
		}
	}
	return ""
}
