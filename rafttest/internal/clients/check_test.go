package clients

import (
	"strings"
	"testing"
	"time"
)

// completedOp returns an operation that succeeded with its first request. call and end are in milliseconds.
func completedOp(client int, do Kind, key, value string, call, end time.Duration) *Operation {
	o := &Operation{
		Client: client, Kind: do, Key: key, Call: call * time.Millisecond, Return: end * time.Millisecond, Outcome: Completed, Attempts: 1,
	}
	if do == Get {
		o.Response.Value = value
	} else {
		o.Value = value
	}
	return o
}

func TestCheck(t *testing.T) {
	again := func(o *Operation) { o.Attempts = 2 }
	atOnce := func(o *Operation) { o.RepliedLocally = true }
	waits := func(o *Operation) { o.Outcome, o.Return = Pending, 0 }
	version := func(expected uint64) func(*Operation) {
		return func(o *Operation) { o.Kind, o.Version = PutVersion, expected }
	}

	a1, b2 := completedOp(0, Append, "x", "a1 ", 1, 2), completedOp(1, Append, "x", "b2 ", 3, 4)
	for name, test := range map[string]struct {
		history           []*Operation
		sentence, mistake string
	}{
		"linearizable": {history: []*Operation{a1, b2, completedOp(2, Get, "x", "a1 b2 ", 5, 6)}},
		"no response, but applied": {
			history: []*Operation{modifiedCopy(a1, waits), b2, completedOp(2, Get, "x", "b2 ", 5, 6), completedOp(2, Get, "x", "b2 a1 ", 7, 8)},
		},
		"twice": {
			[]*Operation{modifiedCopy(a1, again), b2, completedOp(2, Get, "x", "a1 b2 a1 ", 5, 6)},
			"Client c has read x, and “a1” is there twice. Client a has appended it once.", "applied twice",
		},
		"put twice": {
			[]*Operation{modifiedCopy(completedOp(0, Put, "x", "a1 ", 1, 2), again), b2, completedOp(2, Get, "x", "a1 ", 5, 6)},
			"Client c has read x without “b2”, which client b had already written.", "",
		},
		"old read": {
			[]*Operation{a1, b2, modifiedCopy(completedOp(2, Get, "x", "a1 ", 5, 6), atOnce)},
			"Client c has read x without “b2”, which client b had already written.", "a stale read",
		},
		"older than another read": {
			[]*Operation{
				a1, modifiedCopy(completedOp(1, Put, "x", "b2 ", 3, 0), waits), completedOp(0, Get, "x", "b2 ", 5, 6), modifiedCopy(completedOp(2, Get, "x", "a1 ", 7, 8), atOnce),
			},
			"Client c has read an older value of x than client a before.", "a stale read",
		},
		"lost": {
			[]*Operation{a1, modifiedCopy(b2, atOnce), completedOp(2, Get, "x", "a1 ", 5, 6)},
			"Client c has read x without “b2”, which client b had already written.", "is then missing",
		},
		"other key": {
			[]*Operation{a1, b2, completedOp(2, Get, "y", "a1 b2 ", 5, 6)},
			"Client c has read y, and got what was written to x.", "",
		},
		"one version for two": {
			[]*Operation{modifiedCopy(completedOp(0, Put, "x", "a1 ", 1, 2), version(0)), modifiedCopy(completedOp(1, Put, "x", "b2 ", 3, 4), version(0))},
			"Client b got a response that no order of all operations explains: put “b2” into x if its version is 0: done.", "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := Check(test.history)
			switch {
			case f == nil && test.sentence != "":
				t.Error("nothing was found")
			case f != nil && (f.Summary != test.sentence || !strings.Contains(f.Mistake, test.mistake) ||
				(test.mistake == "" && f.Mistake != "")):
				t.Errorf("found: %s\nmistake: %s", f.Summary, f.Mistake)
			}
		})
	}
}
