package exercises

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/teach/internal/interleave"
)

// draw returns the figure after the schedule's last step.
func (s *schedule) draw() Figure {
	f := Figure{Revisions: s.drawRevisions()}
	f.Keys, _ = s.drawKeys(0)
	for i := range s.state.Clients {
		f.People = append(f.People, s.drawPerson(i))
	}
	if len(s.steps) == 0 {
		return f
	}

	last := s.steps[len(s.steps)-1]
	p := &f.People[last.Move.Client]
	p.Request, p.Response = messagesOf(last)
	for _, d := range last.Deliveries {
		f.People[d.Client].Response = &Message{Text: formatEvents(d.Events)}
	}
	if last.Move.Kind == interleave.Expire && last.Events != nil {
		f.Expired = p.Name
		p.TTL = attachedTTL(last.Before, p.Name)
	}
	return f
}

func (s *schedule) drawRevisions() (revisions []Revision) {
	add := func(events []kv.Event, deletion string) {
		number := events[0].KV.ModRevision
		keys, err := s.drawKeys(number)
		revisions = append(revisions, Revision{
			Number: int64(number), Label: s.formatRevision(events, deletion), Keys: keys,
			IsCompacted: err != nil, IsLost: s.isLost(number),
		})
	}

	initial := s.search().Start().Store()
	setup, _ := initial.Events(initial.Compacted()) // fails only below the compacted revision
	for _, events := range setup {
		add(events, "deleted")
	}
	for _, step := range s.steps {
		if step.Events != nil && step.Move.Kind == interleave.Expire {
			add(step.Events, "expired")
		} else if step.Events != nil {
			add(step.Events, "deleted")
		}
	}
	return revisions
}

// formatRevision returns a label such as "ann = 10, bob = 30". If the task is about one key, a client's write is
// labeled with its writer instead, as in "Ann: 4".
func (s *schedule) formatRevision(events []kv.Event, deletion string) string {
	var changes []string
	for _, e := range events {
		value := formatValue(e.KV.Value)
		writer := s.state.Writer(e.KV.ModRevision)
		isOnlyKey := len(s.task.drawnKeys) == 1 && s.task.drawnKeys[0].key == e.KV.Key
		switch {
		case e.Kind == kv.EventDelete:
			changes = append(changes, e.KV.Key+" "+deletion)
		case !isOnlyKey || writer == "" || value == writer:
			changes = append(changes, e.KV.Key+" = "+value)
		default:
			changes = append(changes, writer+": "+value)
		}
	}
	return strings.Join(changes, ", ")
}

func (s *schedule) isLost(revision kv.Revision) bool {
	if s.harm == nil || s.state.Writer(revision) != s.state.Task.Clients[s.harm.Victim].Name {
		return false
	}
	last := s.steps[len(s.steps)-1]
	return slices.ContainsFunc(last.Events, func(e kv.Event) bool {
		return last.Before.Get(e.KV.Key).ModRevision == revision
	})
}

// drawKeys reads the store at a revision, or now if that is 0. The error is kv.ErrCompacted.
func (s *schedule) drawKeys(revision kv.Revision) (keys []Key, err error) {
	found, err := s.state.Store().Range(kv.RangeRequest{Span: kv.Prefix(""), Revision: revision})
	if err != nil {
		return nil, err
	}

	for _, d := range s.task.drawnKeys {
		keys = append(keys, Key{Key: d.key, Picture: d.picture})
	}
	for _, pair := range found.KVs {
		i := slices.IndexFunc(keys, func(k Key) bool { return k.Key == pair.Key })
		if i < 0 {
			i = len(keys)
			keys = append(keys, Key{Key: pair.Key})
		}

		k := &keys[i]
		k.Exists = true
		k.Value = formatValue(pair.Value)
		k.Writer = s.state.Writer(pair.ModRevision)
		k.LeaseOwner = s.state.Task.LeaseOwner(pair.Lease)
		fields := []kv.Target{kv.TargetMod}
		if i < len(s.task.drawnKeys) {
			fields = s.task.drawnKeys[i].fields
		}
		for _, field := range fields {
			k.Fields = append(k.Fields, fmt.Sprintf(fieldFormats[field], field.Number(pair)))
		}
	}
	return keys, nil
}

