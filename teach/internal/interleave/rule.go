package interleave

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// clause is one way to violate a rule, and the words for it.
type clause struct {
	never *Expr
	// headline is the first sentence of a "say" line, and explanation the rest.
	headline, explanation Text
	// victim is the name of the harmed client, and caption says how that client fares.
	victim, caption Text
	// rule has the words that the clause lacks.
	rule *clause
}

// Harm describes a violation.
type Harm struct {
	// Victim is an index into Task.Clients.
	Victim int
	// Headline is one sentence. Caption follows the victim's name.
	Headline, Explanation, Caption string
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
	said := c
	if said.headline == nil {
		said = c.rule
	}
	return &Harm{
		Victim:      victim,
		Headline:    said.headline.Format(s),
		Explanation: said.explanation.Format(s),
		Caption:     cmp.Or(c.caption.Format(s), c.rule.caption.Format(s), "is harmed"),
	}
}

// stuck returns a violation of the built-in rule that every client finishes its program.
func stuck(headline string, reason any) *clause {
	return &clause{rule: &clause{
		headline: Text{literal(headline)}, explanation: Text{literal(fmt.Sprintf("Reason: %v.", reason))},
		caption: Text{literal("is stuck")},
	}}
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

// firstViolation returns the first clause that the step violates, or nil.
func (s *Step) firstViolation() *clause {
	for _, c := range s.Before.Task.clauses {
		if c.never.Holds(s) {
			return c
		}
	}
	return nil
}

// parseRule reads a `rule` line.
func (p *parser) parseRule(line SourceLine) {
	rule := &clause{headline: Text{literal("The last step violates a rule.")}, explanation: Text{literal(line.Text)}}
	p.Rules = append(p.Rules, line.Text)
	p.rule, p.described = rule, rule
	p.later(line, func() error {
		if !slices.ContainsFunc(p.clauses, func(c *clause) bool { return c.rule == rule }) {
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

	c := &clause{rule: p.rule}
	p.clauses = append(p.clauses, c)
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
		_, rest, _ := strings.Cut(line.Text, ". ")
		parseInto(&c.headline, strings.TrimSuffix(line.Text, " "+rest))
		parseInto(&c.explanation, rest)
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
