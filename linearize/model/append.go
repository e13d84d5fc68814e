package model

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

type appendInput struct {
	f     string // get, put or append
	key   string
	value string
}

// grown is the value of a key. If unknownPrefix is set, text follows an initial value that no response has shown yet.
type grown struct {
	text string
	open bool
}

// String returns the text.
func (g grown) String() string {
	if g.open {
		return "…" + g.text
	}
	return g.text
}

// appendKV maps keys to strings that can be read, set, or appended to. All are initially empty. It is the store of
// MIT 6.824's labs and of porcupine's kv histories.
var appendKV = linearize.Model[grown, appendInput, string]{
	Step: func(s grown, in appendInput, out *string) (grown, bool) {
		switch in.f {
		case "put":
			return grown{text: in.value}, true
		case "append":
			return grown{s.text + in.value, s.open}, true
		}
		if s.open && out != nil {
			return grown{text: *out}, strings.HasSuffix(*out, s.text)
		}
		return s, out == nil || *out == s.text
	},
	Hash:      func(s grown) uint64 { return hashText(s.text) },
	Partition: func(in appendInput) string { return in.key },
	ReadOnly:  func(in appendInput, _ *string) bool { return in.f == "get" },
	Feasible:  prefixes,
	Describe: func(in appendInput, out *string) string {
		words := fmt.Sprintf("%s %s", in.f, in.key)
		if in.f != "get" {
			words += " " + shorten(in.value)
		}
		switch {
		case out == nil:
			return words + ": no answer"
		case in.f == "get":
			return words + ": " + shorten(*out)
		}
		return words + ": ok"
	},
}

// prefixes implements Model.Feasible. Without puts, a value only grows, so every state is a prefix or an extension of
// the longest value that was read.
func prefixes(ops []linearize.Event[appendInput, string]) func(grown) bool {
	longest := ""
	for _, op := range ops {
		switch op.Input.f {
		case "put":
			return nil
		case "get":
			if op.Outcome == linearize.Answered && len(op.Output) > len(longest) {
				longest = op.Output
			}
		}
	}
	return func(s grown) bool {
		return s.open || strings.HasPrefix(longest, s.text) || strings.HasPrefix(s.text, longest)
	}
}

// appendKVs reads histories for appendKV.
func appendKVs([]history.Entry, Initial) *reading[grown, appendInput, string] {
	return &reading[grown, appendInput, string]{model: appendKV, parse: parseAppend, begin: func(s start) (grown, error) {
		if s.observed || s.value == nil {
			return grown{open: s.observed}, nil
		}
		return grown{text: history.Text(s.value)}, nil
	}}
}

func parseAppend(e *history.Entry) (in appendInput, out string, err error) {
	in = appendInput{f: e.F, key: e.Key}
	switch e.F {
	case "get", "read":
		in.f = "get"
		result, err := readValue(e)
		switch result.(type) {
		case nil:
			return in, "", err
		case []any, map[string]any:
			return in, "", fmt.Errorf("the answer of %s must be a text, found %s", e.F, history.Text(result))
		}
		return in, history.Text(result), err
	case "put", "write":
		in.f = "put"
	}
	if e.Value == nil {
		return in, out, fmt.Errorf("%s needs a value", e.F)
	}
	in.value = history.Text(e.Value)
	return in, out, acknowledged(e)
}

// shorten shows only the end of a long value, because that is where appended values differ.
func shorten(s string) string {
	const most = 40
	if len(s) > most {
		return fmt.Sprintf("…%q", s[len(s)-most:])
	}
	return fmt.Sprintf("%q", s)
}
