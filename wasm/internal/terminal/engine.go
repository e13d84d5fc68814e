// Package terminal is the engine of the Terminal page: it connects the shell and etcdctl of wasm/internal to the
// page and to a node. tools/tsgen generates the TypeScript types from [Command] and [Message].
package terminal

import (
	"encoding/json"
	"fmt"

	"github.com/castaway-kv/castaway/wasm/internal/board"
	"github.com/castaway-kv/castaway/wasm/internal/ctl"
	"github.com/castaway-kv/castaway/wasm/internal/shell"
)

// Op says what a command does.
type Op string

// The operations.
const (
	// Input enters Text, followed by Enter. Several lines are a paste.
	Input Op = "input"
	// Interrupt is Ctrl-C for Job. With Lab, it applies to the input of Translate.
	Interrupt Op = "interrupt"
	// EOF is Ctrl-D.
	EOF Op = "eof"
	// Complete returns Completions for the last word of Text.
	Complete Op = "complete"
	// Refresh reads the figures, and sends them unless they are the same as last time.
	Refresh Op = "refresh"
	// Translate is like Input, but for the lab's console. Each request becomes a Scenario, and no node is needed.
	Translate Op = "translate"
)

// Command is a request from the page.
type Command struct {
	Op   Op     `json:"op"`
	Text string `json:"text,omitempty"`
	Job  int    `json:"job,omitempty"`
	Lab  bool   `json:"lab,omitempty"`
}

// Message is sent to the page. One of its fields is set.
type Message struct {
	Event *shell.Event `json:"event,omitempty"`
	// Completions are whole lines, each of which can replace the Text of Complete. The list can be empty.
	Completions []string `json:"completions,omitzero"`
	// Scenario is a client command in the syntax of scenarios, such as `put a 1`.
	Scenario string `json:"scenario,omitempty"`
	// Figures is the state of the store.
	Figures *board.Figures `json:"figures,omitempty"`
	// Problem says why a command was malformed, or why the figures could not be read.
	Problem string `json:"problem,omitempty"`
}

// Engine executes the page's commands. Its methods must not be called concurrently.
type Engine struct {
	client  *ctl.Client
	figures *refresher
	send    func(json []byte)
	// session and lab start with their first command.
	session, lab *shell.Session
}

// NewEngine returns an engine that calls send with each Message in JSON, from any goroutine.
func NewEngine(node ctl.Backend, send func(json []byte)) *Engine {
	b := board.New(node)
	e := &Engine{client: &ctl.Client{Backend: node, OnTxn: b.RecordTxn}, send: send}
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
	case Input, Translate:
		e.shell(c).Input(c.Text)
	case Interrupt:
		e.shell(c).Interrupt(c.Job)
	case EOF:
		e.shell(c).EndInput()
	case Complete:
		e.post(Message{Completions: append([]string{}, ctl.Complete(c.Text)...)})
	case Refresh:
		e.figures.request()
	default:
		return fmt.Errorf("unknown operation %q", c.Op)
	}
	return nil
}

// shell returns the session that c is for.
func (e *Engine) shell(c Command) *shell.Session {
	if c.Lab || c.Op == Translate {
		if e.lab == nil {
			e.lab = ctl.NewLabSession(func(command string) { e.post(Message{Scenario: command}) }, e.emit)
		}
		return e.lab
	}
	if e.session == nil {
		e.session = e.client.NewSession(e.emit)
	}
	return e.session
}

func (e *Engine) emit(event shell.Event) { e.post(Message{Event: &event}) }

func (e *Engine) post(m Message) {
	data, err := json.Marshal(m)
	if err != nil {
		panic(fmt.Sprintf("terminal: encoding a message: %v", err))
	}
	e.send(data)
}
