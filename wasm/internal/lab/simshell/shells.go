package simshell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"
	"sync"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/wasm/internal/term/ctl"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
)

// Host is the run in which the shells take part.
type Host interface {
	World() *raftsim.World
	// Send schedules an action for the near future, and returns its time.
	Send(action.Action) (unit.Time, error)
	// AddConnection adds a manual client to the run.
	AddConnection(name string, timeout unit.Time) error
	// Endpoint returns the member that a client uses unless a command names another.
	Endpoint(client string) raft.ID
}

// Event is something that the shell of a client has shown.
type Event struct {
	shell.Event
	Client string
	// At is the time of the event, and TypedAt that of the command that it belongs to.
	At, TypedAt unit.Time
}

// These bound the text of all events together, and the journal. See Shells.IsFull.
const maxOutputBytes, maxStimuli = 2 << 20, 100_000

// Shells has a shell for each client that has typed something. Only one goroutine may call its methods.
type Shells struct {
	host      Host
	awaitIdle func()
	terminals map[string]*terminal
	journal   []stimulus
	// queries wait for their answers, oldest first.
	queries []*query
	calls   map[typedLine][]typedCall
	closed  chan struct{}

	// mu guards the following fields and those of the terminals.
	mu          sync.Mutex
	now         unit.Time
	newQueries  []*query
	newCalls    []typedCall
	events      []Event
	outputBytes int
}

// typedLine identifies a command line by who typed it and when.
type typedLine struct {
	client string
	at     unit.Time
}

// typedCall is a call of etcdctl, together with its time and the command line that made it.
type typedCall struct {
	ctl.Call
	at   unit.Time
	line typedLine
}

// MaxCalls limits the calls that are remembered for one command line.
const MaxCalls = 16

// stimulus is some input or an answer. apply delivers it.
type stimulus struct {
	at    unit.Time
	apply func()
}

// query is what a goroutine of a shell waits for.
type query struct {
	// connection is the simulated client, such as Ann/2, whose request or watch the query is about, if any.
	client, connection string
	// order sorts the queries of goroutines that have run at the same time, such as both sides of a pipe.
	order string
	// wakeAt, unless it is 0, is a time at which there is an answer even if nothing happens in the world.
	// isSleep is set if that is all that the query waits for, and renewed is as in ctl.Cluster.Sleep.
	wakeAt  unit.Time
	isSleep bool
	renewed kv.LeaseID

	ctx    context.Context
	poll   func(*raftsim.World) (answer any, ok bool)
	answer chan any
}

// New returns the shells of a run. awaitIdle must return when all their goroutines are blocked. Call Close to end them.
func New(host Host, awaitIdle func()) *Shells {
	s := &Shells{host: host, awaitIdle: awaitIdle}
	s.reset()
	return s
}

// reset discards all state, including whatever commands have reported while Close was ending them.
func (s *Shells) reset() {
	*s = Shells{
		host: s.host, awaitIdle: s.awaitIdle, closed: make(chan struct{}),
		terminals: map[string]*terminal{}, calls: map[typedLine][]typedCall{},
	}
}

// Close ends all commands, without an effect on the run.
func (s *Shells) Close() {
	close(s.closed)
	for _, t := range s.terminals {
		t.session.Close()
	}
}

// IsFull reports whether the shells have used up their memory. The run must not go on then.
func (s *Shells) IsFull() bool { return s.outputBytes > maxOutputBytes || len(s.journal) > maxStimuli }

// LastActive returns the time of the last input or answer. Timers describes the shells from then on.
func (s *Shells) LastActive() unit.Time { return s.now }

// Rewind returns the shells to their state at the end of the instant t.
func (s *Shells) Rewind(t unit.Time) {
	kept := s.journal[:sort.Search(len(s.journal), func(i int) bool { return s.journal[i].at > t })]
	if len(kept) == len(s.journal) {
		return
	}

	s.Close()
	s.reset()
	for _, x := range kept {
		s.deliver(x.at, x.apply)
	}
}

// deliver applies a stimulus, and waits until the shells have reacted.
func (s *Shells) deliver(at unit.Time, apply func()) {
	s.journal = append(s.journal, stimulus{at, apply})
	s.now = at
	apply()
	s.awaitIdle()

	slices.SortStableFunc(s.newQueries, func(a, b *query) int {
		return cmp.Or(cmp.Compare(a.order, b.order), cmp.Compare(a.connection, b.connection),
			cmp.Compare(a.wakeAt, b.wakeAt))
	})
	s.queries = append(s.queries, s.newQueries...)
	s.newQueries = nil
	s.queries = slices.DeleteFunc(s.queries, func(q *query) bool { return q.ctx.Err() != nil })
	s.collectCalls()
}

