package model

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// changedSet is the result of an add or a remove in the strict reading: whether it changed the set.
type changedSet bool

// neverRan matches the errors of a dequeue or pop that didn't reach the data. Any other might mean that it found
// nothing, so an unfamiliar wording leads to a question instead of a pass.
var neverRan = regexp.MustCompile(`(?i)connect|timed?.?out|unavailable|leader`)

// ReadStrictly interprets the responses that might say more than whether an operation took effect: a boolean from a
// set's add or remove, a dequeue or pop that failed, and a transfer that a bank has accepted. It returns a model and a
// copy of entries in which they do, and a clause that states what they then mean. For a bank, only the model
// differs. For other models, it returns n, entries, and "" if there are no such responses.
func (n Named) ReadStrictly(entries []history.Entry) (_ Named, strict []history.Entry, meaning string) {
	if n.Name == "bank" {
		n.prepare = prepareWith(bank{}.adapter)
		return n, entries, "no account may be overdrawn"
	}

	strict = entries
	for i := range entries {
		e := entries[i]
		hasChanged, isBoolean := e.Result.(bool)
		isFailedRemoval := (e.F == "dequeue" || e.F == "pop") && e.Outcome == linearize.Refused
		isFirst := meaning == ""
		switch {
		case n.Name == "set" && e.F != "contains" && isBoolean && (e.HasResultField || e.Value != e.Result):
			e.Result = changedSet(hasChanged)
			meaning = "true from add or remove means that the set changed"
		case isFailedRemoval && !neverRan.MatchString(fmt.Sprint(e.Err)):
			e.Outcome, e.Value, e.Err = linearize.Completed, nil, nil
			meaning = "a " + e.F + " that failed without another cause found the " + n.Name + " empty"
		default:
			continue
		}

		if isFirst {
			strict = slices.Clone(entries)
		}
		strict[i] = e
	}
	return n, strict, meaning
}
