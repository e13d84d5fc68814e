package display

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/internal/text/escape"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/queue"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/replica"
)

// The maximum lengths of labels, in characters. Every figure has room for a short label.
const (
	maxLabelLength      = 28
	maxShortLabelLength = 7
)

// Label names the command of a log entry in two lengths, such as "lunch = pizza" and "pizza".
type Label struct{ Long, Short string }

// newLabel picks from alternatives, which are ordered from the most to the least informative. The last must be short.
func newLabel(alternatives ...string) Label {
	return Label{fitting(maxLabelLength, alternatives...)[0], fitting(maxShortLabelLength, alternatives...)[0]}
}

// fitting returns the alternatives that have 1 to maxLength characters once their control characters
// are escaped.
func fitting(maxLength int, alternatives ...string) (list []string) {
	for _, text := range alternatives {
		if text = escape.Line(text); text != "" && utf8.RuneCountInString(text) <= maxLength {
			list = append(list, text)
		}
	}
	return list
}

// commandLabel labels the log entry of r. A transaction is labeled by its first write, unless it may write
// something else instead.
func commandLabel(r kv.Request) Label {
	if waiter, ok := WaiterOf(r); ok {
		return newLabel("lock "+waiter.Queue, "lock")
	}

	switch r := r.(type) {
	case kv.PutRequest:
		if r.IgnoreValue {
			break
		}
		short := r.Value
		if _, err := strconv.Atoi(short); err == nil {
			short = "set " + short // a bare number would look like an index or a term
		}
		return newLabel(formatPair(r.Key, r.Value), short, "write")
	case kv.TxnRequest:
		if mayWriteOtherwise(r) {
			return newLabel("transaction", "txn")
		}
		if i := slices.IndexFunc(r.Success, isWrite); i >= 0 {
			return commandLabel(r.Success[i])
		}
	}
	return newLabel(RequestLabels(r)...)
}

// mayWriteOtherwise reports whether the first write of txn's success branch would be a misleading label. The picture of
// a log strikes out the label of a transaction that fails and writes nothing. But if the failure branch writes, or if
// a nested comparison skips that first write, the label would stay, and show a write that has never happened.
func mayWriteOtherwise(txn kv.TxnRequest) bool {
	i := slices.IndexFunc(txn.Success, isWrite)
	if i < 0 {
		return false
	}

	nested, _ := txn.Success[i].(kv.TxnRequest)
	hasOtherWrites := len(txn.Compare) > 0 && slices.ContainsFunc(txn.Failure, isWrite)
	return hasOtherWrites || len(nested.Compare) > 0 || mayWriteOtherwise(nested)
}

// WaiterOf returns the waiter that joins the queue of a lock or an election with r, if r is such a request.
func WaiterOf(r kv.Request) (w queue.Waiter, ok bool) {
	txn, _ := r.(kv.TxnRequest)
	if len(txn.Success) == 0 {
		return w, false
	}

	put, _ := txn.Success[0].(kv.PutRequest)
	w = queue.NewWaiter(put.Key[:max(0, strings.LastIndexByte(put.Key, '/'))], put.Lease)
	return w, put.Key == w.Key && slices.Equal(txn.Compare, w.Join("").Compare)
}

func isWrite(r kv.Request) bool { return !kv.ReadOnly(r) }

func formatPair(key, value string) string { return key + " = " + formatValue(value) }

func formatValue(value string) string { return cmp.Or(value, `""`) }

// formatSpan returns a single key as it was typed, and a range as etcdctl's arguments.
func formatSpan(s kv.Span) string {
	if s.End == "" {
		return formatValue(s.Key)
	}
	return s.String()
}

// RequestLabels returns labels for r on a client's card, longest first, such as "write lunch = pizza", "write pizza"
// and "write". The last one is short.
func RequestLabels(r kv.Request) []string {
	return fitting(maxLabelLength, requestAlternatives(r)...)
}

