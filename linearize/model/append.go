package model

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// appendInput is a get, put or append on a key with a string value.
type appendInput struct {
	f     string // get, put or append
	key   string
	value string
	// reads holds the results of all gets in the history, sorted.
	reads *[]string
}

// appendKVModel maps keys to strings that can be read, set, or appended to. All are initially empty. It is the store of
// MIT 6.824's labs and of porcupine's kv histories.
var appendKVModel = linearize.Model[appendState, appendInput, string]{
	Step: func(s appendState, in appendInput, out *string) (appendState, bool) {
		switch {
		case in.f == "put":
			return newAppendState(in.value, *in.reads), true
		case in.f == "append":
			return s.append(in.value, *in.reads), true
		case out == nil:
			return s, true
		case s.unknownPrefix && s.isSuffixOf(*out):
			return newAppendState(*out, *in.reads), true
		}
		return s, s.isRead() && *out == s.text
	},
	Equal:     appendState.equal,
	Hash:      func(s appendState) uint64 { return s.hash },
	Partition: func(in appendInput) string { return in.key },
	ReadOnly:  func(in appendInput, _ *string) bool { return in.f == "get" },
	Feasible:  appendFeasible,
	Describe: func(in appendInput, out *string) string {
		desc := in.f + " " + in.key
		if in.f != "get" {
			desc += " " + quoteSuffix(in.value)
		} else if out != nil {
			return desc + ": " + quoteSuffix(*out)
		}
		return withOutcome(desc, out != nil)
	},
}

// appendFeasible returns a predicate that prunes the search (Model.Feasible), or nil if ops contain a put. Without
// puts a value only grows, so a valid state must be a prefix or an extension of the longest value that was read.
func appendFeasible(ops []linearize.Event[appendInput, string]) func(appendState) bool {
	longest := ""
	for _, op := range ops {
		switch op.Input.f {
		case "put":
			return nil
		case "get":
			if op.Outcome == linearize.Completed && len(op.Output) > len(longest) {
				longest = op.Output
			}
		}
	}

	if longest == "" {
		return nil
	}

	position, _ := slices.BinarySearch(*ops[0].Input.reads, longest)
	return func(s appendState) bool {
		switch {
		case s.unknownPrefix:
			return true
		case s.length <= len(longest):
			return s.from <= position && position < s.to
		}

		// Comparing whole values is slow, so do it only for the append that passes the end of longest.
		hasJustPassedLongest := !s.isRead() && s.length-len(s.rest.text) < len(longest)
		if hasJustPassedLongest {
			return strings.HasPrefix(s.value(), longest)
		}

		// Either the value already reached the end of longest in an earlier state, which was checked, or it matches a
		// longer result from another key. Keeping a state is always safe, because Step still checks every get.
		return true
	}
}

// appendKVAdapter returns a model of strings with get, put and append, and a parser for its operations in history
// files.
func appendKVAdapter(entries []history.Entry, _ Initial) *adapter[appendState, appendInput, string] {
	var reads []string
	for i := range entries {
		if in, out, _ := parseAppend(&entries[i]); in.f == "get" { // parse reports the errors
			reads = append(reads, out)
		}
	}
	slices.Sort(reads)

	return &adapter[appendState, appendInput, string]{
		model: appendKVModel,
		parse: func(e *history.Entry) (appendInput, string, error) {
			in, out, err := parseAppend(e)
			in.reads = &reads
			return in, out, err
		},
		initialState: func(s initialValue) (appendState, error) {
			// observed means that the initial value is unknown until a response reveals it.
			switch {
			case s.observed:
				return appendState{unknownPrefix: true}, nil
			case s.value == nil:
				return newAppendState("", reads), nil
			}
			return newAppendState(history.Text(s.value), reads), nil
		},
	}
}

// parseAppend converts e, a get, put or append, to the model's input. out is the string that a get returned.
func parseAppend(e *history.Entry) (in appendInput, out string, err error) {
	in = appendInput{f: e.F, key: e.Key}
	switch e.F {
	case "get", "read":
		in.f = "get"
		result, err := readResult(e)
		switch result.(type) {
		case nil:
			// A missing key reads as the empty string.
			return in, "", err
		case []any, map[string]any:
			return in, "", fmt.Errorf("the result of %s must be a string, found %s", e.F, history.Text(result))
		}
		return in, history.Text(result), err
	case "put", "write":
		in.f = "put"
	}

	if e.Value == nil {
		return in, out, fmt.Errorf("%s needs a value", e.F)
	}
	in.value = history.Text(e.Value)
	return in, out, expectAck(e)
}

// quoteSuffix quotes s. If s is long, it keeps only the end, because that is where appended values differ.
func quoteSuffix(s string) string {
	const maxBytes = 40
	if len(s) > maxBytes {
		return fmt.Sprintf("…%q", s[len(s)-maxBytes:])
	}
	return fmt.Sprintf("%q", s)
}
