package etcdctl

import (
	"bytes"
	"encoding/base64"
	"fmt"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
)

// encodedKeyword begins a request in its binary encoding. Real clients can send requests for which etcdctl has no
// syntax, such as one that raises an alarm, and a saved run must repeat them exactly.
const encodedKeyword = "encoded"

// A request is written in etcdctl's syntax only up to this size and depth of transactions. Beyond them nobody reads it,
// and each level of quoting makes it longer.
const maxReadableBytes, maxReadableDepth = 64 << 10, 4

// Encoded returns r as an `encoded` command, if kv.Command(r) is unwieldy or would not parse as exactly r. Otherwise it
// returns false.
func Encoded(r kv.Request) (command string, needed bool) {
	encoding := kv.AppendRequest(nil, r)
	if len(encoding) <= maxReadableBytes && txnDepth(r) <= maxReadableDepth {
		parsed, err := ParseRequest(kv.Command(r))
		if err == nil && bytes.Equal(kv.AppendRequest(nil, parsed), encoding) {
			return "", false
		}
	}
	return encodedKeyword + " " + base64.StdEncoding.EncodeToString(encoding), true
}

// txnDepth returns how many levels of transactions r has.
func txnDepth(r kv.Request) (depth int) {
	txn, ok := r.(kv.TxnRequest)
	if !ok {
		return 0
	}
	for _, branch := range [][]kv.Request{txn.Success, txn.Failure} {
		for _, op := range branch {
			depth = max(depth, txnDepth(op))
		}
	}
	return depth + 1
}

// parseEncoded reads the argument of `encoded`.
func parseEncoded(r *syntax.Reader) (c Command, err error) {
	text, err := r.Next("a request in base64")
	if err != nil {
		return c, fmt.Errorf("%s: %w", encodedKeyword, err)
	}

	encoding, err := base64.StdEncoding.DecodeString(text)
	if err == nil {
		c.Request, err = kv.DecodeRequest(encoding)
	}
	if err != nil {
		return Command{}, fmt.Errorf("%s: %s is not a request as a saved run has it: %w",
			encodedKeyword, syntax.Quote(text), err)
	}
	c.ShortForm = encodedKeyword + " " + base64.StdEncoding.EncodeToString(encoding)
	return c, r.ExpectEnd()
}
