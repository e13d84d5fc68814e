// Package terminal is the engine of the Terminal page: it connects the shell and etcdctl of wasm/internal to the
// page and to a node. tools/tsgen generates the TypeScript types from [Command] and [Message].
package terminal

import (
	"encoding/json"
	"fmt"

	"github.com/castaway-kv/castaway/wasm/internal/term/board"
	"github.com/castaway-kv/castaway/wasm/internal/term/ctl"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
)

// Op says what a command does.
type Op string

// The operations.
const (
	// Input enters Text, followed by Enter. Several lines are a paste.
	Input Op = "input"
	// Interrupt is Ctrl-C for Job.
	Interrupt Op = "interrupt"
	// EOF is Ctrl-D.
	EOF Op = "eof"
	// Complete returns Completions for the last word of Text.
	Complete Op = "complete"
	// Refresh reads the figures, and sends them unless they are the same as last time.
	Refresh Op = "refresh"
)

// Command is a request from the page.
type Command struct {
	Op   Op     `json:"op"`
	Text string `json:"text,omitempty"`
	Job  int    `json:"job,omitempty"`
}

// Message is sent to the page. One of its fields is set.
type Message struct {
	Event *shell.Event `json:"event,omitempty"`
	// Completions are whole lines, each of which can replace the Text of Complete. The list can be empty.
	Completions []string `json:"completions,omitzero"`
	// Figures is the state of the store.
	Figures *board.Figures `json:"figures,omitempty"`
	// Problem says why a command was malformed, or why the figures could not be read.
	Problem string `json:"problem,omitempty"`
}

// Engine executes the page's commands. Its methods must not be called concurrently.
type Engine struct {
	figures *refresher
	send    func(json []byte)
	session *shell.Session
}

// NewEngine returns an engine that calls send with each Message in JSON, from any goroutine.
func NewEngine(node ctl.Backend, send func(json []byte)) *Engine {
	b := board.New(node)
	e := &Engine{send: send}
	client := &ctl.Client{Backend: node, OnTxn: b.RecordTxn}
	e.session = client.NewSession(func(event shell.Event) { e.post(Message{Event: &event}) })
	e.figures = &refresher{board: b, post: e.post}
	return e
}

// Call executes a Command in JSON.
func (e *Engine) Call(command []byte) {
	var c Command
	err := json.Unmarshal(command, &c)
	if err == nil {
		err = e.do(c)
	}
	if err != nil {
		e.post(Message{Problem: err.Error()})
	}
}

func (e *Engine) do(c Command) error {
	switch c.Op {
	case Input:
		e.session.Input(c.Text)
	case Interrupt:
		e.session.Interrupt(c.Job)
	case EOF:
		e.session.EndInput()
	case Complete:
		e.post(Message{Completions: append([]string{}, ctl.Complete(c.Text)...)})
	case Refresh:
		e.figures.request()
	default:
		return fmt.Errorf("unknown operation %q", c.Op)
	}
	return nil
}

func (e *Engine) post(m Message) {
	data, err := json.Marshal(m)
	if err != nil {
		panic(fmt.Sprintf("terminal: encoding a message: %v", err))
	}
	e.send(data)
}
