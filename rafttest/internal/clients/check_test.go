package clients

import (
	"strings"
	"testing"
	"time"
)

// did returns an operation of client that has lasted from call to end, in milliseconds, and was answered after one request.
func did(client int, do Action, key, value string, call, end time.Duration) *Operation {
	o := &Operation{
		Client: client, Do: do, Key: key, Call: call * time.Millisecond, Return: end * time.Millisecond, Outcome: Answered, Requests: 1,
	}
	if do == Get {
		o.Answer.Value = value
	} else {
		o.Value = value
	}
	return o
}

func TestJudge(t *testing.T) {
	again := func(o *Operation) { o.Requests = 2 }
	atOnce := func(o *Operation) { o.AtOnce = true }
	waits := func(o *Operation) { o.Outcome, o.Return = Waits, 0 }
	version := func(expected uint64) func(*Operation) {
		return func(o *Operation) { o.Do, o.Version = PutVersion, expected }
	}
	a1, b2 := did(0, Append, "x", "a1 ", 1, 2), did(1, Append, "x", "b2 ", 3, 4)
	for name, test := range map[string]struct {
		history           []*Operation
		sentence, mistake string
	}{
		"right": {history: []*Operation{a1, b2, did(2, Get, "x", "a1 b2 ", 5, 6)}},
		"no answer, but applied": {
			history: []*Operation{changed(a1, waits), b2, did(2, Get, "x", "b2 ", 5, 6), did(2, Get, "x", "b2 a1 ", 7, 8)},
		},
		"twice": {
			[]*Operation{changed(a1, again), b2, did(2, Get, "x", "a1 b2 a1 ", 5, 6)},
			"Client c has read x, and “a1” is there twice. Client a has appended it once.", "applied twice",
		},
		"put twice": {
			[]*Operation{changed(did(0, Put, "x", "a1 ", 1, 2), again), b2, did(2, Get, "x", "a1 ", 5, 6)},
			"Client c has read x without “b2”, which client b had already written.", "applied twice",
		},
		"old read": {
			[]*Operation{a1, b2, changed(did(2, Get, "x", "a1 ", 5, 6), atOnce)},
			"Client c has read x without “b2”, which client b had already written.", "reads don't go through the log",
		},
		"older than another read": {
			[]*Operation{
				a1, changed(did(1, Put, "x", "b2 ", 3, 0), waits), did(0, Get, "x", "b2 ", 5, 6), changed(did(2, Get, "x", "a1 ", 7, 8), atOnce),
			},
			"Client c has read an older value of x than client a before.", "reads don't go through the log",
		},
		"lost": {
			[]*Operation{a1, changed(b2, atOnce), did(2, Get, "x", "a1 ", 5, 6)},
			"Client c has read x without “b2”, which client b had already written.", "before it is committed",
		},
		"other key": {
			[]*Operation{a1, b2, did(2, Get, "y", "a1 b2 ", 5, 6)},
			"Client c has read y, and got what was written to x.", "the answer of another entry",
		},
		"one version for two": {
			[]*Operation{changed(did(0, Put, "x", "a1 ", 1, 2), version(0)), changed(did(1, Put, "x", "b2 ", 3, 4), version(0))},
			"Client b got an answer that no order of all operations explains: put “b2” into x if its version is 0: done.", "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := Judge(test.history, false)
			switch {
			case f == nil && test.sentence != "":
				t.Error("nothing was found")
			case f != nil && (f.Sentence != test.sentence || !strings.Contains(f.Mistake, test.mistake)):
				t.Errorf("found: %s\nlikely mistake: %s", f.Sentence, f.Mistake)
			}
		})
	}
}
