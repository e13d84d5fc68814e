package linearize

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// errNoOutcome is returned when an operation's Outcome is zero or out of range.
var errNoOutcome = errors.New("it has no outcome: set Outcome to Completed, Refused, or Unknown")

// Validate returns an error that names the first malformed operation. An operation is malformed if it returns before
// its call, its outcome contradicts its response, its response belongs to another kind of request, or it overlaps
// another operation from the same client. Validate also rejects requests that the specification doesn't cover. A nil
// error says nothing about linearizability.
func (h History) Validate() error { return h.validate(false) }

// ValidateValues returns an error if an operation in h is malformed, or can't be checked without revisions.
func (h History) ValidateValues() error { return h.validate(true) }

// Validate returns an error if op is malformed, for example if it returns before its call.
func (op *Operation) Validate() error { return op.validate(false) }

// validate returns an error for the first malformed operation in h. If valuesOnly is set, it also rejects requests
// that can't be checked without revisions.
func (h History) validate(valuesOnly bool) error {
	for i := range h {
		op := &h[i]
		if err := op.validate(valuesOnly); err != nil {
			return fmt.Errorf("linearize: operation %d of client %d: %w", i, op.Client, err)
		}
	}
	return h.validateClients()
}

// validateClients checks that each client waits for a response before its next request.
func (h History) validateClients() error {
	byCall := func(a, b int) int { return cmp.Compare(h[a].Call, h[b].Call) }
	var order []int // nil if h is in call order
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
		// A client may continue after giving up on an operation, whose outcome is then unknown.
		if p, ok := latest.get(op.Client); ok && h[p].Outcome != Unknown && h[p].Return > op.Call {
			return fmt.Errorf("linearize: operation %d of client %d is called at %d, "+
				"while operation %d of the same client lasts until %d: "+
				"give concurrent operations different clients", i, op.Client, op.Call, p, h[p].Return)
		}
		latest.set(op.Client, i)
	}
	return nil
}

// latestOpByClient maps a client ID to the index of its latest operation. For speed, small IDs use an array.
type latestOpByClient struct {
	small  [256]int32 // index of the operation, plus one
	others map[int]int
}

// get returns the history index of client's latest operation, or false if there is none.
func (c *latestOpByClient) get(client int) (index int, ok bool) {
	if client >= 0 && client < len(c.small) {
		return int(c.small[client]) - 1, c.small[client] > 0
	}
	i, ok := c.others[client]
	return i, ok
}

// set records opIndex as the history index of client's latest operation.
func (c *latestOpByClient) set(client, opIndex int) {
	if client >= 0 && client < len(c.small) {
		// The offset lets 0 mean that the client has no operation yet.
		c.small[client] = int32(opIndex + 1)
		return
	}

	if c.others == nil {
		c.others = map[int]int{}
	}
	c.others[client] = opIndex
}

// validate returns an error if op is malformed or, with valuesOnly, can't be checked without revisions.
func (op *Operation) validate(valuesOnly bool) error {
	if err := validateRequest(op.Request, valuesOnly); err != nil {
		return err
	}

	neverReturned := op.Outcome == Unknown && op.Return == 0
	if op.Return < op.Call && !neverReturned {
		return fmt.Errorf("it returns at %d, before its call at %d: take all timestamps from one counter",
			op.Return, op.Call)
	}

	switch op.Outcome {
	case Unknown, Refused:
		if op.Response != nil {
			return fmt.Errorf("it is %v but has a response: make the outcome answered, or remove the response",
				op.Outcome)
		}
		if op.Outcome == Refused && op.Err == nil {
			return fmt.Errorf("it is refused without an error: name the error, or make the outcome unknown")
		}
		return nil
	case Completed:
		if op.Err != nil {
			return fmt.Errorf("it is answered but has an error, %w: "+
				"make the outcome refused if the error is definite, else unknown", op.Err)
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
		return fmt.Errorf("a %T is not a response to a %T", resp, r)
	}
	return nil
}

// validateTxnResponse checks that resp has one response of the right type for each operation in r's executed branch.
func validateTxnResponse(r kv.TxnRequest, resp kv.TxnResponse) error {
	branch := spec.Branch(r, resp.Succeeded)
	if len(resp.Responses) != len(branch) {
		return fmt.Errorf("a transaction's branch has %d operations, but %d responses",
			len(branch), len(resp.Responses))
	}

	for i, op := range branch {
		if err := validateResponse(op, resp.Responses[i]); err != nil {
			return fmt.Errorf("in operation %d of a transaction: %w", i, err)
		}
	}
	return nil
}

// validateRequest returns an error for requests that the specification does not cover: alarms, users, roles and, if
// valuesOnly is set, requests that depend on revisions.
func validateRequest(r kv.Request, valuesOnly bool) error {
	switch r := r.(type) {
	case nil:
		return fmt.Errorf("it has no request")
	case kv.RangeRequest:
		sortsByNumber := r.Target != kv.SortByKey && r.Target != kv.SortByValue
		if valuesOnly && (r.Revision > 0 || spec.HasRevisionBounds(&r) || sortsByNumber) {
			return fmt.Errorf("%q contains a revision, which can't be checked by values alone", r)
		}
	case kv.PutRequest, kv.DeleteRangeRequest, kv.CompactRequest,
		kv.LeaseGrantRequest, kv.LeaseRevokeRequest, kv.LeaseKeepAliveRequest,
		kv.LeaseTimeToLiveRequest, kv.LeaseListRequest:
	case kv.TxnRequest:
		return validateTxnRequest(r, valuesOnly)
	case kv.AlarmRequest, kv.AuthRequest:
		return fmt.Errorf("%q can't be checked: only requests on keys and leases can", r)
	default:
		return fmt.Errorf("request of type %T: use one of kv's request types, by value", r)
	}
	return nil
}

// validateTxnRequest returns an error if r contains a comparison or operation that the checker does not support. If
// valuesOnly is set, that includes any that depend on revisions.
func validateTxnRequest(r kv.TxnRequest, valuesOnly bool) error {
	if valuesOnly {
		for _, c := range r.Compare {
			byNumber := c.Target == kv.TargetCreate || c.Target == kv.TargetMod || c.Target == kv.TargetVersion
			if byNumber && c.Number != 0 {
				return fmt.Errorf("%q compares a revision or version, which can't be checked by values alone: "+
					"only 0 is allowed, for a missing key", r)
			}
		}
	}

	for _, branch := range [][]kv.Request{r.Success, r.Failure} {
		for i, op := range branch {
			if op == nil {
				continue // the store refuses it
			}
			if err := validateRequest(op, valuesOnly); err != nil {
				return fmt.Errorf("in operation %d of a transaction: %w", i, err)
			}
		}
	}
	return nil
}
