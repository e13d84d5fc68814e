// Package tasks dispatches the commands of the playground's second engine, which runs task files of package interleave
// on the store alone. tools/tsgen generates the TypeScript types from [Command] and [Reply].
package tasks

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/teach/exercises"
	"github.com/castaway-kv/castaway/teach/storeplay"
)

// Op says what a command does.
type Op string

// The operations.
const (
	// Describe parses the exercise in Source, and returns Exercise.
	Describe Op = "describe"
	// Check begins to check Answer against the exercise in Source, and returns Mistakes or Result. It replaces any
	// earlier check.
	Check Op = "check"
	// Continue does more of a check that is running, and returns Result.
	Continue Op = "continue"
	// ShowSquare returns the Schedule for the element Index of Result.Squares.
	ShowSquare Op = "showSquare"
	// ShowRule returns the shortest Schedule that violates the element Index of Result.Rules.
	ShowRule Op = "showRule"
	// Play makes Moves in the lesson in Source, and returns Lesson.
	Play Op = "play"
)

// Command is a request from the page.
type Command struct {
	Op Op `json:"op"`
	// Source is the text of a task file.
	Source string           `json:"source,omitempty"`
	Answer []exercises.Line `json:"answer,omitempty"`
	Index  int              `json:"index,omitempty"`
	Moves  []string         `json:"moves,omitempty"`
}

// Reply is the response to a command. Only the fields that the Op names are set, or else Problem.
type Reply struct {
	Problem  string              `json:"problem,omitempty"`
	Exercise *exercises.Exercise `json:"exercise,omitempty"`
	Mistakes []exercises.Mistake `json:"mistakes,omitempty"`
	Result   *exercises.Result   `json:"result,omitempty"`
	Schedule *exercises.Schedule `json:"schedule,omitempty"`
	Lesson   *storeplay.View     `json:"lesson,omitempty"`
}

// Engine executes commands. The zero value is ready to use.
type Engine struct {
	check *exercises.Check
}

// Call executes a command in JSON, and returns the reply in JSON.
func (e *Engine) Call(command []byte) []byte {
	var c Command
	var reply Reply
	err := json.Unmarshal(command, &c)
	if err == nil {
		reply, err = e.do(c)
	}
	if err != nil {
		reply = Reply{Problem: err.Error()}
	}

	data, err := json.Marshal(reply)
	if err != nil {
		panic(fmt.Sprintf("tasks: encoding a reply: %v", err))
	}
	return data
}

func (e *Engine) do(c Command) (r Reply, err error) {
	if e.check == nil && (c.Op == Continue || c.Op == ShowSquare || c.Op == ShowRule) {
		return r, errors.New("no answer has been checked")
	}

	switch c.Op {
	case Describe, Check:
		return e.open(c)
	case Continue:
		r.Result = e.check.Advance()
	case ShowSquare:
		r.Schedule, err = e.check.Square(c.Index)
	case ShowRule:
		r.Schedule, err = e.check.Rule(c.Index)
	case Play:
		r.Lesson, err = storeplay.Play(c.Source, c.Moves)
	default:
		err = fmt.Errorf("unknown operation %q", c.Op)
	}
	return r, err
}

func (e *Engine) open(c Command) (r Reply, err error) {
	task, err := exercises.Parse(c.Source)
	if err != nil {
		return r, err
	}
	if c.Op == Describe {
		r.Exercise, err = exercises.Describe(task)
		return r, err
	}

	e.check, r.Mistakes, err = exercises.NewCheck(task, c.Answer)
	if e.check != nil {
		r.Result = e.check.Advance()
	}
	return r, err
}
