package steps

import (
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
)

// Report describes a run or a schedule that has not passed.
type Report struct {
	// Test is the name of the test, Output how it has failed, and Command what repeats the failure.
	Test, Verdict, Output, Command string
	// Log is what the program has printed besides, or "".
	Log string
	// Faults has whole lines about the faults that the failure needs, or is "".
	Faults string
	Steps  List
	// Hazard, unless it is nil, leads the report.
	Hazard *Hazard
	// IsBrief limits the text to the steps of Hazard, or else to maxBriefSteps of Steps.
	IsBrief bool
	// Regression has the lines of a test that keeps the failure, and Acceptance those of an option that accepts it.
	// Both may be "". Only the page shows Quotes.
	Regression, Acceptance string
	Quotes                 []Quote
	// IsSchedule is set under Explore.
	IsSchedule bool
}

// Quote is a line of the program, with those around it. Each line ends with a newline.
type Quote struct{ Title, Place, Before, Line, After string }

// NewQuote returns false if the file can't be read, or lacks that line.
func NewQuote(title, file string, line int) (Quote, bool) {
	const context = 3
	text, _ := os.ReadFile(file)
	all := slices.Collect(strings.Lines(string(text)))
	if line < 1 || line > len(all) {
		return Quote{}, false
	}

	return Quote{
		Title: title, Place: fmt.Sprint(path.Base(file), ":", line), Line: all[line-1],
		Before: strings.Join(all[max(0, line-1-context):line-1], ""),
		After:  strings.Join(all[line:min(len(all), line+context)], ""),
	}, true
}

// Marked says what the steps with IsFault are.
func (r Report) Marked() string {
	if r.IsSchedule {
		return "a deviation"
	}
	return "the start or end of a fault"
}

// HidesSteps reports whether IsBrief leaves any steps out of the text.
func (r Report) HidesSteps() bool {
	return r.IsBrief && (r.Hazard != nil || len(r.Steps) > maxBriefSteps)
}

// String returns the failure, its hazard, its faults, its steps, and the end of the log.
func (r Report) String() string {
	text := r.Verdict + "\n" + Indent(r.Output)
	if r.Hazard != nil {
		text += r.Hazard.String()
	}
	text += r.Faults
	if len(r.Steps) > 0 && (r.Hazard == nil || !r.IsBrief) {
		text += "What happened (* marks " + r.Marked() + "):\n"
		if r.IsBrief {
			text += r.Steps.brief()
		} else {
			text += r.Steps.String()
		}
	}

	const maxLogLines = 20
	if lines := slices.Collect(strings.Lines(r.Log)); len(lines) > maxLogLines {
		text += "The end of the program's log (the HTML report shows more):\n"
		text += Indent(strings.Join(lines[len(lines)-maxLogLines:], ""))
	} else if len(lines) > 0 {
		text += "The program's log:\n" + Indent(r.Log)
	}
	return text
}

// Indent returns the lines of a text, each with four spaces before it and a newline after it.
func Indent(text string) string {
	var indented strings.Builder
	for line := range strings.Lines(text) {
		indented.WriteString("    " + strings.TrimSuffix(line, "\n") + "\n")
	}
	return indented.String()
}
