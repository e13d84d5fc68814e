package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/model"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

const (
	puzzleDir    = "examples/histories/puzzles"
	initialLunch = "pizza"
)

// CheckerPage is all that the lesson "Be the checker" knows of its histories. It needs no engine.
type CheckerPage struct {
	// Initial is the store's value before each history.
	Initial string   `json:"initial"`
	Puzzles []Puzzle `json:"puzzles"`
	// Link opens a run with a stale read in the lab.
	Link string `json:"link"`
}

// Puzzle is a history, with porcupine's verdict.
type Puzzle struct {
	Ops          []PuzzleOp `json:"ops"`
	Linearizable bool       `json:"linearizable"`
	// Orders has each order of the operations that real time allows.
	Orders [][]Effect `json:"orders"`
}

// PuzzleOp is an operation. Time runs from 0 to 100, where an operation with an unknown outcome ends.
type PuzzleOp struct {
	Client   string `json:"client"`
	From     int64  `json:"from"`
	To       int64  `json:"to"`
	Request  string `json:"request"`
	Response string `json:"response"`
	Unknown  bool   `json:"unknown"`
}

// Effect is what the operation with the index Op does at its place in an order.
type Effect struct {
	Op   int    `json:"op"`
	Text string `json:"text"`
	// Value is the store's value afterwards.
	Value string `json:"value"`
	// Mismatch is set if the client got another response than this order gives, as in "would be sushi".
	Mismatch string `json:"mismatch,omitempty"`
}

func writeCheckerPage() error {
	page, err := buildCheckerPage(puzzleDir)
	if err != nil {
		return err
	}
	return writeJSON("checker/page", page)
}

func buildCheckerPage(dir string) (*CheckerPage, error) {
	source, err := os.ReadFile(filepath.Join(dir, "2-stale-read.scenario"))
	if err != nil {
		return nil, err
	}
	run, err := scenario.Parse(string(source))
	if err != nil {
		return nil, fmt.Errorf("the scenario in %s: %w", dir, err)
	}

	page := &CheckerPage{Initial: initialLunch, Link: strings.TrimPrefix((&link.Link{Scenario: run}).String(), "#")}
	paths, _ := filepath.Glob(filepath.Join(dir, "*.jsonl")) // the pattern is valid
	for _, path := range paths {
		puzzle, err := readPuzzle(path)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		page.Puzzles = append(page.Puzzles, puzzle)
	}
	return page, nil
}

func readPuzzle(path string) (p Puzzle, err error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return p, err
	}
	file, err := history.Read(bytes.NewReader(data), history.Options{})
	if err != nil {
		return p, err
	}

	register, _ := model.Find("cas-register")
	initial, _ := model.ParseInitial([]string{initialLunch}) // a word is valid
	prepared, err := register.Prepare(file.Entries, model.Options{Initial: initial})
	if err != nil {
		return p, err
	}
	p.Linearizable = prepared.Porcupine().Check(linearize.Options{}).Result == linearize.Linearizable

	var all []int
	for i := range file.Entries {
		p.Ops = append(p.Ops, newPuzzleOp(&file.Entries[i]))
		all = append(all, i)
	}
	p.addOrders(file.Entries, nil, all, initialLunch)
	return p, nil
}

func newPuzzleOp(e *history.Entry) PuzzleOp {
	op := PuzzleOp{Client: e.Name, From: e.Call, To: e.Return, Request: fmt.Sprint("write ", e.Value), Response: "OK"}
	if swap, ok := e.Value.([]any); ok {
		op.Request = fmt.Sprintf("if %v, write %v", swap...)
	}
	if e.F == "read" {
		op.Request = "read"
		op.Response = fmt.Sprint(e.Result)
	}
	if e.Outcome == linearize.Unknown {
		op.To = 100
		op.Response = "timeout"
		op.Unknown = true
	}
	return op
}

// addOrders adds each order that continues prefix, which has left value in the store, with the remaining operations.
func (p *Puzzle) addOrders(entries []history.Entry, prefix []Effect, remaining []int, value string) {
	if len(remaining) == 0 {
		p.Orders = append(p.Orders, slices.Clone(prefix))
	}
	for k, i := range remaining {
		mustWait := slices.ContainsFunc(remaining, func(other int) bool { return p.Ops[other].To < p.Ops[i].From })
		if !mustWait {
			effect := effectOf(&entries[i], value)
			effect.Op = i
			p.addOrders(entries, append(prefix, effect), slices.Concat(remaining[:k], remaining[k+1:]), effect.Value)
		}
	}
}

// effectOf applies a write, a read or a successful compare-and-swap to a store that holds value.
func effectOf(e *history.Entry, value string) Effect {
	switch swap, isSwap := e.Value.([]any); {
	case e.F == "write":
		return Effect{Value: fmt.Sprint(e.Value), Text: fmt.Sprintf("%s writes %v.", e.Name, e.Value)}
	case isSwap && swap[0] == value:
		written := fmt.Sprint(swap[1])
		return Effect{Value: written, Text: fmt.Sprintf("%s finds %s and writes %s.", e.Name, value, written)}
	case isSwap:
		return Effect{Value: value, Mismatch: "would fail", Text: e.Name + " would fail but got an OK."}
	case e.Result == value:
		return Effect{Value: value, Text: fmt.Sprintf("%s reads %s.", e.Name, value)}
	}

	text := fmt.Sprintf("%s would read %s but got %v.", e.Name, value, e.Result)
	return Effect{Value: value, Mismatch: "would be " + value, Text: text}
}
