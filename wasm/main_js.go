package main

import (
	"encoding/json"
	"fmt"
	"os"
	"syscall/js"
	"time"

	"github.com/castaway-kv/castaway/wasm/internal/lab/manyruns"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/search"
	"github.com/castaway-kv/castaway/wasm/internal/lab/session"
	"github.com/castaway-kv/castaway/wasm/internal/lab/simshell"
	"github.com/castaway-kv/castaway/wasm/internal/learn/tables"
)

// service executes a command, and returns the response. Both are JSON.
type service func(command []byte) (response []byte)

var services = map[string]func() service{
	"lab": startLab, "search": startSearch, "many-runs": startManyRuns, "tables": startTables,
}

func main() {
	if len(os.Args) != 2 || services[os.Args[1]] == nil {
		fmt.Fprintln(os.Stderr, "the engine takes one argument: lab, search, many-runs, or tables")
		os.Exit(2)
	}
	serve := services[os.Args[1]]()

	js.Global().Set("castaway", js.FuncOf(func(_ js.Value, args []js.Value) any {
		var command string
		if len(args) == 1 {
			command = args[0].String()
		}
		return string(serve([]byte(command)))
	}))
	select {} // run until the page terminates the worker
}

func startLab() service {
	startGCPacer()
	s := session.New(simshell.AwaitIdle)
	var delta protocol.DeltaEncoder

	return func(command []byte) []byte {
		var c protocol.Command
		if problem := decode(command, &c); problem != nil {
			return delta.Encode(&protocol.Frame{Result: protocol.Result{Problem: problem}})
		}
		frame := s.DoAndRecover(c)
		if awaitsVisitor := c.Kind != protocol.CmdPlay && !frame.Result.IsPending; awaitsVisitor {
			time.AfterFunc(time.Millisecond, collectIfDue) // once the response is on its way
		}
		return delta.Encode(&frame)
	}
}

func startSearch() service {
	collectRarely()
	var engine search.Engine

	return func(command []byte) []byte {
		var c protocol.SearchCommand
		if problem := decode(command, &c); problem != nil {
			return protocol.Marshal(&protocol.SearchState{Problem: problem.Text})
		}
		return protocol.Marshal(new(engine.Do(c)))
	}
}

func startManyRuns() service {
	collectRarely()
	var engine manyruns.Engine

	return func(command []byte) []byte {
		var c manyruns.Command
		if problem := decode(command, &c); problem != nil {
			return protocol.Marshal(&manyruns.Response{Problem: problem})
		}
		return protocol.Marshal(new(engine.Do(&c)))
	}
}

func startTables() service {
	collectRarely()

	return func(command []byte) []byte {
		var c tables.Command
		if problem := decode(command, &c); problem != nil {
			return protocol.Marshal(&tables.Response{Problem: problem.Text})
		}
		return protocol.Marshal(new(tables.Do(&c)))
	}
}

// decode parses a command into c. It returns nil, or the problem to respond with.
func decode(command []byte, c any) *protocol.Problem {
	if err := json.Unmarshal(command, c); err != nil {
		return &protocol.Problem{Text: "invalid command: " + err.Error()}
	}
	return nil
}