func requestAlternatives(r kv.Request) []string {
	switch r := r.(type) {
	case kv.PutRequest:
		if r.IgnoreValue {
			return []string{"rewrite " + formatValue(r.Key), "rewrite"}
		}
		return []string{"write " + formatPair(r.Key, r.Value), "write " + formatValue(r.Value), "write"}
	case kv.RangeRequest:
		return []string{"read " + formatSpan(r.Span), "read"}
	case kv.DeleteRangeRequest:
		return []string{"delete " + formatSpan(r.Span), "delete"}
	case kv.TxnRequest:
		return txnAlternatives(r)
	case kv.CompactRequest:
		return []string{fmt.Sprint("compact ", r.Revision), "compact"}
	}

	// The others are known by their etcdctl commands, such as "lease grant 60".
	words := strings.Fields(fmt.Sprint(r))
	var list []string
	for n := min(3, len(words)); n > 0; n-- {
		list = append(list, strings.Join(words[:n], " "))
	}
	return append(list, "request")
}

func txnAlternatives(r kv.TxnRequest) []string {
	switch {
	case len(r.Compare) == 0 && len(r.Success) == 1:
		return requestAlternatives(r.Success[0])
	case len(r.Compare) == 0:
		return []string{fmt.Sprintf("%d requests in one", len(r.Success)), "transaction", "batch"}
	case !slices.ContainsFunc(r.Success, isWrite):
		return []string{"compare"}
	}

	c := r.Compare[0]
	put, isPut := r.Success[0].(kv.PutRequest)
	isSwap := isPut && len(r.Compare) == 1 && len(r.Success) == 1 && c.Span() == kv.Span{Key: put.Key}
	from, to := formatValue(c.Value), formatValue(put.Value)
	switch {
	case isSwap && c.Operator == kv.Equal && c.Target == kv.TargetValue:
		return []string{"if " + from + ", make it " + to, "if " + from + ", then " + to, from + " → " + to, "swap"}
	case isSwap && c == kv.Compare{Key: put.Key, Target: kv.TargetCreate}:
		return []string{"create " + formatPair(put.Key, put.Value), "create it as " + to, "create"}
	}
	return []string{"compare, then write", "compare"}
}

// ResponseLabels returns labels for the response to op, longest first, such as the value that it has read, or "OK".
// There are none if the outcome says it all.
func ResponseLabels(op *record.Op) []string {
	if !op.Ended || op.Outcome == linearize.Unknown {
		return nil
	}
	if op.Outcome == linearize.Refused {
		return refusalLabels(op.Err)
	}
	return fitting(maxLabelLength, responseAlternatives(op.Request, op.Response)...)
}

func refusalLabels(err error) []string {
	if redirect, ok := errors.AsType[*replica.NotLeaderError](err); ok && redirect.Leader != 0 {
		return []string{"refused: ask " + raft.Name(redirect.Leader), "ask " + raft.Name(redirect.Leader)}
	}
	if errors.Is(err, kv.ErrNoLeader) {
		return []string{"refused: no leader", "no leader"}
	}
	return nil
}

func responseAlternatives(request kv.Request, response kv.Response) []string {
	switch r := response.(type) {
	case kv.RangeResponse:
		if value, ok := valueRead(request, r); ok {
			return []string{value, "OK"}
		}
		if r.Count == 0 {
			return []string{"not found", "none"}
		}
		return []string{fmt.Sprintf("%d found", r.Count), "OK"}
	case kv.TxnResponse:
		txn, _ := request.(kv.TxnRequest)
		if !r.Succeeded {
			return failureAlternatives(txn, r)
		}
		if len(txn.Success) == 1 && len(r.Responses) == 1 {
			return responseAlternatives(txn.Success[0], r.Responses[0])
		}
	}
	return []string{"OK"}
}

// failureAlternatives names the value of the compared key, if the else branch has read it.
func failureAlternatives(txn kv.TxnRequest, r kv.TxnResponse) []string {
	if len(txn.Compare) != 1 || len(txn.Failure) == 0 || len(r.Responses) == 0 {
		return nil
	}

	read, _ := r.Responses[0].(kv.RangeResponse)
	value, ok := valueRead(txn.Failure[0], read)
	if !ok || read.KVs[0].Key != txn.Compare[0].Key {
		return nil
	}
	return []string{"no: it was " + value, "it was " + value}
}

// valueRead returns the value in r, if request asks for the value of a single key and that key exists.
func valueRead(request kv.Request, r kv.RangeResponse) (value string, ok bool) {
	get, _ := request.(kv.RangeRequest)
	if get.End != "" || get.KeysOnly || len(r.KVs) != 1 {
		return "", false
	}
	return formatValue(r.KVs[0].Value), true
}
