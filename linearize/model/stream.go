package model

import (
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/internal/format"
)

// Stream checks the linearizability of a history one entry at a time, while the history's file is being read.
type Stream interface {
	// Add checks the next operation, in the order of calls. It returns false when further
	// operations can't change the result. The error is a *history.Error.
	Add(*history.Entry) (more bool, err error)
	// Finish checks the remaining operations, and returns the verdict and any operations that contradict each other.
	Finish() (linearize.Verdict, linearize.Contradiction)
	// AroundViolation returns the operations around a violation, in the order of calls.
	AroundViolation() []linearize.CoreOperation
}

// stream implements Stream by parsing each history entry and passing it to a linearize.ModelStream.
type stream[S, I, O any] struct {
	*linearize.ModelStream[S, I, O]
	named      Named
	guessed    bool
	model      linearize.Model[S, I, O]
	parse      func(*history.Entry) (I, O, error)
	clientName func(int) string
}

// Stream implements Prepared. It returns a checker that has consumed p's operations and accepts further ones.
func (p *prepared[S, I, O]) Stream(opts linearize.Options) (Stream, error) {
	m := p.modelForSubset()
	s := &stream[S, I, O]{linearize.NewModelStream(m, opts), p.named, p.options.Guessed, m, p.parse, opts.ClientName}
	for i := range p.ops {
		if more, err := s.add(&p.entries[i], p.ops[i]); err != nil || !more {
			return s, err
		}
	}
	return s, nil
}

// Add implements Stream. It checks e, and reports whether further operations can still change the result.
func (s *stream[S, I, O]) Add(e *history.Entry) (more bool, err error) {
	if err := s.named.validateEntry(e, s.guessed); err != nil {
		return false, err
	}
	op, err := toEvent(e, s.parse)
	if err != nil {
		return false, err
	}
	return s.add(e, op)
}

// add checks op, the parsed form of e, and reports whether further operations can still change the result.
func (s *stream[S, I, O]) add(e *history.Entry, op linearize.Event[I, O]) (more bool, err error) {
	if more, err = s.ModelStream.Add(op); err != nil {
		err = &history.Error{Line: e.Line, Text: err.Error()}
	}
	return more, err
}

// AroundViolation implements Stream. It returns the operations shortly before and after a violation, in call order.
func (s *stream[S, I, O]) AroundViolation() []linearize.CoreOperation {
	var all []linearize.CoreOperation
	for i, op := range s.ModelStream.AroundViolation() {
		all = append(all, linearize.CoreOperation{
			Op: i, Client: format.Client(op.Client, s.clientName), Call: op.Call, Return: op.Return,
			Outcome: op.Outcome, Description: s.model.DescribeEvent(&op),
		})
	}
	return all
}
