package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// delayMessage delays the message that triggered the step.
func delayMessage(limit unit.Time) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		a.editMessage(b, at, action.MessageFault{Fault: action.Delay, By: a.randomDuration(limit)})
	}
}

// duplicateMessage delivers a delayed copy of the message that triggered the step.
func duplicateMessage(limit unit.Time) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		a.editMessage(b, at, action.MessageFault{Fault: action.Duplicate, By: a.randomDuration(limit)})
	}
}

func dropMessage(a *adversary, b *bindings, at unit.Time) {
	a.editMessage(b, at, action.MessageFault{Fault: action.Drop})
}

// holdMessage keeps the message that triggered the step in flight until it is released, for at most two seconds.
func holdMessage(a *adversary, b *bindings, at unit.Time) {
	if name, ok := a.w.MessageName(b.message); ok {
		b.held = append(b.held, name)
		a.schedule(at, action.MessageFault{Fault: action.Delay, Message: name, By: 2 * unit.Second})
	}
}

// releaseHeld delivers all held messages and heals their links.
func releaseHeld(a *adversary, b *bindings, at unit.Time) { a.release(b, at, b.held) }

// releaseTo releases only the messages to one member. The others are no longer tracked.
func releaseTo(x memberSelector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		id := x.resolve(a, b)
		a.release(b, at, slices.DeleteFunc(slices.Clone(b.held), func(m action.MessageName) bool { return m.To != id }))
	}
}

// release delivers messages and clears the list of held ones.
func (a *adversary) release(b *bindings, at unit.Time, list []action.MessageName) {
	for _, name := range list {
		a.schedule(at, action.Heal{A: targets(name.From), B: targets(name.To)})
		a.schedule(at, action.MessageFault{Fault: action.Deliver, Message: name})
	}
	b.held = nil
}

// healForHeld heals the links from a member to the recipients of held messages.
func healForHeld(x memberSelector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		for _, name := range b.held {
			a.schedule(at, action.Heal{A: targets(x.resolve(a, b)), B: targets(name.To)})
		}
	}
}

func (a *adversary) editMessage(b *bindings, at unit.Time, e action.MessageFault) {
	if name, ok := a.w.MessageName(b.message); ok {
		e.Message = name
		a.schedule(at, e)
	}
}
