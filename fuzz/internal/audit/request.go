package audit

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
)

// maxShortRequest is the size up to which the encoding of a request is damaged and its text is parsed, in bytes.
const maxShortRequest = 200

// checkRequest checks what holds for a request in every state.
func (a *auditor) checkRequest(r kv.Request) {
	encoding := kv.AppendRequest(nil, r)
	decoded, err := kv.DecodeRequest(encoding)
	a.noError("decoding it", err)
	if !isSameRequest(decoded, r) {
		a.failf("it is decoded as %v", decoded)
	}
	if bound := kv.MaxEncodedSize(r); bound < len(encoding) {
		a.failf("its encoding has %d bytes, but the upper bound is %d", len(encoding), bound)
	}

	if invalid := kv.Validate(r); invalid == nil {
		a.checkLimits(r, len(encoding))
	} else {
		_, err := mvcc.New().Apply(r)
		a.wantError("a store without a machine", err, invalid)
	}

	if len(encoding) > maxShortRequest {
		return
	}
	for range 3 {
		a.checkDamagedRequest(a.damage(encoding))
	}
	if a.oneIn(4) {
		a.checkText(r)
	}
}

// operations returns r and all requests that are nested in it.
func operations(r kv.Request) []kv.Request {
	all := []kv.Request{r}
	for _, op := range branches(r) {
		all = append(all, operations(op)...)
	}
	return all
}

// branches returns the operations in both branches of r, if it is a transaction.
func branches(r kv.Request) []kv.Request {
	txn, _ := r.(kv.TxnRequest)
	return slices.Concat(txn.Success, txn.Failure)
}

// nest wraps r in the given number of transactions.
func nest(r kv.Request, levels int) kv.Request {
	for range levels {
		r = kv.TxnRequest{Success: []kv.Request{r}}
	}
	return r
}

// isSameRequest compares two requests. A nil list equals an empty one.
func isSameRequest(a, b kv.Request) bool {
	x, isTxn := a.(kv.TxnRequest)
	y, ok := b.(kv.TxnRequest)
	if !isTxn || !ok {
		return a == b
	}
	return slices.Equal(x.Compare, y.Compare) &&
		slices.EqualFunc(x.Success, y.Success, isSameRequest) && slices.EqualFunc(x.Failure, y.Failure, isSameRequest)
}

// checkLimits checks that the valid request r passes the tightest limits that it meets, and fails with tighter ones.
func (a *auditor) checkLimits(r kv.Request, size int) {
	ops := neededOps(r)
	a.noError("the limits that it just meets", kv.Limits{TxnOps: ops, RequestBytes: size}.Validate(r))
	// A limit of 0 would select the default.
	if ops > 1 {
		a.wantError("a lower limit on operations", kv.Limits{TxnOps: ops - 1}.Validate(r), kv.ErrTooManyOps)
	}

	// Only writes are limited in size.
	want := kv.ErrTooLarge
	if isReadOnly(r) {
		want = nil
	}
	a.wantError("a lower limit on bytes", kv.Limits{RequestBytes: size - 1}.Validate(r), want)

	generous := kv.Limits{TxnOps: 4 * kv.MaxTxnOps, RequestBytes: 2 * kv.MaxRequestBytes}
	if !isOperation(r) {
		a.wantError("nesting it", generous.Validate(kv.TxnRequest{Failure: []kv.Request{r}}), kv.ErrNotAnOperation)
	} else if a.oneIn(100) { // a member must be able to decode what it has accepted
		nested := nest(r, kv.MaxTxnOps+a.choose(3))
		_, err := kv.DecodeRequest(kv.AppendRequest(nil, nested))
		a.equal("that it is valid when deeply nested", generous.Validate(nested) == nil, err == nil)
	}
}

// neededOps returns the lowest limit on operations that r meets.
func neededOps(r kv.Request) (n int) {
	txn, _ := r.(kv.TxnRequest)
	for _, op := range branches(r) {
		n = max(n, neededOps(op))
	}

	// A nested transaction may use only what the longest list of its parent leaves of the limit.
	return n + max(len(txn.Compare), len(txn.Success), len(txn.Failure))
}

