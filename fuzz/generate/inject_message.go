package generate

import (
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// delayMessage returns an injection that reacts to the sending of a Raft message by delaying it by up to limit.
func delayMessage(limit unit.Time) injection { return messageFault(action.Delay, limit) }

// duplicateMessage returns an injection that reacts to the sending of a Raft message by duplicating it. The copy is
// delayed by up to limit.
func duplicateMessage(limit unit.Time) injection { return messageFault(action.Duplicate, limit) }

// dropMessage schedules the loss of the Raft message that a fault sequence has just matched.
var dropMessage = messageFault(action.Drop, 0)

// holdMessage delays by two seconds the Raft message that a fault sequence has just matched. It records the message in
// in.held, so that a later step can deliver it sooner.
func holdMessage(in injector) {
	if name, ok := in.w.Inspector().MessageName(in.message); ok {
		in.held = append(in.held, name)
		in.schedule(action.MessageFault{Fault: action.Delay, Message: name, By: 2 * unit.Second})
	}
}

// releaseHeld delivers in.held, the messages that earlier steps of a fault sequence delayed, after healing their links.
func releaseHeld(in injector) { in.release(in.held) }

// releaseTo returns a step of a fault sequence that immediately delivers the messages to member x that earlier steps
// have delayed. Delayed messages to other members still arrive only when their delay expires.
func releaseTo(x memberSelector) injection {
	return func(in injector) {
		id := in.resolve(x)
		in.release(lists.Filter(in.held, func(m action.MessageName) bool { return m.To == id }))
	}
}

// release delivers previously delayed messages, after unblocking their network links. It clears the list of delayed
// messages.
func (in injector) release(messages []action.MessageName) {
	for _, name := range messages {
		in.schedule(action.Heal{A: targets(name.From), B: targets(name.To)})
		in.schedule(action.MessageFault{Fault: action.Deliver, Message: name})
	}
	in.held = nil
}

// healForHeld returns an injection that heals the links between member x and the recipient of each message that
// earlier steps of its fault sequence delayed.
func healForHeld(x memberSelector) injection {
	return func(in injector) {
		for _, name := range in.held {
			in.schedule(action.Heal{A: targets(in.resolve(x)), B: targets(name.To)})
		}
	}
}

// messageFault returns an injection of fault, with a delay of up to limit, for the Raft message that a fault sequence
// has just matched. It does nothing if that message is no longer in flight.
func messageFault(fault action.DeliveryFault, limit unit.Time) injection {
	return func(in injector) {
		by := in.randomDuration(limit)
		if name, ok := in.w.Inspector().MessageName(in.message); ok {
			in.schedule(action.MessageFault{Fault: fault, Message: name, By: by})
		}
	}
}
