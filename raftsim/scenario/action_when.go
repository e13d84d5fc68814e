package scenario

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/action"
)

// parseWhen reads `EVENT [times N] ACTION`.
func parseWhen(r *reader) (parsedAction, error) {
	if r.depth++; r.depth > action.MaxWhenDepth {
		return parsedAction{}, fmt.Errorf("an action can wait for at most %d events", action.MaxWhenDepth)
	}
	p, err := parsePattern(r)
	if err != nil {
		return parsedAction{}, err
	}
	when := action.When{Pattern: p}
	if when.Times, err = parseTimes(r); err != nil {
		return parsedAction{}, err
	}
	name, err := r.choice("action", actionNames...)
	if err != nil {
		return parsedAction{}, err
	}
	d, err := parseActionArgs(r, name)
	if err != nil {
		return parsedAction{}, fmt.Errorf("%s: %w", name, err)
	}
	when.Action = d.action
	return parsedAction{action: when, text: strings.TrimSuffix(when.String(), d.action.String()) + d.format()}, nil
}