// collectCalls moves newCalls to calls. It sorts them first, because both sides of a pipe start at the same time.
func (s *Shells) collectCalls() {
	slices.SortFunc(s.newCalls, func(a, b typedCall) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	for _, c := range s.newCalls {
		if len(s.calls[c.line]) < MaxCalls {
			s.calls[c.line] = append(s.calls[c.line], c)
		}
	}
	s.newCalls = nil
}

// Calls returns the calls of etcdctl that a command line has made up to the time t, given who typed it and when.
func (s *Shells) Calls(client string, typedAt, t unit.Time) (calls []ctl.Call) {
	for _, c := range s.calls[typedLine{client, typedAt}] {
		if c.at <= t {
			calls = append(calls, c.Call)
		}
	}
	return calls
}

// endOfInput is the text for Ctrl-D.
const endOfInput = "\x04"

// Type enters text into a client's shell. It never waits for an earlier command, which becomes a job instead.
func (s *Shells) Type(client, text string) {
	s.deliver(s.host.World().Now(), func() {
		t := s.terminal(client)
		for t.isBusy {
			t.isBusy = false
			t.session.Background()
			s.awaitIdle()
		}
		if t.prompt == shell.CommandPrompt {
			t.typedAt[0] = s.now
		}
		if text == endOfInput {
			t.session.EndInput()
		} else {
			t.session.Input(text)
		}
	})
}

// Interrupt is Ctrl-C for a job of a client. Job 0 is the foreground.
func (s *Shells) Interrupt(client string, job int) {
	s.deliver(s.host.World().Now(), func() { s.terminal(client).session.Interrupt(job) })
}

// Poll answers all queries that have an answer now, and returns their number. Call it at the end of each instant.
func (s *Shells) Poll() (answered int) {
	w := s.host.World()
	for i := 0; i < len(s.queries); i++ {
		q := s.queries[i]
		if IsPaused(w, q.client) {
			continue
		}
		if answer, ok := q.poll(w); ok {
			position := i
			s.deliver(w.Now(), func() { s.answer(position, answer) })
			answered++
			i = -1
		}
	}
	return answered
}

func (s *Shells) answer(i int, answer any) {
	// The query may be missing after Rewind, if the commands of a pipe have raced for a limit of the shell.
	if i < len(s.queries) {
		s.queries[i].answer <- answer
		s.queries = slices.Delete(s.queries, i, i+1)
	}
}

// NextWake returns the next time at which Poll must be called even if the world has no event, or limit.
func (s *Shells) NextWake(limit unit.Time) unit.Time {
	for _, q := range s.queries {
		if q.wakeAt > s.host.World().Now() {
			limit = min(limit, q.wakeAt)
		}
	}
	return limit
}

// Timer is a time at which a command continues: after a sleep, to renew a lease, or else because it gives up.
type Timer struct {
	Client  string
	At      unit.Time
	IsSleep bool
	Renewed kv.LeaseID
}

// Timers returns the timers of the clients that are not paused.
func (s *Shells) Timers() (list []Timer) {
	for _, q := range s.queries {
		if q.wakeAt > 0 && !IsPaused(s.host.World(), q.client) {
			list = append(list, Timer{q.client, q.wakeAt, q.isSleep, q.renewed})
		}
	}
	return list
}

// Events returns what the shells have shown up to the time t, in order.
func (s *Shells) Events(t unit.Time) []Event {
	return s.events[:sort.Search(len(s.events), func(i int) bool { return s.events[i].At > t })]
}

// IsPaused reports whether w has a paused client of that name.
func IsPaused(w *raftsim.World, client string) bool {
	i := clientIndex(w, client)
	return i >= 0 && w.Inspector().Client(i).PausedUntil > 0
}

func clientIndex(w *raftsim.World, name string) int {
	return slices.IndexFunc(w.Config().Clients, func(c raftsim.Client) bool { return c.Name == name })
}

// terminal is the shell of one client. It implements ctl.Cluster.
type terminal struct {
	*Shells
	name    string
	session *shell.Session
	// isBusy is set while a command runs in the foreground. Otherwise the shell waits at the prompt.
	isBusy bool
	prompt shell.Prompt
	// typedAt has the Event.TypedAt of each job.
	typedAt map[int]unit.Time
}

func (s *Shells) terminal(name string) *terminal {
	if s.terminals[name] == nil {
		var addresses []string
		for i := range s.host.World().Config().Members {
			addresses = append(addresses, ctl.Address(uint64(i+1)))
		}

		t := &terminal{Shells: s, name: name, prompt: shell.CommandPrompt, typedAt: map[int]unit.Time{}}
		client := &ctl.Client{Cluster: t, Endpoints: strings.Join(addresses, ","), OnCall: t.recordCall}
		t.session = client.NewSession(t.record)
		s.terminals[name] = t
		s.awaitIdle()
	}
	return s.terminals[name]
}

func (t *terminal) record(e shell.Event) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch e.Kind {
	case shell.Echo:
		t.isBusy = true
	case shell.Ready:
		t.isBusy = false
		t.prompt = e.Prompt
	case shell.Started:
		t.typedAt[e.Job] = t.typedAt[0]
	default:
	}

	const maxLineLength, bytesPerEvent = 4000, 32
	e.Text = strings.Clone(display.Truncate(e.Text, maxLineLength))
	if t.outputBytes <= maxOutputBytes {
		t.outputBytes += len(e.Text) + bytesPerEvent
		t.events = append(t.events, Event{e, t.name, t.now, t.typedAt[e.Job]})
	}
}

func (t *terminal) recordCall(job int, c ctl.Call) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.newCalls = append(t.newCalls, typedCall{c, t.now, typedLine{t.name, t.typedAt[job]}})
}

// errNotYet is the result of a poll that has no answer.
var errNotYet = errors.New("not yet")

// await returns the first result of poll other than errNotYet. poll must not change the state of its caller, because
// Rewind only repeats its result.
func (t *terminal) await[T any](ctx context.Context, q query, poll func(*raftsim.World) (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	q.client = t.name
	q.ctx = ctx
	q.answer = make(chan any, 1)
	q.poll = func(w *raftsim.World) (any, bool) {
		value, err := poll(w)
		return result{value, err}, !errors.Is(err, errNotYet)
	}
	t.mu.Lock()
	t.newQueries = append(t.newQueries, &q)
	t.mu.Unlock()

	select {
	case answer := <-q.answer:
		if r, ok := answer.(result); ok {
			return r.value, r.err
		}
	case <-ctx.Done():
	case <-t.closed:
	}
	return *new(T), context.Canceled
}
