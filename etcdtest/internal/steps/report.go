package steps

import "strings"

// Report describes a run or a schedule that has not passed.
type Report struct {
	// Test is the name of the test, Output what it has printed, and Command what repeats the failure.
	Test, Verdict, Output, Command string
	// Faults has whole lines about the faults that the failure needs, or is "".
	Faults string
	Steps  List
	// IsSchedule is set under Explore.
	IsSchedule bool
	// LabURL opens the run in the playground. It may be "".
	LabURL string
}

// Marked says what the steps with IsFault are.
func (r Report) Marked() string {
	if r.IsSchedule {
		return "a deviation"
	}
	return "a fault, or its end"
}

// String returns the failure, its faults and its steps.
func (r Report) String() string {
	text := r.Verdict + "\n"
	for line := range strings.Lines(r.Output) {
		text += "    " + strings.TrimSuffix(line, "\n") + "\n"
	}

	text += r.Faults
	if len(r.Steps) > 0 {
		text += "What happened (* is " + r.Marked() + "):\n" + r.Steps.String()
	}
	return text
}
