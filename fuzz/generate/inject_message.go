package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// delay delays the message of the trigger.
func delay(limit unit.Time) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		a.edit(b, at, action.MessageFault{Fault: action.Delay, By: a.duration(limit)})
	}
}

// duplicate delivers a second copy of that message later.
func duplicate(limit unit.Time) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		a.edit(b, at, action.MessageFault{Fault: action.Duplicate, By: a.duration(limit)})
	}
}

func drop(a *adversary, b *bindings, at unit.Time) {
	a.edit(b, at, action.MessageFault{Fault: action.Drop})
}

// hold keeps that message in flight until it is released, or for longer than most runs last.
func hold(a *adversary, b *bindings, at unit.Time) {
	if name, ok := a.w.MessageName(b.message); ok {
		b.held = append(b.held, name)
		a.plan(at, action.MessageFault{Fault: action.Delay, Message: name, By: 2 * unit.Second})
	}
}

// release delivers all held messages and repairs their links.
func release(a *adversary, b *bindings, at unit.Time) { a.release(b, at, b.held) }

// releaseTo releases only the messages to one member. The others are no longer tracked.
func releaseTo(x selector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		id := x.resolve(a, b)
		a.release(b, at, slices.DeleteFunc(slices.Clone(b.held), func(m action.MessageName) bool { return m.To != id }))
	}
}

// release delivers messages and clears the list of held ones.
func (a *adversary) release(b *bindings, at unit.Time, list []action.MessageName) {
	for _, name := range list {
		a.plan(at, action.Heal{A: []action.Target{action.Target(name.From)}, B: []action.Target{action.Target(name.To)}})
		a.plan(at, action.MessageFault{Fault: action.Deliver, Message: name})
	}
	b.held = nil
}

// healForHeld repairs the links from a member to the recipients of held messages.
func healForHeld(x selector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		for _, name := range b.held {
			a.plan(at, action.Heal{A: []action.Target{action.Target(x.resolve(a, b))}, B: []action.Target{action.Target(name.To)}})
		}
	}
}

func (a *adversary) edit(b *bindings, at unit.Time, e action.MessageFault) {
	if name, ok := a.w.MessageName(b.message); ok {
		e.Message = name
		a.plan(at, e)
	}
}