func isOperation(r kv.Request) bool {
	switch r.(type) {
	case kv.RangeRequest, kv.PutRequest, kv.DeleteRangeRequest, kv.TxnRequest:
		return true
	}
	return false
}

// isReadOnly is the specification of kv.ReadOnly.
func isReadOnly(r kv.Request) bool {
	switch r := r.(type) {
	case kv.RangeRequest, kv.LeaseTimeToLiveRequest, kv.LeaseListRequest:
		return true
	case kv.AlarmRequest:
		return r.Action == kv.ListAlarms
	case kv.CommandRequest:
		return r.Query
	case kv.TxnRequest:
		return !slices.ContainsFunc(branches(r), func(op kv.Request) bool {
			_, isRange := op.(kv.RangeRequest)
			return !isRange
		})
	}
	return false
}

// checkDamagedRequest checks that the decoder accepts only what the encoder produces.
func (a *auditor) checkDamagedRequest(encoding []byte) {
	r, err := kv.DecodeRequestString(string(encoding))
	if errors.Is(err, kv.ErrMalformed) {
		return
	}
	a.noError("decoding a damaged encoding", err)

	if !bytes.Equal(kv.AppendRequest(nil, r), encoding) {
		a.failf("%x is decoded as %v, which has another encoding", encoding, r)
	}
	if x, ok := r.(kv.AlarmRequest); ok && (x.Action > kv.DisarmAlarm || x.Alarm > kv.Corrupt) {
		_, err := machine.New(machine.DefaultConfig(1)).Apply(0, r)
		a.wantError("an unknown alarm", err, kv.ErrUnknownAlarm)
	}
}

// checkText checks that r's keys survive quoting, and that r survives being written as a command if etcdctl has one.
func (a *auditor) checkText(r kv.Request) {
	hasCommand := kv.Validate(r) == nil
	for _, op := range operations(r) {
		switch op := op.(type) {
		case kv.AlarmRequest, kv.CommandRequest:
			hasCommand = false
		case kv.TxnRequest:
			hasCommand = hasCommand && !slices.ContainsFunc(op.Compare, func(c kv.Compare) bool {
				hasUnusedOperand := (c.Target == kv.TargetValue && c.Number != 0) ||
					(c.Target != kv.TargetValue && c.Value != "")
				return c.Target > kv.TargetLease || c.Operator > kv.NotEqual || hasUnusedOperand
			})
		case kv.PutRequest:
			a.checkQuote(op.Key)
			a.checkQuote(op.Value)
		}
	}
	if !hasCommand {
		return
	}

	if isOperation(r) && a.oneIn(16) { // its escapes must not double with each level
		const levels = 16
		// This allows escapes to grow linearly with the depth.
		maxLength := 4 * levels * (len(kv.Command(r)) + 4*levels)
		r = nest(r, levels)
		if n := len(kv.Command(r)); n > maxLength {
			a.failf("nested %d times, its command has %d bytes", levels, n)
		}
	}
	if parsed, err := etcdctl.ParseRequest(kv.Command(r)); err != nil || !isSameRequest(parsed, r) {
		a.failf("the command %s is parsed as %v (%v)", kv.Command(r), parsed, err)
	}
}

// checkQuote checks that text is quoted as one printable word, and with escapes only if it needs them.
func (a *auditor) checkQuote(text string) {
	isPrintable := func(s string) bool {
		return utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsGraphic(r) })
	}

	quoted := kv.Quote(text)
	words, _, err := syntax.Split(quoted)
	isOneWord := err == nil && len(words) == 1 && words[0].Text == text && quoted[0] != '-'
	needsEscapes := !isPrintable(text) || strings.Contains(text, "'")
	// The trimmed characters are a sample of those that never need quotes.
	isPlain := text != "" && strings.Trim(text, "abc0123/") == ""
	isMinimal := strings.HasPrefix(quoted, `"`) == needsEscapes && (!isPlain || quoted == text)
	if !isOneWord || !isPrintable(quoted) || !isMinimal {
		a.failf("%q is quoted as %s", text, quoted)
	}
}
