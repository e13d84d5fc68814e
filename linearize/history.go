package linearize

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// Outcome is what a client knows about the effect of its operation. The zero value is invalid, and every checker
// rejects it: a missing outcome must not pass as Unknown, which allows nearly everything.
type Outcome uint8

const (
	// Answered: the operation took effect, and the response says how.
	Answered Outcome = iota + 1
	// Refused: the store reported that the operation has not taken effect and never will.
	Refused
	// Unknown: there was no answer. The operation may have taken effect at any time after
	// its call, may still do so, or never will.
	Unknown
)

// errNoOutcome reports an Outcome that is zero or out of range.
var errNoOutcome = errors.New("it has no outcome: set Outcome to Answered, Refused or Unknown")

// String returns the outcome in lower case.
func (o Outcome) String() string {
	switch o {
	case Unknown:
		return "unknown"
	case Answered:
		return "answered"
	case Refused:
		return "refused"
	}
	return fmt.Sprintf("outcome %d", uint8(o))
}

// NotRecorded stands for a revision, version, lease ID or count that is missing from a recorded response. It matches
// every number.
const NotRecorded = -1

// Operation is one request of one client, as the client saw it.
type Operation struct {
	// Client that sent the request. A client has one operation at a time, but may continue
	// after one whose outcome is Unknown.
	Client int
	// Call and Return are times on one clock that all clients share, such as a counter of events. Operations are
	// concurrent if their closed intervals [Call, Return] overlap. For an Unknown operation, Return is when the
	// client gave up, or zero; the operation may still take effect later.
	Call, Return int64
	Request      kv.Request
	Outcome      Outcome
	// Response is set if and only if the outcome is Answered.
	Response kv.Response
	// Err is the definite error of a Refused operation. For an Unknown one it may say why
	// there was no answer.
	Err error
}

// History contains all operations of the clients of a store, in any order. The store must
// have been empty (at revision 1, without keys) at the beginning. Operations are identified
// by their index.
type History []Operation

// Validate returns an error that names the first malformed operation: one that returns before its call, whose outcome
// contradicts its response, whose response belongs to another kind of request, or that overlaps another operation of
// the same client. It also rejects requests that the specification does not cover. A nil error says nothing about
// linearizability.
func (h History) Validate() error { return h.validate(false) }

func (h History) validate(valuesOnly bool) error {
	for i := range h {
		op := &h[i]
		if err := op.validate(valuesOnly); err != nil {
			return fmt.Errorf("linearize: operation %d of client %d: %w", i, op.Client, err)
		}
	}
	return h.validateClients()
}

// validateClients checks that each client waits for an answer before its next request.
func (h History) validateClients() error {
	byCall := func(a, b int) int { return cmp.Compare(h[a].Call, h[b].Call) }
	var order []int
	if !slices.IsSortedFunc(h, func(a, b Operation) int { return cmp.Compare(a.Call, b.Call) }) {
		order = make([]int, len(h))
		for i := range order {
			order[i] = i
		}
		slices.SortStableFunc(order, byCall)
	}
	var latest latestOpByClient
	for k := range h {
		i := k
		if order != nil {
			i = order[k]
		}
		op := &h[i]
		if p, ok := latest.get(op.Client); ok && h[p].Outcome != Unknown && h[p].Return > op.Call {
			return fmt.Errorf("linearize: operation %d of client %d is called at %d, while operation %d of the same client lasts until %d: "+
				"give concurrent operations different clients", i, op.Client, op.Call, p, h[p].Return)
		}
		latest.set(op.Client, i)
	}
	return nil
}

// latestOpByClient maps a client ID to the index of its latest operation. Most IDs are small, and avoid the map.
type latestOpByClient struct {
	small  [256]int32 // index of the operation, plus one
	others map[int]int
}

func (c *latestOpByClient) get(client int) (int, bool) {
	if client >= 0 && client < len(c.small) {
		return int(c.small[client]) - 1, c.small[client] > 0
	}
	i, ok := c.others[client]
	return i, ok
}

func (c *latestOpByClient) set(client, i int) {
	if client >= 0 && client < len(c.small) {
		c.small[client] = int32(i + 1)
		return
	}
	if c.others == nil {
		c.others = map[int]int{}
	}
	c.others[client] = i
}

func (op *Operation) validate(valuesOnly bool) error {
	if err := validateRequest(op.Request, valuesOnly); err != nil {
		return err
	}
	if op.Return < op.Call && (op.Outcome != Unknown || op.Return != 0) {
		return fmt.Errorf("it returns at %d, before its call at %d: take all timestamps from one counter", op.Return, op.Call)
	}
	switch op.Outcome {
	case Unknown, Refused:
		if op.Response != nil {
			return fmt.Errorf("it is %v but has a response: make the outcome answered, or remove the response", op.Outcome)
		}
		if op.Outcome == Refused && op.Err == nil {
			return fmt.Errorf("it is refused without an error: name the error, or make the outcome unknown")
		}
		return nil
	case Answered:
		if op.Err != nil {
			return fmt.Errorf("it is answered but has an error, %w: make the outcome refused if the error is definite, else unknown", op.Err)
		}
		return validateResponse(op.Request, op.Response)
	}
	return errNoOutcome
}

// validateResponse checks that a response has the type that its request requires.
func validateResponse(r kv.Request, resp kv.Response) error {
	if resp == nil {
		return fmt.Errorf("it is answered without a response: make the outcome unknown")
	}
	fits := false
	switch r := r.(type) {
	case kv.RangeRequest:
		_, fits = resp.(kv.RangeResponse)
	case kv.PutRequest:
		_, fits = resp.(kv.PutResponse)
	case kv.DeleteRangeRequest:
		_, fits = resp.(kv.DeleteRangeResponse)
	case kv.TxnRequest:
		if txn, ok := resp.(kv.TxnResponse); ok {
			return validateTxnResponse(r, txn)
		}
	case kv.CompactRequest:
		_, fits = resp.(kv.CompactResponse)
	case kv.LeaseGrantRequest:
		_, fits = resp.(kv.LeaseGrantResponse)
	case kv.LeaseRevokeRequest:
		_, fits = resp.(kv.LeaseRevokeResponse)
	case kv.LeaseKeepAliveRequest:
		_, fits = resp.(kv.LeaseKeepAliveResponse)
	case kv.LeaseTimeToLiveRequest:
		_, fits = resp.(kv.LeaseTimeToLiveResponse)
	case kv.LeaseListRequest:
		_, fits = resp.(kv.LeaseListResponse)
	}
	if !fits {
		return fmt.Errorf("a %T can't be answered by a %T", r, resp)
	}
	return nil
}

func validateTxnResponse(r kv.TxnRequest, resp kv.TxnResponse) error {
	branch := r.Failure
	if resp.Succeeded {
		branch = r.Success
	}
	if len(resp.Responses) != len(branch) {
		return fmt.Errorf("a transaction's branch has %d operations, but %d responses", len(branch), len(resp.Responses))
	}
	for i, op := range branch {
		if err := validateResponse(op, resp.Responses[i]); err != nil {
			return fmt.Errorf("in operation %d of a transaction: %w", i, err)
		}
	}
	return nil
}
