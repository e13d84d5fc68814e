package scenario

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Caption is a line of narration that the playground shows when playback reaches virtual time At.
type Caption struct {
	At   unit.Time
	Text string
}

// Mark is a bookmark in a run: a virtual time named by an `at TIME mark NAME` line.
type Mark struct {
	At   unit.Time
	Name string
}

// PositionMark is the name of the mark that ends a run's setup. Until then, the lab's Story pane shows only captions.
const PositionMark = "position"

// lesson holds a scenario's captions and bookmarks. They don't affect the run.
type lesson struct {
	captions []Caption
	marks    []Mark
	// markTimes indexes marks by name.
	markTimes map[string]unit.Time
}

// Captions returns the narration from the `at TIME say` lines, in order of time.
func (s *Scenario) Captions() []Caption { return slices.Clone(s.lesson.captions) }

// Marks returns the bookmarks from the `at TIME mark` lines, in order of time.
func (s *Scenario) Marks() []Mark { return slices.Clone(s.lesson.marks) }

// lessonStatements lists the parsers of the `at TIME` lines that only annotate a run: `say` and `mark`.
var lessonStatements = []keywordParser[string]{
	{"say", parseSayStatement},
	{"mark", parseMarkStatement},
}

// parseSayStatement reads the TEXT of `at TIME say TEXT`, a caption to show during playback.
func parseSayStatement(r *parser) string {
	text := r.nonEmpty("a sentence in quotes")
	r.sc.lesson.captions = append(r.sc.lesson.captions, Caption{r.line.at, text})
	return kv.Quote(text)
}

// parseMarkStatement reads the NAME of `at TIME mark NAME`, which bookmarks a point in the run.
func parseMarkStatement(r *parser) string {
	name := r.nonEmpty("a name for the moment")
	if at, exists := r.sc.lesson.markTimes[name]; exists {
		r.failf("there is already a mark %s at %v", syntax.Quote(name), at)
	}
	r.sc.lesson.markTimes[name] = r.line.at
	r.sc.lesson.marks = append(r.sc.lesson.marks, Mark{r.line.at, name})
	return kv.Quote(name)
}
