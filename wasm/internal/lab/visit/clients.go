package visit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/term/ctl"
)

// cast says which clients the story is about.
type cast struct {
	// actors are the clients that the visitor controls. others are the clients whose scripted requests are narrated.
	// A client can be in both lists.
	actors, others []string
	// isCrowded is set if the scenario has too many requests to narrate, or is live. hasWorkloads is set if it has a
	// client that generates requests by itself.
	isCrowded, hasWorkloads bool
}

// maxNarratedRequests is the number of requests above which a scenario is taken for the recording of a program.
const maxNarratedRequests = 60

// ownerOf returns the client to which a connection belongs: Ann for both Ann and Ann/2.
func ownerOf(client string) string {
	owner, _, _ := strings.Cut(client, "/")
	return owner
}

// senderOf returns the owner of the client whose request or watch l is, or "": Ann for both Ann and Ann/2.
func senderOf(l scenario.Statement) string {
	switch a := l.Action.(type) {
	case action.Invoke:
		return ownerOf(a.Client)
	case action.StartWatch:
		return ownerOf(a.Client)
	case action.StopWatch:
		return ownerOf(a.Client)
	case action.RequestProgress:
		return ownerOf(a.Client)
	}
	return ""
}

// newCast chooses the clients that the story of sc is about. lines are those of sc. Only the scenario's own requests
// count, so that no move changes the cast.
func newCast(sc *scenario.Scenario, lines []scenario.Statement, isLive bool) (c cast) {
	var manual []string
	for _, client := range sc.Config().Clients {
		c.hasWorkloads = c.hasWorkloads || !client.Manual
		if client.Manual && client.Name == ownerOf(client.Name) {
			manual = append(manual, client.Name)
		}
	}

	senders, requests := scriptedSenders(lines, manual, preparedAt(sc))
	c.isCrowded = isLive || requests > maxNarratedRequests
	if !c.isCrowded {
		c.others = senders
	}

	// There are at most two actors.
	switch usual := []string{"Ann", "Bob"}; {
	case isLive:
		c.actors = []string{scenario.ConsoleClient}
	case len(sc.Goals()) > 0: // the scenario is a task, and a solution may not add clients to it
		c.actors = lists.First(manual, 2)
		c.others = manual
	case slices.Contains(c.others, usual[0]) || slices.Contains(c.others, usual[1]):
		c.actors = usual
	default: // the first senders, and Ann and Bob if there are too few
		c.actors = slices.Concat(c.others, usual)[:2]
	}
	return c
}

// scriptedSenders returns those of clients that send a request in the scenario's own lines after the time prepared, in
// the order of their first requests. It also counts those requests.
func scriptedSenders(
	lines []scenario.Statement, clients []string, prepared unit.Time,
) (senders []string, requests int) {
	for _, l := range lines {
		isOwnLine := !l.IsMove() && !l.IsFromShell()
		sender := senderOf(l)
		if !isOwnLine || l.At <= prepared || !slices.Contains(clients, sender) {
			continue
		}

		requests++
		if !slices.Contains(senders, sender) {
			senders = append(senders, sender)
		}
	}
	return senders, requests
}

// follows reports whether the story narrates the requests of a client, or of a connection such as Ann/2.
func (c cast) follows(client string) bool {
	return slices.Contains(c.actors, ownerOf(client)) || slices.Contains(c.others, ownerOf(client))
}

// Actors returns the clients that the visitor controls.
func (r *Run) Actors() []string { return r.actors }

// IsBusy reports whether clients that are not narrated keep the cluster busy.
func (r *Run) IsBusy() bool { return r.isCrowded || r.HasTraffic() }

// HasTraffic reports whether a workload is neither paused nor finished.
func (r *Run) HasTraffic() bool {
	if !r.hasWorkloads {
		return false
	}
	for i := range r.clients {
		if v := r.world.Inspector().Client(i); v.Workload != "" && v.PausedUntil == 0 {
			return true
		}
	}
	return false
}

// Endpoint returns the member to which a client sends its requests. That is its preferred member, unless that is down.
// It then is the next running voter in the order of the IDs, starting over at S1, if there is one.
func (r *Run) Endpoint(client string) raft.ID {
	preferred := r.preferredEndpoint(client)
	ids := r.world.MemberIDs()
	i := slices.Index(ids, preferred)
	for _, id := range slices.Concat(ids[i:], ids[:i]) {
		if m := r.world.Replica(id); m != nil && (id == preferred || m.Node().Members().IsVoter(id)) {
			return id
		}
	}
	return preferred
}

// preferredEndpoint returns the member that the client last chose up to the position, either with a MoveConnect or in
// one of the scenario's own requests. Without such a choice, it returns the client's default endpoint.
func (r *Run) preferredEndpoint(client string) raft.ID {
	ids := r.world.MemberIDs()
	preferred := r.defaultEndpoint(client)
	for _, s := range r.steps[:len(r.played)] {
		for _, p := range s.parts {
			switch request, _ := p.Action.(action.Invoke); {
			case p.At > r.world.Now():
			case request.Client == client && request.Member > 0 && r.world.Replica(raft.ID(request.Member)) != nil:
				preferred = r.expectedMember(client, raft.ID(request.Member))
			case kindOf(p) == protocol.MoveConnect && p.Input.Client == client:
				i := slices.IndexFunc(ids, func(id raft.ID) bool { return raft.Name(id) == p.Input.Text })
				preferred = ids[max(0, i)] // an unknown name means the first member
			}
		}
	}
	return preferred
}

