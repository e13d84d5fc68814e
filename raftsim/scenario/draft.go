package scenario

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Draft is a scenario that's being edited. It doesn't have to be valid until [Draft.Parse] is called, so it can lack a
// client that its actions use, for example. Its methods return edited copies and never modify the original.
// It serves Castaway's own tools, and is not a supported API.
//
// A comment above a statement moves and disappears with that statement. Comments on `run`, above it, or at the end of
// the file aren't kept.
type Draft struct {
	// Heading contains the lines of the opening comment, which directly follows the version line.
	Heading []string
	// Setup describes the cluster and its clients.
	Setup []Statement
	// Timed contains the actions, captions, marks, and inputs, in order of time.
	Timed []Statement
	// Length is the duration of the run.
	Length unit.Time
	// Checks contains what follows `run`: expectations, goals, and variants.
	Checks []Statement
}

// Draft returns the statements of s for editing.
func (s *Scenario) Draft() Draft {
	d := Draft{Length: s.length}
	var above []Statement
	for i := 1; i < len(s.lines); i++ {
		st := s.statement(i)
		isComment := st.Keyword == "" && !st.IsInput()
		switch {
		case isComment && st.Comment != "" && i == len(d.Heading)+1:
			d.Heading = append(d.Heading, st.Comment)
		case isComment:
			above = append(above, st)
		case st.Keyword == "run":
			above = nil
		default:
			st.above, above = above, nil
			section := d.sectionOf(st)
			*section = append(*section, st)
		}
	}
	sortByTime(d.Timed) // the parser doesn't check the order of inputs
	return d
}

// sectionOf returns the list in d that st belongs to.
func (d *Draft) sectionOf(st Statement) *[]Statement {
	if st.IsTimed() {
		return &d.Timed
	}
	if kind := findStatementKind(st.Keyword); kind != nil && kind.phase == phaseExpectations {
		return &d.Checks
	}
	return &d.Setup
}

func sortByTime(list []Statement) {
	slices.SortStableFunc(list, func(a, b Statement) int { return cmp.Compare(a.At, b.At) })
}

// Statements yields every line of the draft, like [Scenario.Statements].
func (d Draft) Statements() iter.Seq[Statement] {
	start := []Statement{NewStatement(versionLine)}
	for _, comment := range d.Heading {
		start = append(start, Statement{Comment: comment})
	}
	run := []Statement{NewStatement("run " + d.Length.String())}

	return func(yield func(Statement) bool) {
		for _, st := range slices.Concat(start, d.Setup, d.Timed, run, d.Checks) {
			for _, line := range append(slices.Clip(st.above), st) {
				if !yield(line) {
					return
				}
			}
		}
	}
}

// String returns the draft as the text of a scenario, in canonical form.
func (d Draft) String() string {
	var text strings.Builder
	for st := range d.Statements() {
		text.WriteString(st.String() + "\n")
	}
	return text.String()
}

// Parse returns the draft as a scenario. The error is an *Error whose position refers to [Draft.String].
func (d Draft) Parse() (*Scenario, error) { return Parse(d.String()) }

// LastTime returns the time of the last of d.Timed, or 0 if there is none.
func (d Draft) LastTime() unit.Time {
	if len(d.Timed) == 0 {
		return 0
	}
	return d.Timed[len(d.Timed)-1].At
}

// Description returns the opening comment as one paragraph. If the draft has an Answer, this is the question.
func (d Draft) Description() string { return strings.Join(d.Heading, " ") }

// Answer returns the caption that's marked with [AnswerComment], or false if there is none.
func (d Draft) Answer() (Statement, bool) { return d.findTimed(Statement.IsAnswer) }

// Proof returns the caption that's marked with [ProofComment], or false if there is none.
func (d Draft) Proof() (Statement, bool) { return d.findTimed(Statement.IsProof) }

func (d Draft) findTimed(matches func(Statement) bool) (Statement, bool) {
	i := slices.IndexFunc(d.Timed, matches)
	if i < 0 {
		return Statement{}, false
	}
	return d.Timed[i], true
}

// HasSetting reports whether d.Setup contains a statement like st, whatever its comment.
func (d Draft) HasSetting(st Statement) bool {
	return slices.ContainsFunc(d.Setup, func(own Statement) bool { return own.Equal(st.WithComment(own.Comment)) })
}

