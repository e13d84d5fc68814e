package protocol

import (
	"errors"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/report/display"
)

// MaxProblemLength is the maximum length of an error message, in characters.
const MaxProblemLength = 400

// NewProblem converts err for the UI, keeping the line and column of a scenario error.
func NewProblem(err error) *Problem {
	p := &Problem{Text: err.Error()}
	if at, ok := errors.AsType[*scenario.Error](err); ok {
		p = &Problem{Line: at.Line, Column: at.Column, Text: at.Text}
	}
	p.Text = display.Truncate(p.Text, MaxProblemLength)
	return p
}
