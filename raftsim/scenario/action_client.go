package scenario

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// checkClient fails if name is malformed or the scenario has no such client.
func (r *parser) checkClient(name string) {
	r.check(action.CheckClientName(name))
	if !r.sc.anyClient && !r.sc.hasClient(name) {
		r.check(syntax.UnknownWord("client", name, r.sc.clientNames()))
	}
}

// clientName reads the name of one of the scenario's clients.
func (r *parser) clientName() string {
	name := r.word("a client's name")
	r.checkClient(name)
	return name
}

// parseInvoke reads the rest of the action `client NAME[@MEMBER] [CALLER] COMMAND`. MEMBER defaults to the leader.
func parseInvoke(r *parser) parsedAction {
	name, at, addressed := strings.Cut(r.word("a client's name"), "@")
	r.checkClient(name)

	member := action.Leader
	if addressed {
		var err error
		member, err = r.sc.parseMember(at)
		r.check(inKeyword(name, err))
	}

	// Any client can send a request, but watch commands need a manual client: one declared with neither a workload nor
	// a watch. They would otherwise interfere with what the client does on its own.
	switch {
	case r.Accept("unwatch"):
		r.checkManual(name, r.Offset())
		return parsedAction{action: action.StopWatch{Client: name}}
	case r.Accept("progress"):
		r.checkManual(name, r.Offset())
		return parsedAction{action: action.RequestProgress{Client: name}}
	}

	pos := r.Offset()
	caller, c, err := etcdctl.ReadWithCaller(&r.Reader)
	r.check(err)
	if c.Watch != nil {
		r.checkManual(name, pos)
		return parsedAction{action: action.StartWatch{Client: name, Member: member, Watch: *c.Watch, Caller: caller}}
	}

	a := action.Invoke{
		Client: name, Member: member, Caller: caller,
		Request: c.Request, Then: c.Then, Ranged: c.Ranged, JSON: c.JSON,
	}
	// Keep the abbreviated or encoded spelling for when the scenario is formatted.
	if c.ShortForm != "" {
		return parsedAction{action: a, text: a.FormatAs(c.ShortForm)}
	}
	return parsedAction{action: a}
}

// checkManual fails at byte offset pos if client runs a workload. Only manual clients, which just execute scheduled
// commands, accept watch commands.
func (r *parser) checkManual(client string, pos int) {
	// An undeclared client is valid only for ParseAction, which accepts any name.
	if i, ok := r.sc.clients[client]; ok && !r.sc.config.Clients[i].Manual {
		err := fmt.Errorf("client %s has a workload: only a manual client accepts watch commands", client)
		r.check(syntax.ErrorAt(pos, err))
	}
}

// parseRequestFault reads the rest of `drop request [of CLIENT]`, `delay response [of CLIENT] by TIME` and the like.
// onResponse is set if the fault affects the response rather than the request.
func parseRequestFault(r *parser, fault action.DeliveryFault, onResponse bool) action.Action {
	a := action.RequestFault{Fault: fault, Response: onResponse}
	if r.Accept("of") {
		a.Client = r.clientName()
	}
	if fault == action.Delay {
		a.By = parseDelay(r)
	}
	return a
}

// parseDelay reads `by TIME`.
func parseDelay(r *parser) unit.Time {
	r.choice("word", "by")
	return r.parseWord("a time such as 20ms", unit.ParseTime)
}

// parseDirectedLink parses a network link such as S1>S2 into the From and To fields of the result.
func parseDirectedLink(text string) (action.MessageName, error) {
	left, right, ok := strings.Cut(text, ">")
	from, ok1 := memberByName(left)
	to, ok2 := memberByName(right)
	if !ok || !ok1 || !ok2 || from == to {
		return action.MessageName{}, fmt.Errorf("expected a link such as S1>S2, found %s", syntax.Quote(text))
	}
	return action.MessageName{From: raft.ID(from), To: raft.ID(to)}, nil
}
