package tasks

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/teach/exercises"
)

func call(t *testing.T, e *Engine, c Command) (r Reply) {
	t.Helper()
	command, _ := json.Marshal(c)
	if err := json.Unmarshal(e.Call(command), &r); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestCheckInPortions(t *testing.T) {
	var e Engine
	source, _ := exercises.Source("fenced-write")
	r := call(t, &e, Command{Op: Check, Source: source, Answer: []exercises.Line{
		{Blank: "deposit", Part: "if", Text: "value(lock) = $ME"},
		{Blank: "deposit", Part: "then", Text: "put balance $v+$amount"},
	}})
	if r.Result.Status != exercises.Running || call(t, &e, Command{Op: ShowSquare}).Problem == "" {
		t.Fatalf("the first portion returns %+v; want a check that is running, and has no squares", r.Result)
	}

	for r.Result.Status == exercises.Running {
		r = call(t, &e, Command{Op: Continue})
	}
	var failing int64
	for i, square := range r.Result.Squares {
		failing += square.Failing
		s := call(t, &e, Command{Op: ShowSquare, Index: i}).Schedule
		if s.Square != i || (s.Violation != "") != (square.Failing > 0) {
			t.Errorf("square %d (%s) opens square %d with the violation %q", i, square.Label, s.Square, s.Violation)
		}
	}
	if !strings.HasPrefix(strings.ReplaceAll(r.Result.Headline, ",", ""), fmt.Sprint(failing, " of ")) {
		t.Errorf("the squares have %d failures, but the headline is %q", failing, r.Result.Headline)
	}

	for i, rule := range r.Result.Rules {
		if s := call(t, &e, Command{Op: ShowRule, Index: i}).Schedule; (s != nil) != (rule.Status == exercises.Failed) {
			t.Errorf("%+v has the counterexample %+v", rule, s)
		}
	}

	for _, index := range []int{-1, len(r.Result.Squares), 1 << 30} {
		for _, op := range []Op{ShowSquare, ShowRule} {
			if call(t, &e, Command{Op: op, Index: index}).Problem == "" {
				t.Errorf("%s accepts the index %d", op, index)
			}
		}
	}
}

func TestBadCommands(t *testing.T) {
	for _, command := range []string{``, `{}`, `{"op":"continue"}`, `{"op":"describe"}`, `{"op":"check","source":"x"}`} {
		if reply := string(new(Engine).Call([]byte(command))); !strings.HasPrefix(reply, `{"problem":`) {
			t.Errorf("%s: the reply is %s; want a problem", command, reply)
		}
	}
}
