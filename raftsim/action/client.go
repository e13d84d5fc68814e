package action

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/raftsim/internal/validate"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Invoke makes a client send a request to a member.
type Invoke struct {
	Client  string
	Member  Target
	Request kv.Request
	// Caller is the authenticated identity of the client. It matters only while authentication is enabled.
	Caller auth.Caller
	// Then is an optional second request, sent after the response to Request. A compaction is sent only if Request
	// was a successful transaction, and defaults to that transaction's revision. A request to disarm an alarm is sent
	// once for each alarm that the response lists.
	Then kv.Request
	// Ranged is set if the user wrote the keys as "start end" rather than with --prefix. It affects only how the
	// request is printed.
	Ranged bool
	// JSON selects printing of the whole response, including revisions, like etcdctl's -w json.
	JSON bool
}

// disarmAll is the follow-up request (Invoke.Then) that implements `etcdctl alarm disarm`: after listing the alarms,
// the client disarms each one.
var disarmAll = kv.AlarmRequest{Action: kv.DisarmAlarm}

func (a Invoke) String() string {
	text := a.FormatAs(a.command())
	// Revision 0 compacts at the revision of the transaction itself.
	if then, ok := a.Then.(kv.CompactRequest); ok && then.Revision == 0 {
		text += " --action=compaction"
	} else if ok {
		text += fmt.Sprintf(" --action=compaction,%d", then.Revision)
	}
	if a.JSON {
		text += " -w json"
	}
	return text
}

// FormatAs is like String, but prints command in place of the request's own etcdctl command.
func (a Invoke) FormatAs(command string) string {
	return fmt.Sprintf("client %s@%v %s%s", a.Client, a.Member, FormatCaller(a.Caller), command)
}

func (a Invoke) validate(s Scope) error {
	if a.Request == nil {
		return fmt.Errorf("client %s: the request is missing", a.Client)
	}
	if _, isInternal := a.Request.(kv.LeaseCheckpointRequest); isInternal {
		return fmt.Errorf("client %s: only a node itself logs a lease checkpoint: send a keep-alive", a.Client)
	}

	// Only the errors below invalidate the action. Other invalid requests are sent, for the member to reject.
	err := kv.Validate(a.Request)
	if errors.Is(err, kv.ErrNotAnOperation) || errors.Is(err, kv.ErrKeyNotFound) ||
		errors.Is(err, kv.ErrUnknownAlarm) || errors.Is(err, kv.ErrUnknownAuthAction) {
		return cmp.Or(requireValue("request", a.Request), err)
	}

	if _, compacts := a.Then.(kv.CompactRequest); a.Then != nil && !compacts && !a.disarmsAllAlarms() {
		return fmt.Errorf("client %s: %v can't be a follow-up request: expected a compaction or an alarm disarm",
			a.Client, a.Then)
	}
	return cmp.Or(validateClient(s, a.Client), validateCaller(a.Caller), a.Member.Validate(s))
}

func (a Invoke) retarget(r renamer) Action {
	a.Member = r.one(a.Member)
	return a
}

// disarmsAllAlarms reports whether a is `etcdctl alarm disarm`, which lists the alarms and then disarms each one.
func (a Invoke) disarmsAllAlarms() bool {
	return a.Request == kv.Request(kv.AlarmRequest{}) && a.Then == kv.Request(disarmAll)
}

// FollowUps returns the requests that the client sends after receiving response to a.Request. Depending on a.Then,
// these are a compaction after a successful transaction, one disarm request per listed alarm, or nothing.
func (a Invoke) FollowUps(response kv.Response) (list []kv.Request) {
	switch response := response.(type) {
	case kv.TxnResponse:
		if then, compacts := a.Then.(kv.CompactRequest); compacts && response.Succeeded {
			then.Revision = cmp.Or(then.Revision, response.Revision)
			list = append(list, then)
		}
	case kv.AlarmResponse:
		for _, raised := range response.Alarms {
			if a.disarmsAllAlarms() {
				list = append(list, kv.AlarmRequest{Action: kv.DisarmAlarm, Member: raised.Member, Alarm: raised.Alarm})
			}
		}
	}
	return list
}