// fieldFormats avoid etcd's terms, which a level introduces only at its end.
var fieldFormats = [...]string{
	kv.TargetCreate: "created #%d", kv.TargetMod: "changed #%d", kv.TargetVersion: "written %d×",
}

func (s *schedule) drawPerson(client int) Person {
	name := s.state.Task.Clients[client].Name
	p := Person{Name: name, Rows: s.drawRows(client), TTL: attachedTTL(s.state, name)}
	p.Mood, p.Caption = s.moodOf(client)

	for _, kind := range s.task.offered {
		p.Faults = append(p.Faults, Offer{moveVerbs[kind].label, s.offer(interleave.Move{Client: client, Kind: kind})})
	}
	for i, d := range s.state.Delayed {
		if d.Client == client {
			arrival := interleave.Move{Client: client, Kind: interleave.Arrive, Delayed: i}
			p.Delayed = append(p.Delayed, Offer{formatRequest(d.Request), s.offer(arrival)})
		}
	}
	return p
}

// offer returns the ID of a move, or "" if it is impossible.
func (s *schedule) offer(m interleave.Move) string {
	if !slices.Contains(s.moves(), m) {
		return ""
	}
	return s.moveID(m)
}

// attachedTTL returns the TTL of a client's lease, or 0 if no key is attached to it.
func attachedTTL(state *interleave.State, client string) int64 {
	for pair := range state.Store().All() {
		if state.Task.LeaseOwner(pair.Lease) == client {
			return int64(state.TTL(pair.Lease))
		}
	}
	return 0
}

func (s *schedule) moodOf(client int) (mood Mood, caption string) {
	idle := s.state.Idle(client)
	switch happy := s.task.happy.Format(idle); {
	case s.harm != nil && s.harm.Victim == client:
		return Harmed, s.harm.Caption
	case s.state.Clients[client].Crashed:
		return Crashed, "has crashed"
	case isPaused(client, s.steps):
		return Paused, "has dozed off"
	case happy != "":
		return Happy, happy
	case s.state.Done(client):
		return Calm, cmp.Or(s.task.caption.Format(idle), "is done")
	default:
		return Calm, s.task.caption.Format(idle)
	}
}

// drawRows returns a row for each request in a client's program, with its outcome in the latest attempt.
//
// For example, a client reads n, sends a transaction, and starts over if that fails. After a failure, the first row
// offers the read again, in place of its old outcome, and the second still shows the failure. Sending the read begins
// a new attempt: the first row shows the new value, and the outcomes of all rows below it are cleared.
func (s *schedule) drawRows(client int) (rows []Row) {
	c := &s.state.Task.Clients[client]

	// sent has the step in which each statement sent its request. The arrival of a delayed request is no new attempt.
	sent := make([]*interleave.Step, len(c.Program))
	for _, step := range s.steps {
		if step.Move.Client == client && step.Statement >= 0 && step.Move.Kind != interleave.Arrive {
			clear(sent[step.Statement:])
			sent[step.Statement] = step
		}
	}

	for _, i := range c.Requests() {
		row := Row{Label: s.labelOf(&c.Program[i], s.state.Idle(client))}
		if i == s.state.Clients[client].Next {
			row.Move = s.offer(interleave.Move{Client: client})
		}
		if step := sent[i]; step != nil && row.Move == "" {
			row.Label = s.labelOf(&c.Program[i], step.Before.Idle(client))
			row.Outcome = responseOf(step)
			if step.Move.Kind.TimesOut() {
				row.Outcome = &Message{Text: "timeout", Tone: "warn"}
			}
		}
		rows = append(rows, row)
	}
	return rows
}

func (s *schedule) labelOf(statement *interleave.Statement, idle *interleave.Step) string {
	label := statement.Label.Format(idle)
	// The task's words may not fit what the learner has typed.
	if statement.Blank != "" && (label == "" || s.answer.IsTyped()) {
		return "send “" + statement.Blank + "”"
	}
	return cmp.Or(label, strings.Join(statement.Lines, " "))
}
