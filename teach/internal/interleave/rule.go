package interleave

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// check is one way to violate a rule, and the words for it.
type check struct {
	never *Expr
	say   Text
	// victim is the name of the harmed client, and caption says how that client fares.
	victim, caption Text
	// rule has the words that the check lacks.
	rule *check
}

// Harm describes a violation.
type Harm struct {
	// Victim is an index into Task.Clients.
	Victim int
	// Text has a few sentences, of which the first is the headline. Caption follows the victim's name.
	Text, Caption string
}

// Harm returns how the step violates a rule, or nil if it does not.
func (s *Step) Harm() *Harm {
	c := s.violated
	if c == nil {
		return nil
	}

	victim := s.Before.Task.clientIndex(cmp.Or(c.victim.Format(s), c.rule.victim.Format(s)))
	if victim < 0 {
		victim = s.Move.Client
	}
	return &Harm{
		Victim:  victim,
		Text:    cmp.Or(c.say.Format(s), c.rule.say.Format(s)),
		Caption: cmp.Or(c.caption.Format(s), c.rule.caption.Format(s), "is harmed"),
	}
}

// stuck returns a violation of the built-in rule that every client finishes its program.
func stuck(format string, args ...any) *check {
	return &check{rule: &check{say: Text{literal(fmt.Sprintf(format, args...))}, caption: Text{literal("is stuck")}}}
}

// updateCounters applies the task's "count" and "remember" lines to the acting client.
func (s *Step) updateCounters() {
	c := &s.After.Clients[s.Move.Client]
	for i, counter := range s.Before.Task.counters {
		if !counter.when.Holds(s) {
			continue
		}
		n := c.counts[i] + 1
		if counter.value != nil {
			n, _ = toNumber(counter.value.eval(s.scope()))
		}
		c.counts = slices.Clone(c.counts)
		c.counts[i] = n
	}
}

// firstViolation returns the first check that the step violates, or nil.
func (s *Step) firstViolation() *check {
	for _, c := range s.Before.Task.checks {
		if c.never.Holds(s) {
			return c
		}
	}
	return nil
}

// parseRule reads a `rule` line.
func (p *parser) parseRule(line SourceLine) {
	rule := &check{say: Text{literal("The last step violates a rule. " + line.Text)}}
	p.Rules = append(p.Rules, line.Text)
	p.rule, p.described = rule, rule
	p.later(line, func() error {
		if !slices.ContainsFunc(p.checks, func(c *check) bool { return c.rule == rule }) {
			return errors.New(`nothing can violate this rule: add a line "never CONDITION" after it`)
		}
		return nil
	})
}

// parseNever reads `never CONDITION`.
func (p *parser) parseNever(line SourceLine) error {
	if p.rule == nil {
		return errors.New(`expected a "rule" line before "never"`)
	}

	c := &check{rule: p.rule}
	p.checks = append(p.checks, c)
	p.described = c
	p.later(line, func() (err error) {
		c.never, err = p.ParseExpr(line.Text)
		return err
	})
	return nil
}

// parseHarm reads `say TEXT` or `harms NAME: CAPTION`.
func (p *parser) parseHarm(line SourceLine) error {
	c := p.described
	if c == nil {
		return fmt.Errorf(`expected a "rule", "never" or "limit" line before %q`, line.Keyword)
	}
	parseInto := func(text *Text, source string) {
		p.later(line, func() (err error) {
			*text, err = p.ParseText(source)
			return err
		})
	}

	if line.Keyword == "say" {
		parseInto(&c.say, line.Text)
		return nil
	}
	victim, caption, found := strings.Cut(line.Text, ": ")
	if !found || (!strings.HasPrefix(victim, "{") && p.clientIndex(victim) < 0) {
		return errors.New(`expected a client and a caption, as in "harms {ME}: goes hungry"`)
	}
	parseInto(&c.victim, victim)
	parseInto(&c.caption, caption)
	return nil
}
