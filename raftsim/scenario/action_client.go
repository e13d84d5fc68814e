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

// parseClientName returns name unchanged, or an error if it is malformed or s has no such client.
func (s *Scenario) parseClientName(name string) (string, error) {
	if err := action.CheckClientName(name); err != nil {
		return "", err
	}
	if !s.anyClient && !s.hasClient(name) {
		return "", syntax.UnknownWord("client", name, s.clientNames())
	}
	return name, nil
}

// clientName reads the name of one of the scenario's clients.
func (r *parser) clientName() (string, error) {
	return r.parseWord("a client's name", r.sc.parseClientName)
}

// parseInvoke reads the rest of the action `client NAME[@MEMBER] [CALLER] COMMAND`. MEMBER defaults to the leader.
func parseInvoke(r *parser) (parsedAction, error) {
	text, err := r.Next("a client's name")
	if err != nil {
		return parsedAction{}, err
	}
	name, at, addressed := strings.Cut(text, "@")
	if name, err = r.sc.parseClientName(name); err != nil {
		return parsedAction{}, err
	}

	member := action.Leader
	if addressed {
		if member, err = r.sc.parseMember(at); err != nil {
			return parsedAction{}, fmt.Errorf("%s: %w", name, err)
		}
	}

	// Any client can send a request, but watch commands need a manual client: one declared with neither a workload nor
	// a watch. They would otherwise interfere with what the client does on its own.
	switch {
	case r.Accept("unwatch"):
		return parsedAction{action: action.StopWatch{Client: name}}, r.sc.checkManual(name, r.Offset())
	case r.Accept("progress"):
		return parsedAction{action: action.RequestProgress{Client: name}}, r.sc.checkManual(name, r.Offset())
	}

	pos := r.Offset()
	caller, c, err := etcdctl.ReadWithCaller(&r.Reader)
	if err != nil {
		return parsedAction{}, err
	}

	if c.Watch != nil {
		watch := action.StartWatch{Client: name, Member: member, Watch: *c.Watch, Caller: caller}
		return parsedAction{action: watch}, r.sc.checkManual(name, pos)
	}

	a := action.Invoke{
		Client: name, Member: member, Caller: caller,
		Request: c.Request, Then: c.Then, Ranged: c.Ranged, JSON: c.JSON,
	}
	// Keep the abbreviated or encoded spelling for when the scenario is formatted.
	if c.ShortForm != "" {
		return parsedAction{action: a, text: a.FormatAs(c.ShortForm)}, nil
	}
	return parsedAction{action: a}, nil
}

// checkManual returns an error at byte offset pos if client runs a workload. Only manual clients, which just execute
// scheduled commands, accept watch commands.
func (s *Scenario) checkManual(client string, pos int) error {
	// An undeclared client gets here only from ParseAction, which accepts any name.
	if i, ok := s.clients[client]; !ok || s.config.Clients[i].Manual {
		return nil
	}
	return syntax.ErrorAt(pos, fmt.Errorf("client %s has a workload: only a manual client accepts watch commands",
		client))
}

// parseDisconnect reads the rest of the action `disconnect CLIENT`.
func parseDisconnect(r *parser) (action.Action, error) {
	name, err := r.clientName()
	return action.Disconnect{Client: name}, err
}

// parseRequestFault reads the rest of `drop request [of CLIENT]`, `delay response [of CLIENT] by TIME` and the like.
// onResponse is set if the fault affects the response rather than the request.
func parseRequestFault(r *parser, fault action.DeliveryFault, onResponse bool) (action.Action, error) {
	a := action.RequestFault{Fault: fault, Response: onResponse}
	var err error
	if r.Accept("of") {
		if a.Client, err = r.clientName(); err != nil {
			return nil, err
		}
	}

	if fault == action.Delay {
		if _, err = r.Choice("word", "by"); err == nil {
			a.By, err = r.parseWord("a time such as 20ms", unit.ParseTime)
		}
	}
	return a, err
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
