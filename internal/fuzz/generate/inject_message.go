package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// delayMessage returns an injection that reacts to the sending of a Raft message by delaying it by up to limit.
func delayMessage(limit unit.Time) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		a.scheduleMessageFault(b, at, action.MessageFault{Fault: action.Delay, By: a.randomDuration(limit)})
	}
}

// duplicateMessage returns an injection that reacts to the sending of a Raft message by duplicating it. The copy is
// delayed by up to limit.
func duplicateMessage(limit unit.Time) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		a.scheduleMessageFault(b, at, action.MessageFault{Fault: action.Duplicate, By: a.randomDuration(limit)})
	}
}

// dropMessage schedules the loss of the Raft message that a fault sequence has just matched, which b identifies.
func dropMessage(a *adversary, b *bindings, at unit.Time) {
	a.scheduleMessageFault(b, at, action.MessageFault{Fault: action.Drop})
}

// holdMessage delays by two seconds the Raft message that a fault sequence has just matched. It records the message in
// b.held, so that a later step can deliver it sooner.
func holdMessage(a *adversary, b *bindings, at unit.Time) {
	if name, ok := a.w.MessageName(b.message); ok {
		b.held = append(b.held, name)
		a.schedule(at, action.MessageFault{Fault: action.Delay, Message: name, By: 2 * unit.Second})
	}
}

// releaseHeld delivers b.held, the messages that earlier steps of a fault sequence delayed, after healing their links.
func releaseHeld(a *adversary, b *bindings, at unit.Time) { a.release(b, at, b.held) }

// releaseTo returns a step of a fault sequence that immediately delivers the messages to member x that earlier steps
// have delayed. Delayed messages to other members still arrive only when their delay expires.
func releaseTo(x memberSelector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		id := x.resolve(a, b)
		a.release(b, at, slices.DeleteFunc(slices.Clone(b.held), func(m action.MessageName) bool { return m.To != id }))
	}
}

// release delivers previously delayed messages at time t, after unblocking their network links. It clears b.held, the
// list of delayed messages.
func (a *adversary) release(b *bindings, t unit.Time, messages []action.MessageName) {
	for _, name := range messages {
		a.schedule(t, action.Heal{A: targets(name.From), B: targets(name.To)})
		a.schedule(t, action.MessageFault{Fault: action.Deliver, Message: name})
	}
	b.held = nil
}

// healForHeld returns an injection that heals the links between member x and the recipient of each message that
// earlier steps of its fault sequence delayed.
func healForHeld(x memberSelector) injection {
	return func(a *adversary, b *bindings, at unit.Time) {
		for _, name := range b.held {
			a.schedule(at, action.Heal{A: targets(x.resolve(a, b)), B: targets(name.To)})
		}
	}
}

// scheduleMessageFault schedules fault for the Raft message that a fault sequence has just matched, which b
// identifies. It does nothing if that message is no longer in flight.
func (a *adversary) scheduleMessageFault(b *bindings, at unit.Time, fault action.MessageFault) {
	if name, ok := a.w.MessageName(b.message); ok {
		fault.Message = name
		a.schedule(at, fault)
	}
}
