package check

import (
	"errors"
	"io"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/linearize/model"
)

// checkStreaming checks a history that is too long to keep in memory: first c.entries, and then each further operation
// as it is read.
func (c *fileChecker) checkStreaming() error {
	s, err := c.newStream()
	if err != nil {
		return historyError(c.name, err)
	}
	c.entries = nil

	for more := true; more && c.hasTimeLeft(); {
		e, err := c.reader.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			c.clientNames[e.Client] = e.Name
			if c.keyedValues {
				model.SplitKey(e)
			}
			more, err = s.Add(e)
		}
		if err != nil {
			return historyError(c.name, err)
		}
	}
	if !c.hasTimeLeft() {
		return c.reportTimeout("while reading the history")
	}

	v, core := s.Finish()
	around := s.AroundViolation()
	e := linearize.NewExplanation(v, core, func(i int) linearize.CoreOperation {
		return around[slices.IndexFunc(around, func(op linearize.CoreOperation) bool { return op.Op == i })]
	})
	return c.reportVerdict(v, &reportData{Explanation: e, bars: around})
}

// newStream returns a streaming checker to which the operations in c.entries have already been added.
func (c *fileChecker) newStream() (model.Stream, error) {
	p, err := c.prepareModel()
	if err != nil {
		return nil, err
	}

	// p is nil for the etcd models, which have their own checker.
	if p != nil {
		return p.Stream(c.options())
	}

	s := storeStream{kvcheck.NewStream(c.options())}
	for i := range c.entries {
		if more, err := s.Add(&c.entries[i]); err != nil || !more {
			return s, err
		}
	}
	return s, nil
}

// storeStream adapts kvcheck.Stream, the streaming checker for etcd requests, to the model.Stream interface.
type storeStream struct{ *kvcheck.Stream }

// Add passes the operation e to the checker, and reports whether the caller should continue with further operations.
func (s storeStream) Add(e *history.Entry) (bool, error) {
	if e.Request == nil {
		return false, notStoreRequestError(e)
	}
	more, err := s.Stream.Add(e.Operation)
	if err != nil {
		err = &history.Error{Line: e.Line, Text: err.Error()}
	}
	return more, err
}

// Finish returns the verdict. The Contradiction is always empty, because the conflicting operations are no longer in
// memory.
func (s storeStream) Finish() (linearize.Verdict, linearize.Contradiction) {
	return s.Stream.Finish(), linearize.Contradiction{}
}

// AroundViolation implements model.Stream. It returns nil, because this checker does not retain the operations near a
// violation.
func (s storeStream) AroundViolation() []linearize.CoreOperation { return nil }
