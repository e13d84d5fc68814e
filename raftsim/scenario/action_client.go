package scenario

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// parseClientName reads the name of a client that must exist.
func (s *Scenario) parseClientName(name string) (string, error) {
	if err := checkClientName(name); err != nil {
		return "", err
	}
	if !s.anyClient && !s.hasClient(name) {
		return "", unknown("client", name, s.clientNames())
	}
	return name, nil
}

// parseInvoke reads `NAME[@MEMBER] COMMAND`. Without a member, the leader gets the request.
func parseInvoke(r *reader) (parsedAction, error) {
	text, err := r.next("a client's name")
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
	switch {
	case r.take("unwatch"):
		return parsedAction{action: action.StopWatch{Client: name}}, r.sc.checkManual(name, r.at)
	case r.take("progress"):
		return parsedAction{action: action.RequestProgress{Client: name}}, r.sc.checkManual(name, r.at)
	}
	pos := r.at
	c, err := parseCommand(r, 0)
	if err != nil {
		return parsedAction{}, err
	}
	if c.Watch == nil {
		d := parsedAction{action: action.Invoke{Client: name, Member: member, Request: c.Request, Then: c.Then, Ranged: c.Ranged, JSON: c.JSON}}
		if c.ShortForm != "" {
			d.text = fmt.Sprintf("client %s@%v %s", name, member, c.ShortForm)
		}
		return d, nil
	}
	return parsedAction{action: action.StartWatch{Client: name, Member: member, Watch: *c.Watch}}, r.sc.checkManual(name, pos)
}

// checkManual returns an error at the given byte offset if the client runs a workload, because only manual clients
// accept watch commands.
func (s *Scenario) checkManual(client string, pos int) error {
	i := slices.IndexFunc(s.config.Clients, func(x raftsim.Client) bool { return x.Name == client })
	if i < 0 || s.config.Clients[i].Manual {
		return nil
	}
	return &offsetError{pos, fmt.Errorf("client %s has a workload: only a manual client accepts watch commands", client)}
}

// parseDisconnect reads a client's name.
func parseDisconnect(r *reader) (action.Action, error) {
	name, err := value(r, "a client's name", r.sc.parseClientName)
	return action.Disconnect{Client: name}, err
}

// parseRequestFault reads `[of CLIENT] [by TIME]`, which follows `drop request` and the like.
func parseRequestFault(r *reader, edit action.DeliveryFault, response bool) (action.Action, error) {
	a := action.RequestFault{Fault: edit, Response: response}
	var err error
	if r.take("of") {
		if a.Client, err = value(r, "a client's name", r.sc.parseClientName); err != nil {
			return nil, err
		}
	}
	if edit == action.Delay {
		if _, err = r.choice("word", "by"); err == nil {
			a.By, err = value(r, "a time such as 20ms", parseTime)
		}
	}
	return a, err
}

// parseDirectedLink reads a link such as S1>S2.
func parseDirectedLink(text string) (action.MessageName, error) {
	left, right, ok := strings.Cut(text, ">")
	from, ok1 := memberByName(left)
	to, ok2 := memberByName(right)
	if !ok || !ok1 || !ok2 || from == to {
		return action.MessageName{}, fmt.Errorf("expected a link such as S1>S2, found %s", quote(text))
	}
	return action.MessageName{From: raft.ID(from), To: raft.ID(to)}, nil
}
