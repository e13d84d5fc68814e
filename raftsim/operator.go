package raftsim

import (
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// operator carries out the membership changes one after the other. It repeats each request
// until the leader has accepted it, and then waits until the change is complete.
type operator struct {
	changes []action.Reconfigure
	// running reports whether the operator's next step is scheduled.
	running bool
	// asked counts the requests. ticket belongs to the current one, and is 0 if there is none.
	asked, ticket uint64
	// again is the time at which an unanswered request is repeated.
	again unit.Time
	// began is when the operator started the first change, and told the obstacle that it
	// reported last.
	began unit.Time
	told  string
}

const (
	// operatorTicket distinguishes the operator's tickets from those of clients.
	operatorTicket = uint64(1) << 63
	// operatorPause is the time between two steps of the operator, operatorPatience its
	// time-out for an answer, and how long a change may take before the operator reports why.
	operatorPause    = 100 * unit.Millisecond
	operatorPatience = unit.Second
)

func (o *operator) clone() operator {
	c := *o
	c.changes = slices.Clone(o.changes)
	return c
}

// adds reports whether a change that is not complete adds a member.
func (o *operator) adds(id raft.ID) bool {
	return slices.ContainsFunc(o.changes, func(a action.Reconfigure) bool {
		return slices.Contains(a.NewMembers(), action.Target(id))
	})
}

// removes reports whether a change that is not complete removes a member.
func (o *operator) removes(id raft.ID) bool {
	return slices.ContainsFunc(o.changes, func(a action.Reconfigure) bool { return slices.Contains(a.Remove, action.Target(id)) })
}

// present returns the members of the newest committed configuration.
func (w *World) present() []raft.ID { return w.safety.Config().Members() }

// membersAfter returns the number of members after all queued changes and a.
func (w *World) membersAfter(a action.Reconfigure) int {
	members := slices.Clone(w.present())
	for _, x := range append(slices.Clone(w.operator.changes), a) {
		for _, t := range x.NewMembers() {
			if id := raft.ID(t); !slices.Contains(members, id) {
				members = append(members, id)
			}
		}
		members = slices.DeleteFunc(members, func(id raft.ID) bool { return slices.Contains(x.Remove, action.Target(id)) })
	}
	return len(members)
}

// enqueue adds a change to the operator's list.
func (w *World) enqueue(a action.Reconfigure) {
	o := &w.operator
	if len(o.changes) == 0 {
		o.began = w.now
	}
	o.changes = append(o.changes, a)
	if !o.running {
		o.running = true
		w.queue.add(w.now, scheduledEvent{kind: doOperate})
	}
}

// operate continues with the first membership change and schedules the next step.
func (w *World) operate() {
	o := &w.operator
	if o.running = len(o.changes) > 0; !o.running {
		return
	}
	w.queue.add(w.now+operatorPause, scheduledEvent{kind: doOperate})
	w.giveUp()
	w.tellObstacle()
	leader := w.resolve(action.Leader)
	switch {
	case o.ticket != 0 && w.now < o.again, leader == nil, !leader.up():
		return
	case w.isDone(o.changes[0]):
		w.changed()
		return
	case w.mustWait():
		return
	}
	o.asked++
	o.ticket, o.again = operatorTicket|o.asked, w.now+operatorPatience
	w.drive(leader, replica.Reconfigure{Ticket: o.ticket, Change: toChange(o.changes[0])})
}

// mustWait reports whether the first change can't begin yet, or has begun.
func (w *World) mustWait() bool {
	_, err := toChange(w.operator.changes[0]).Target(w.safety.Config())
	return errors.Is(err, replica.ErrChangePending)
}

// giveUp ends the first change if it waits for a new member that a later change removes, and
// continues with that one. If that one replaces the new member, its successor also takes the place
// of those that the new member was to replace.
func (w *World) giveUp() {
	o := &w.operator
	for i, a := range o.changes[1:] {
		if slices.ContainsFunc(w.safety.Config().Promoting, func(id raft.ID) bool { return slices.Contains(a.Remove, action.Target(id)) }) {
			w.emit(trace.Event{Kind: trace.ActionSkipped, Action: o.changes[0], Cause: trace.CauseSuperseded})
			if len(a.Add) > 0 {
				a.Remove = slices.Concat(a.Remove, o.changes[0].Remove)
			}
			o.changes[0] = a
			o.changes = slices.Delete(o.changes, i+1, i+2)
			o.ticket, o.began, o.told = 0, w.now, ""
			return
		}
	}
}

// tellObstacle reports for what the first change waits, if it takes long. It repeats itself only
// when that changes.
func (w *World) tellObstacle() {
	o := &w.operator
	if w.now < o.began+operatorPatience || w.isDone(o.changes[0]) {
		return
	}
	if text := w.obstacle(); text != o.told {
		o.told = text
		w.emit(trace.Event{Kind: trace.ReconfigureBlocked, Action: o.changes[0], Err: errors.New(text)})
	}
}

// obstacle describes for whom a membership change waits.
func (w *World) obstacle() string {
	c := w.newestMembers()
	list := c.Promoting
	var text string
	leader := w.resolve(action.Leader)
	switch {
	case leader != nil && leader.node().Last().Term < leader.term:
		return fmt.Sprintf("until a client writes: %s must first commit an entry of its term", raft.Name(leader.id))
	case leader != nil && len(list) > 0:
		text = fmt.Sprintf("until %s %s caught up", raft.Names(list), plural(len(list), "has", "have"))
	case c.Joint():
		list = slices.Concat(c.Outgoing, c.Voters)
		text = fmt.Sprintf("for a majority of %s and one of %s", raft.Names(c.Outgoing), raft.Names(c.Voters))
	default:
		list = c.Voters
		text = "for " + plural(len(list), "", "a majority of ") + raft.Names(list)
	}
	down := slices.DeleteFunc(slices.Clone(list), func(id raft.ID) bool { return w.host(id).up() })
	slices.Sort(down)
	down = slices.Compact(down)
	if len(down) > 0 {
		text += fmt.Sprintf("; %s %s down", raft.Names(down), plural(len(down), "is", "are"))
	}
	return text
}

// newestMembers returns the newest configuration in the log of any member, committed or not.
func (w *World) newestMembers() raft.Configuration {
	newest := raft.State{Members: w.safety.Config()}
	for i := range w.hosts {
		if n := w.hosts[i].node(); n != nil && !w.leftBehind(&w.hosts[i]) {
			if s := n.State(); s.MembersAt > newest.MembersAt {
				newest = s
			}
		}
	}
	return newest.Members
}

func plural(n int, one, many string) string {
	if n == 1 {
		return one
	}
	return many
}

// toChange converts an action whose targets are resolved to the request for the leader.
func toChange(a action.Reconfigure) replica.Change {
	return replica.Change{
		Add: ids(a.Add), AddVoter: ids(a.AddVoter), AddLearner: ids(a.AddLearner), Promote: ids(a.Promote), Remove: ids(a.Remove),
	}
}

func ids(list []action.Target) []raft.ID {
	var out []raft.ID
	for _, t := range list {
		out = append(out, raft.ID(t))
	}
	return out
}

// isDone reports whether a change is complete, no matter who requested it.
func (w *World) isDone(a action.Reconfigure) bool {
	members := w.safety.Config()
	for _, t := range slices.Concat(a.Add, a.AddVoter, a.Promote) {
		if !members.IsVoter(raft.ID(t)) {
			return false
		}
	}
	for _, t := range a.AddLearner {
		if !members.IsMember(raft.ID(t)) {
			return false
		}
	}
	for _, t := range a.Remove {
		if members.IsMember(raft.ID(t)) {
			return false
		}
	}
	return true
}

// operatorAnswered handles the leader's answer to the operator. After a temporary error, the
// operator tries again later.
func (w *World) operatorAnswered(ticket uint64, err error) {
	o := &w.operator
	if ticket != o.ticket {
		return
	}
	o.ticket = 0
	if w.isDone(o.changes[0]) {
		w.changed()
		return
	}
	if err == nil {
		return
	}
	// The leader may have refused because of a configuration that is not committed yet. The
	// change is impossible only if it contradicts the committed one.
	_, impossible := toChange(o.changes[0]).Target(w.safety.Config())
	if impossible != nil && !errors.Is(impossible, replica.ErrChangePending) {
		w.emit(trace.Event{Kind: trace.ActionSkipped, Action: o.changes[0], Cause: trace.CauseRefused, Err: impossible})
		w.changed()
	}
}

// changed removes the first change from the list.
func (w *World) changed() {
	o := &w.operator
	o.changes = o.changes[1:]
	o.ticket, o.began, o.told = 0, w.now, ""
}

// execReconfigure creates the new members and queues the change for the operator.
func (w *World) execReconfigure(a action.Reconfigure) trace.Cause {
	for _, t := range a.NewMembers() {
		if int(t) <= len(w.hosts) && !w.host(raft.ID(t)).absent {
			return w.causeOfExistence(raft.ID(t))
		}
	}
	if n := w.membersAfter(a); n > action.MaxMembers && n > len(w.present()) { // members of a change that was given up may remain
		return trace.CauseTooMany
	}
	a.Remove = slices.Clone(a.Remove)
	for _, list := range [][]action.Target{a.Promote, a.Remove} {
		for i, t := range list {
			h := w.resolve(t)
			if h == nil {
				return absence(t)
			}
			list[i] = action.Target(h.id)
		}
	}
	w.done(a)
	for _, t := range a.NewMembers() {
		w.addHost(raft.ID(t))
		if !a.NotStarted {
			w.start(w.host(raft.ID(t)))
		}
	}
	w.enqueue(a)
	return trace.NoCause
}

// causeOfExistence returns why a member can't be added that has been started before.
func (w *World) causeOfExistence(id raft.ID) trace.Cause {
	if w.safety.Config().IsMember(id) || w.operator.adds(id) {
		return trace.CauseExists
	}
	return trace.CauseRemoved
}
