// Package tasks dispatches the commands of the playground's second engine, which runs task files of package interleave
// on the store alone. tools/tsgen generates the TypeScript types from [Command] and [Reply].
package tasks

import (
	"encoding/json"
	"fmt"

	"github.com/castaway-kv/castaway/teach/exercises"
)

// Command is a request from the page.
type Command struct {
	// Source is the text of a task file.
	Source string           `json:"source"`
	Query  *exercises.Query `json:"query,omitempty"`
}

// Reply has one of its fields set: Response for a command with a query, Page for one without, or else Problem.
type Reply struct {
	Problem  string              `json:"problem,omitempty"`
	Page     *exercises.Page     `json:"page,omitempty"`
	Response *exercises.Response `json:"response,omitempty"`
}

// Engine executes commands. The zero value is ready to use.
type Engine struct {
	player exercises.Player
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
	if c.Query != nil {
		r.Response, err = e.player.Play(c.Source, *c.Query)
		return r, err
	}

	task, err := exercises.Parse(c.Source)
	if err != nil {
		return r, err
	}
	return Reply{Page: task.Page()}, nil
}