// command formats the request in etcdctl syntax. If a.Ranged is set, it prints both ends of the key range instead of a
// prefix.
func (a Invoke) command() string {
	if a.disarmsAllAlarms() {
		return kv.Command(disarmAll)
	}

	text := kv.Command(a.Request)
	span := kv.Span{}
	switch r := a.Request.(type) {
	case kv.RangeRequest:
		span = r.Span
	case kv.DeleteRangeRequest:
		span = r.Span
	}

	if !a.Ranged || span.End == "" {
		return text
	}
	ends := kv.Span{Key: span.Key}.String() + " " + kv.Span{Key: span.End}.String()
	return strings.Replace(text, span.String(), ends, 1)
}

// validateClient returns an error if there is no client with that name.
func validateClient(s Scope, name string) error {
	if !s.HasClient(name) {
		return fmt.Errorf("client %q does not exist", name)
	}
	return nil
}

// PauseClient pauses a client, like a long garbage collection or a closed laptop. The client
// sends nothing and does not read what arrives. When it resumes, its timeouts may have
// expired.
type PauseClient struct {
	Client string
	For    unit.Time
}

func (a PauseClient) String() string { return "pause client " + a.Client + " " + a.For.String() }

func (a PauseClient) validate(s Scope) error {
	return cmp.Or(validateClient(s, a.Client), validate.PositiveDuration("pause of client "+a.Client, a.For))
}

func (a PauseClient) retarget(renamer) Action { return a }

// ResumeClient ends a [PauseClient] early. It has no effect on a client that is not paused.
type ResumeClient struct{ Client string }

func (a ResumeClient) String() string { return "resume client " + a.Client }

func (a ResumeClient) validate(s Scope) error { return validateClient(s, a.Client) }

func (a ResumeClient) retarget(renamer) Action { return a }

// RequestFault drops or delays a client's current request or the response to it, without notifying the client or the
// member. If it's the action of a [When] that was triggered by a request, it applies to that request unless Client
// names another sender.
type RequestFault struct {
	// Fault says what happens to the request or response. Only Drop and Delay are valid.
	Fault DeliveryFault
	// Response, if true, applies the fault to the response, even if the member has not sent it yet. If false, the
	// fault applies to the request, which must still be in flight.
	Response bool
	// Client names the sender of the request; "" means the client with the newest pending request.
	Client string
	// By is the additional latency if Fault is Delay.
	By unit.Time
}

func (a RequestFault) String() string {
	text := a.Fault.String() + " request"
	if a.Response {
		text = a.Fault.String() + " response"
	}
	if a.Client != "" {
		text += " of " + a.Client
	}
	if a.Fault == Delay {
		text += " by " + a.By.String()
	}
	return text
}

func (a RequestFault) validate(s Scope) error {
	if a.Fault != Drop && a.Fault != Delay {
		return fmt.Errorf("%v: a request can only be dropped or delayed", a)
	}

	err := validate.Duration(a.Fault.String(), a.By)
	if a.Client == "" { // no name selects the client with the newest pending request
		return err
	}
	return cmp.Or(err, validateClient(s, a.Client))
}

func (a RequestFault) retarget(renamer) Action { return a }

// Disconnect breaks a client's connection. The outcome of its current request becomes unknown, and its watch stream
// ends.
type Disconnect struct{ Client string }

func (a Disconnect) String() string { return "disconnect " + a.Client }

func (a Disconnect) validate(s Scope) error { return validateClient(s, a.Client) }

func (a Disconnect) retarget(renamer) Action { return a }

// CheckClientName returns an error unless a scenario can have a client of that name: 1 to 32 ASCII letters, digits, -,
// _ and /, not starting with -.
func CheckClientName(name string) error {
	const maxLength = 32
	plain := strings.Trim(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_/") == ""
	if name == "" || len(name) > maxLength || !plain || name[0] == '-' {
		return fmt.Errorf("%s is not a client's name: expected 1 to %d ASCII letters, digits, -, _ and /",
			syntax.Quote(name), maxLength)
	}
	return nil
}