// expectedMember returns the member of the next request that came with a link if that is the client's, and otherwise
// usual. In links of release 0.1, typed commands don't follow the scenario's own requests to their member.
func (r *Run) expectedMember(client string, usual raft.ID) raft.ID {
	if expected := r.expectedRequests(); len(expected) > 0 && senderOf(expected[0]) == client {
		if members := action.Targets(expected[0].Action); len(members) > 0 && members[0] > 0 {
			return raft.ID(members[0])
		}
	}
	return usual
}

// defaultEndpoint returns the member that a client uses until the visitor chooses one. If members don't forward
// requests, or the run is live, that is the leader whenever there is one.
func (r *Run) defaultEndpoint(client string) raft.ID {
	// The first actor starts at S1, and the second at S3, or at the last member of a smaller cluster. So they stand on
	// opposite sides of the figure, and of the usual partition. Other clients start at S1.
	config := r.world.Config()
	actor := max(0, slices.Index(r.actors, client))
	endpoint := raft.ID(min(1+2*actor, config.Members))

	if !config.Options.Forward || r.IsLive {
		return cmp.Or(r.world.Leader(), endpoint)
	}
	return endpoint
}

// host implements simshell.Host.
type host struct{ *Run }

// What the shells of one run may send. A link can't be longer anyway.
const (
	maxRequests  = 20_000
	maxSentBytes = 4 << 20
)

// tick is the time that a client needs to send its next request. It keeps the times in the scenario short.
const tick = 100 * unit.Microsecond

// Send schedules a shell's action for the next tick after the head, and records it for the run's text. If the schedule
// has it already, because it came with a link or has become a move, it is not scheduled twice. Send fails if the run is
// too large, or if the action can't be written in a scenario.
func (h host) Send(a action.Action) (unit.Time, error) {
	s := action.Scheduled{At: roundUp(h.head, tick), Action: a}
	l := h.scenario.ActionAt(s.At, a).WithComment(scenario.ShellComment)
	isTooLarge := len(h.issued) == maxRequests || h.sentBytes+len(l.Args()) > maxSentBytes
	if isTooLarge || s.At > unit.MaxDuration {
		return 0, fmt.Errorf("%w: this run is too large for more requests: undo an action or start over",
			ctl.ErrUnlikeEtcd)
	}
	// The run's text must reproduce the run, so refuse a request that could not be parsed again.
	if _, err := h.scenario.ParseActionAt(s.At, l.Args()); err != nil {
		return 0, fmt.Errorf("%w: %w", ctl.ErrUnlikeEtcd, err)
	}

	if slices.ContainsFunc(h.script.draft.Timed, l.WithComment(scenario.MoveComment).Equal) { // see keepAdditions
		return s.At, nil
	}
	// A link already has the requests in its schedule. The shells only have to send the same ones again.
	if expected := h.expectedRequests(); len(expected) > 0 {
		h.hasDiverged = h.hasDiverged || !expected[0].Equal(l)
	} else {
		if err := h.world.Schedule(s); err != nil {
			return 0, err
		}
		h.schedule = h.world.Config().Schedule
		h.sent.requests = append(h.sent.requests, l)
	}

	h.issued = append(h.issued, h.head)
	h.sentBytes += len(l.Args())
	return s.At, nil
}

// AddConnection adds a manual client to the world, and its declaration to the run's text.
func (h host) AddConnection(name string, timeout unit.Time) error {
	client := raftsim.Client{Name: name, Manual: true, Timeout: timeout}
	if err := h.world.Driver().AddClient(client); err != nil {
		return err
	}

	// Every scenario has the console's client, which comes last unless it is declared. In this world it precedes the
	// new client. The text must keep that order, because a client's random choices depend on its index.
	declaresConsole := func(l scenario.Statement) bool { return l.Declares(scenario.ConsoleClient) }
	if !slices.ContainsFunc(slices.Concat(h.script.draft.Setup, h.sent.clients), declaresConsole) {
		h.sent.clients = append(h.sent.clients, shellClients(scenario.ConsoleClient+" manual"))
	}
	h.sent.clients = append(h.sent.clients, shellClients(fmt.Sprint(name, " manual timeout ", timeout)))
	h.clients = h.world.Config().Clients
	return nil
}

// shellClients returns a `client` statement that belongs to shellLines.
func shellClients(args string) scenario.Statement {
	return scenario.NewStatement("client " + args).WithComment(scenario.ShellComment)
}

// roundUp returns the first multiple of step after t. If t is a multiple itself, the result is t+step.
func roundUp(t, step unit.Time) unit.Time { return (t/step + 1) * step }
