package workload

import (
	"cmp"
	"fmt"
	"math"
	"strconv"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/internal/validate"
)

// CASCounter increments a counter with compare-and-swap. The client reads the counter and writes the next number in a
// transaction that checks that the value hasn't changed (or, if the key was missing, that its create revision is 0). It
// tries again if another client was faster, but not if the outcome is unknown, since the increment could then count
// twice.
//
// With Else, a failed transaction reads the counter itself. The client then knows the value after each response and
// needs no separate reads.
type CASCounter struct {
	// Key is the key that stores the counter. A missing key counts as 0. The client stops if the value is not a
	// number.
	Key string
	// Increments is the number of increments after which the client is finished, including
	// those with an unknown outcome; 0 means unlimited.
	Increments int
	Else       bool

	// completed counts the increments that were acknowledged or have an unknown outcome.
	completed int
}

// Next implements raftsim.Workload. It returns the next request, or false when the client is done.
func (c *CASCounter) Next(t *raftsim.Turn) (kv.Request, bool) {
	read := kv.Get(c.Key)
	if last := t.Last; last != nil {
		switch request := last.Request.(type) {
		case kv.RangeRequest:
			if response, ok := last.Response.(kv.RangeResponse); ok && request == read {
				return c.increment(response)
			}
		case kv.TxnRequest:
			if IsIncrement(request, c.Key) && mayHaveSucceeded(last) {
				c.completed++
			}
			// With Else, every response reveals the counter's value, so no read is needed.
			if response, ok := last.Response.(kv.TxnResponse); ok && c.Else && !c.isDone() {
				return c.increment(c.valueAfter(request, response))
			}
		}
	}
	return read, !c.isDone()
}

// isDone reports whether the client has made c.Increments increments. A limit of 0 is never reached.
func (c *CASCounter) isDone() bool { return c.Increments > 0 && c.completed >= c.Increments }

// valueAfter returns the counter's value just after the increment request, in the form of a read response: the value
// written if the comparison succeeded, or else the value that the else branch read.
func (c *CASCounter) valueAfter(request kv.TxnRequest, response kv.TxnResponse) kv.RangeResponse {
	if !response.Succeeded {
		return response.Responses[0].(kv.RangeResponse)
	}
	put := request.Success[0].(kv.PutRequest)
	return kv.RangeResponse{KVs: []kv.KeyValue{{Key: put.Key, Value: put.Value}}}
}

// Validate returns an error that names the first invalid field.
func (c *CASCounter) Validate() error {
	return cmp.Or(validate.NotEmpty("key", c.Key), validate.NotNegative("increments", c.Increments))
}

// Clone implements raftsim.Workload.
func (c *CASCounter) Clone() raftsim.Workload { return new(*c) }

// increment returns a compare-and-swap that adds 1 to the counter value in lastRead. It returns false if the value is
// not a number or would overflow.
func (c *CASCounter) increment(lastRead kv.RangeResponse) (kv.Request, bool) {
	// If the key is missing, require that it still is: its create revision is then 0.
	compare := kv.Compare{Key: c.Key, Target: kv.TargetCreate}
	n := int64(0)
	if len(lastRead.KVs) > 0 {
		value := lastRead.KVs[0].Value
		var err error
		if n, err = strconv.ParseInt(value, 10, 64); err != nil || n == math.MaxInt64 {
			return nil, false
		}
		compare = kv.Compare{Key: c.Key, Target: kv.TargetValue, Value: value}
	}

	put := kv.PutRequest{Key: c.Key, Value: strconv.FormatInt(n+1, 10)}
	txn := kv.TxnRequest{Compare: []kv.Compare{compare}, Success: []kv.Request{put}}
	if c.Else {
		txn.Failure = []kv.Request{kv.Get(c.Key)}
	}
	return txn, true
}

// mayHaveSucceeded reports whether e, the result of a client's transaction, is a success or unknown. In both cases a
// retry could apply the transaction twice.
func mayHaveSucceeded(e *raftsim.LastResult) bool { return succeeded(e.Response) || e.Unknown() }

// IsIncrement reports whether r is a compare-and-swap that adds 1 to key, as a CASCounter sends.
func IsIncrement(r kv.Request, key string) bool {
	txn, ok := r.(kv.TxnRequest)
	elseOnlyReads := len(txn.Failure) == 0 || (len(txn.Failure) == 1 && txn.Failure[0] == kv.Get(key))
	if !ok || len(txn.Compare) != 1 || len(txn.Success) != 1 || !elseOnlyReads {
		return false
	}

	put, ok := txn.Success[0].(kv.PutRequest)
	if !ok || put.Key != key {
		return false
	}
	next, err := strconv.ParseInt(put.Value, 10, 64)
	// Reject MinInt64, because next-1 would overflow.
	if err != nil || next == math.MinInt64 {
		return false
	}

	switch txn.Compare[0] {
	case kv.Compare{Key: key, Target: kv.TargetValue, Value: strconv.FormatInt(next-1, 10)}:
		return true
	case kv.Compare{Key: key, Target: kv.TargetCreate}:
		// The transaction creates the counter, and a missing key counts as 0.
		return next == 1
	default:
		return false
	}
}

// String reports the counter's key and how many increments the client has completed.
func (c *CASCounter) String() string {
	return fmt.Sprintf("cas-counter %s: %d increments done", c.Key, c.completed)
}
