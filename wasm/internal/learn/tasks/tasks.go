// Package tasks dispatches the commands of the playground's second engine, which runs task files of package interleave
// on the store alone. tools/tsgen generates the TypeScript types from [Command] and [Reply].
package tasks

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/internal/text"
	"github.com/castaway-kv/castaway/teach/exercises"
)

// Command is a request from the page.
type Command struct {
	// Source is the text of a task file.
	Source string           `json:"source"`
	Query  *exercises.Query `json:"query,omitempty"`
	// File has the bytes of a task file in base64. If it's set, it replaces Source.
	File string `json:"file,omitempty"`
}

// Reply has one of its fields set: Response for a command with a query, Page for one without, or else Problem.
type Reply struct {
	Problem  string              `json:"problem,omitempty"`
	Page     *exercises.Page     `json:"page,omitempty"`
	Response *exercises.Response `json:"response,omitempty"`
	// Source accompanies Page if the command had a File, and is that file's text.
	Source string `json:"source,omitempty"`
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

	if c.File != "" {
		file := base64.NewDecoder(base64.StdEncoding, strings.NewReader(c.File))
		if c.Source, err = text.Read(file, exercises.MaxSourceBytes); err != nil {
			return r, err
		}
		r.Source = c.Source
	}

	task, err := exercises.Parse(c.Source)
	if err != nil {
		return r, err
	}
	r.Page = task.Page()
	return r, nil
}
