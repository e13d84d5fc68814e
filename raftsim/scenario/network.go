package scenario

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// linkSettings are the settings of `network` and of the action `link`.
var linkSettings = []setting[action.Link]{
	{
		"latency", parseLatency,
		fieldDiff(action.Latency.String, func(l *action.Link) *action.Latency { return &l.Latency }),
	},
	probabilitySetting("drop", func(l *action.Link) *unit.PerMillion { return &l.Drop }),
	probabilitySetting("duplicate", func(l *action.Link) *unit.PerMillion { return &l.Duplicate }),
	probabilitySetting("reorder", func(l *action.Link) *unit.PerMillion { return &l.Reorder }),
	newSetting("bandwidth", "bytes per second such as 1MiB, or "+action.Unlimited, parseBandwidth, formatBandwidth,
		func(l *action.Link) *int64 { return &l.Bandwidth }),
}

// latencyShapes lists the latency distributions. The first one is the default.
var latencyShapes = []random.Shape{random.Uniform, random.Normal, random.HeavyTail}

// parseLatency reads a range of times, and optionally a shape.
func parseLatency(r *parser) (string, func(*action.Link), error) {
	spread, err := parseWord(r, "a time such as 5ms, or 1ms..5ms", unit.ParseRange)
	if err != nil {
		return "", nil, err
	}
	latency := action.Latency{Range: spread}
	if names := syntax.Names(latencyShapes); slices.Contains(names, r.Peek()) {
		name, _ := r.Next("")
		latency.Shape = latencyShapes[slices.Index(names, name)]
	} else if near := syntax.Nearest(r.Peek(), names); near != "" {
		name, _ := r.Next("")
		return "", nil, syntax.UnknownWord("shape", name, names)
	}
	if spread.Min < action.MinLatency {
		return "", nil, fmt.Errorf("expected a latency of at least %v", action.MinLatency)
	}
	return latency.String(), func(l *action.Link) { l.Latency = latency }, nil
}

func parseBandwidth(text string) (int64, error) {
	if text == action.Unlimited {
		return 0, nil
	}
	n, err := unit.ParseSize(text)
	if err == nil && n == 0 {
		err = fmt.Errorf("expected more than 0, or %s", action.Unlimited)
	}
	return n, err
}

func formatBandwidth(n int64) string {
	if n == 0 {
		return action.Unlimited
	}
	return unit.FormatSize(n)
}

// networkStatement is `network SETTINGS`.
type networkStatement []parsedSetting[action.Link]

func parseNetwork(r *parser) (statement, error) {
	if r.Done() {
		return nil, fmt.Errorf("the line ends too early: expected %s", syntax.OneOf(settingNames(linkSettings)))
	}
	list, err := parseSettings(r, "setting", linkSettings)
	return networkStatement(list), err
}

func (s networkStatement) format() string { return "network" + formatSettings(s) }

func (s networkStatement) apply(sc *Scenario) error {
	for _, c := range s {
		c.set(&sc.config.Network)
	}
	return nil
}
