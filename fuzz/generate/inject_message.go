package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim"
)

// delay delays the message of the trigger.
func delay(limit raftsim.Time) injection {
	return func(a *adversary, b *bindings, at raftsim.Time) {
		a.edit(b, at, raftsim.EditMessage{Edit: raftsim.DelayIt, By: a.duration(limit)})
	}
}

// duplicate delivers a second copy of that message later.
func duplicate(limit raftsim.Time) injection {
	return func(a *adversary, b *bindings, at raftsim.Time) {
		a.edit(b, at, raftsim.EditMessage{Edit: raftsim.DoubleIt, By: a.duration(limit)})
	}
}

func drop(a *adversary, b *bindings, at raftsim.Time) {
	a.edit(b, at, raftsim.EditMessage{Edit: raftsim.DropIt})
}

// hold keeps that message in flight until it is released, or for longer than most runs last.
func hold(a *adversary, b *bindings, at raftsim.Time) {
	if name, ok := a.w.NameOf(b.message); ok {
		b.held = append(b.held, name)
		a.plan(at, raftsim.EditMessage{Edit: raftsim.DelayIt, Message: name, By: 2 * raftsim.Second})
	}
}

// release delivers all held messages and repairs their links.
func release(a *adversary, b *bindings, at raftsim.Time) { a.release(b, at, b.held) }

// releaseTo releases only the messages to one member. The others are no longer tracked.
func releaseTo(x selector) injection {
	return func(a *adversary, b *bindings, at raftsim.Time) {
		id := x.resolve(a, b)
		a.release(b, at, slices.DeleteFunc(slices.Clone(b.held), func(m raftsim.MessageName) bool { return m.To != id }))
	}
}

// release delivers messages and clears the list of held ones.
func (a *adversary) release(b *bindings, at raftsim.Time, list []raftsim.MessageName) {
	for _, name := range list {
		a.plan(at, raftsim.Heal{A: []raftsim.Target{raftsim.Target(name.From)}, B: []raftsim.Target{raftsim.Target(name.To)}})
		a.plan(at, raftsim.EditMessage{Edit: raftsim.DeliverIt, Message: name})
	}
	b.held = nil
}

// healForHeld repairs the links from a member to the recipients of held messages.
func healForHeld(x selector) injection {
	return func(a *adversary, b *bindings, at raftsim.Time) {
		for _, name := range b.held {
			a.plan(at, raftsim.Heal{A: []raftsim.Target{raftsim.Target(x.resolve(a, b))}, B: []raftsim.Target{raftsim.Target(name.To)}})
		}
	}
}

func (a *adversary) edit(b *bindings, at raftsim.Time, e raftsim.EditMessage) {
	if name, ok := a.w.NameOf(b.message); ok {
		e.Message = name
		a.plan(at, e)
	}
}