// With returns d with more statements, each placed at the end of its section or after others with the same time.
func (d Draft) With(statements ...Statement) Draft {
	d.Setup, d.Timed, d.Checks = slices.Clone(d.Setup), slices.Clone(d.Timed), slices.Clone(d.Checks)
	for _, st := range statements {
		section := d.sectionOf(st)
		*section = append(*section, st)
	}
	sortByTime(d.Timed)
	return d
}

// Without returns d without the statements that match.
func (d Draft) Without(matches func(Statement) bool) Draft {
	for _, section := range []*[]Statement{&d.Setup, &d.Timed, &d.Checks} {
		*section = lists.Without(*section, matches)
	}
	return d
}

// WithoutKeywords returns d without the statements that begin with any of the keywords.
func (d Draft) WithoutKeywords(keywords ...string) Draft {
	return d.Without(func(st Statement) bool { return slices.Contains(keywords, st.Keyword) })
}

// Edit returns d with each statement replaced by the result of edit, which must keep the keyword and the time.
func (d Draft) Edit(edit func(Statement) Statement) Draft {
	for _, section := range []*[]Statement{&d.Setup, &d.Timed, &d.Checks} {
		*section = lists.Map(*section, edit)
	}
	return d
}

// WithoutComments returns d without any comments, including its heading and its inputs.
func (d Draft) WithoutComments() Draft {
	d.Heading = nil
	return d.Without(Statement.IsInput).Edit(func(st Statement) Statement {
		st.above = nil
		return st.WithComment("")
	})
}

// setsSameAs reports whether st and other can't both be in a scenario: they're the same setting, or the same rule.
func (st Statement) setsSameAs(other Statement) bool {
	if st.Keyword != other.Keyword {
		return false
	}
	if st.Keyword == "rule" {
		return st.subject() == other.subject()
	}
	return !st.isRepeatable()
}

func (st Statement) isRepeatable() bool {
	kind := findStatementKind(st.Keyword)
	return kind != nil && kind.repeatable
}

// WithSetting returns d with st in place of the same setting or rule. If d has none, it adds st.
func (d Draft) WithSetting(st Statement) Draft {
	i := slices.IndexFunc(d.Setup, st.setsSameAs)
	if i < 0 {
		return d.With(st)
	}

	st.above = d.Setup[i].above
	d.Setup = slices.Clone(d.Setup)
	d.Setup[i] = st
	return d
}

// WithoutSetting returns d without the setting or rule that st sets, whatever its value.
func (d Draft) WithoutSetting(st Statement) Draft { return d.Without(st.setsSameAs) }

// setting returns the statement in d.Setup that sets the same as standard, or else standard.
func (d Draft) setting(standard Statement) Statement {
	if i := slices.IndexFunc(d.Setup, standard.setsSameAs); i >= 0 {
		return d.Setup[i]
	}
	return standard
}

// WithOption returns d with an option of the `rules` statement, such as "pre-vote", turned on or off.
func (d Draft) WithOption(name string, isOn bool) Draft {
	option := namedText{name, name}
	if !isOn {
		option.text = disableOptionPrefix + name
	}
	rules := d.setting(NewStatement("rules " + rulesEtcd))
	return d.WithSetting(rules.replaceSettings([]string{name}, option).WithComment(""))
}

// Timing returns the values of the `timing` statement, with defaults for any that it omits.
func (d Draft) Timing() raftsim.Timing {
	standard := raftsim.DefaultConfig(defaultMembers).Timing
	return *cmp.Or(d.setting(Statement{Keyword: "timing"}).parts.timing, &standard)
}

// WithTiming returns d with a `timing` statement that sets the given values.
func (d Draft) WithTiming(timing raftsim.Timing) Draft {
	defaults := raftsim.DefaultConfig(defaultMembers)
	defaults.Timing.Election = unit.Range{} // always write it, because the statement can't be empty
	changed := formatChanged(clusterSettings("timing", &defaults),
		clusterSettings("timing", &raftsim.Config{Timing: timing}))
	return d.WithSetting(Statement{Keyword: "timing", args: changed, parts: parts{timing: &timing}})
}
