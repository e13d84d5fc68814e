package steps

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/text/escape"
)

// Hazard is an observation that often explains a failure, with the few steps that show it. Package hazard finds them.
type Hazard struct {
	Kind, Headline string
	// Site distinguishes the hazard from others of its kind, and is the same in every run of a program.
	Site  string
	Steps []Citation
}

// Citation is a step of a hazard.
type Citation struct {
	// Fact is the fact behind the same step in the full list, if it has one.
	Fact        FactID
	At          time.Duration
	Actor, Text string
	// Line is zero if the step has no line in the program.
	Line    Line
	IsFault bool `json:",omitempty"`
}

// IsLike reports whether two hazards, usually from different runs, have the same kind and call sites.
func (h Hazard) IsLike(other Hazard) bool { return h.Kind == other.Kind && h.Site == other.Site }

// Quotes returns the code at the hazard's first and last lines, as far as it can be read.
func (h Hazard) Quotes() (quotes []Quote) {
	cited := lists.Without(h.Steps, func(c Citation) bool { return c.Line.File == "" })
	for i, c := range cited {
		isFirst := i == 0 && c.Line != cited[len(cited)-1].Line
		if !isFirst && i < len(cited)-1 {
			continue
		}
		if q, ok := NewQuote(c.Actor+" at "+c.Time(), c.Line.File, c.Line.Number); ok {
			quotes = append(quotes, q)
		}
	}
	return quotes
}

// cites reports whether s is one of the hazard's steps. h may be nil.
func (h *Hazard) cites(s Step) bool {
	return h != nil && s.Fact != 0 && slices.ContainsFunc(h.Steps, func(c Citation) bool { return c.Fact == s.Fact })
}

// String returns the headline and a table of the steps, with a star at the faults.
func (h Hazard) String() string {
	// Longer texts, such as those of faults, stick out instead of pushing every line number off the screen.
	const maxAligned = 72
	var timeWidth, actorWidth, textWidth int
	for _, c := range h.Steps {
		timeWidth = max(timeWidth, len(c.Time()))
		actorWidth = max(actorWidth, utf8.RuneCountInString(c.Actor))
		if n := utf8.RuneCountInString(c.Text); n <= maxAligned && c.Place() != "" {
			textWidth = max(textWidth, n)
		}
	}

	text := escape.Line(h.Headline) + "\n"
	for _, c := range h.Steps {
		mark := ' '
		if c.IsFault {
			mark = '*'
		}
		line := fmt.Sprintf("  %c %*s  %-*s  %-*s  %s",
			mark, timeWidth, c.Time(), actorWidth, c.Actor, textWidth, c.Text, c.Place())
		text += escape.Line(strings.TrimRight(line, " ")) + "\n"
	}
	return text
}

// Time returns the time of the step, such as "1.28s".
func (c Citation) Time() string { return fmt.Sprintf("%.2fs", c.At.Seconds()) }

// Place returns the line of the step, such as "lock.go:29", or "".
func (c Citation) Place() string {
	if c.Line.File == "" {
		return ""
	}
	return fmt.Sprint(path.Base(c.Line.File), ":", c.Line.Number)
}

func citedFacts(hazards []Hazard) map[FactID]bool {
	cited := map[FactID]bool{}
	for _, h := range hazards {
		for _, c := range h.Steps {
			cited[c.Fact] = c.Fact != 0
		}
	}
	return cited
}

// Citing returns a copy of l in which the steps of the hazards are exempt from folding.
func (l List) Citing(hazards []Hazard) List {
	cited := citedFacts(hazards)
	l = slices.Clone(l)
	for i := range l {
		l[i].IsCited = cited[l[i].Fact]
	}
	return l
}
