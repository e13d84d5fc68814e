package api

import (
	"bytes"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/castaway-kv/castaway/kv"
)

// This file measures encoded requests before they are decoded, in linear time. Decoding a transaction takes stack for
// each level of nesting, and up to a hundred times its size in memory.

const (
	// maxTxnDepth is the deepest nesting that kv.DecodeRequest reads back from the log. Each level uses up one of a
	// transaction's operations, so only a raised limit on operations lets a valid transaction reach it.
	maxTxnDepth = kv.MaxTxnOps + 1
	// maxCheapElements is the number of messages up to which a transaction with too many operations is still decoded,
	// so that it gets the first of its errors in etcd's order.
	maxCheapElements = 4096
)

// Field numbers in TxnRequest, and in RequestOp.
const (
	txnCompareField, txnSuccessField, txnFailureField protowire.Number = 1, 2, 3
	opTxnField                                        protowire.Number = 4
)

// txnShape is what has been measured of a transaction.
type txnShape struct {
	// elements is the number of messages in the transaction, at all levels.
	elements int
	// tooWide is set if it has more operations than are allowed.
	tooWide bool
}

// result returns the number of messages in the transaction, or kv.ErrTooManyOps if it is not worth decoding.
func (s *txnShape) result() (elements int, err error) {
	if s.tooWide && s.elements > maxCheapElements {
		return 0, kv.ErrTooManyOps
	}
	return s.elements, nil
}

// checkTxn returns the number of messages in an encoded TxnRequest. maxOps is the limit of kv.Limits. It fails with
// kv.ErrTooManyOps, or with a gRPC status if the encoding is malformed.
func checkTxn(data []byte, maxOps int) (elements int, err error) {
	var s txnShape
	if err := s.measure(data, maxOps, 1); err != nil {
		return 0, err
	}
	return s.result()
}

// measure adds an encoded TxnRequest and its nested transactions to s. depth is 1 for the outermost.
func (s *txnShape) measure(txn []byte, maxOps, depth int) error {
	if depth > maxTxnDepth {
		return kv.ErrTooManyOps
	}

	var lengths [txnFailureField + 1]int
	err := forEachMessage(txn, func(field protowire.Number, _ []byte) error {
		if field <= txnFailureField {
			s.elements++
			lengths[field]++
		}
		return nil
	})
	if err != nil {
		return err
	}
	// As in etcd, only the longest of the three lists counts against the limit.
	used := max(lengths[txnCompareField], lengths[txnSuccessField], lengths[txnFailureField])
	s.tooWide = s.tooWide || used > maxOps

	// Nested transactions get what this one has left of the limit.
	return forEachMessage(txn, func(field protowire.Number, op []byte) error {
		if field != txnSuccessField && field != txnFailureField {
			return nil
		}
		return forEachMessage(op, func(field protowire.Number, request []byte) error {
			s.elements++
			if field != opTxnField {
				return nil
			}
			return s.measure(request, maxOps-used, depth+1)
		})
	})
}

// errTooManyURLs is the error for a membership change with a list that is too long to be worth decoding.
var errTooManyURLs = status.Errorf(codes.ResourceExhausted, "castaway: a member has over %d URLs", maxCheapElements)

// checkURLs checks an encoded membership change, the only other request with a list of strings or messages.
func checkURLs(data []byte) error {
	urls := 0
	return forEachMessage(data, func(protowire.Number, []byte) error {
		urls++
		if urls > maxCheapElements {
			return errTooManyURLs
		}
		return nil
	})
}

// checkJSONURLs is checkURLs for JSON.
func checkJSONURLs(data []byte) error {
	// The commas bound the length of any list, without parsing.
	if bytes.Count(data, []byte(",")) >= maxCheapElements {
		return errTooManyURLs
	}
	return nil
}

// malformedRequest returns the status with which gRPC reports a request that it can't decode.
func malformedRequest(err error) error {
	return status.Errorf(codes.Internal, "grpc: error unmarshalling request: %v", err)
}

// forEachMessage calls visit for each length-delimited field of an encoded message. It skips other fields, among them
// groups, whose nesting package protowire limits.
func forEachMessage(data []byte, visit func(protowire.Number, []byte) error) error {
	for len(data) > 0 {
		field, kind, n := protowire.ConsumeTag(data)
		if n < 0 {
			return malformedRequest(protowire.ParseError(n))
		}
		data = data[n:]

		n = protowire.ConsumeFieldValue(field, kind, data)
		if n < 0 {
			return malformedRequest(protowire.ParseError(n))
		}
		if kind == protowire.BytesType {
			value, _ := protowire.ConsumeBytes(data)
			if err := visit(field, value); err != nil {
				return err
			}
		}
		data = data[n:]
	}
	return nil
}

// checkJSONTxn is checkTxn for JSON. It leaves syntax errors to the decoder. It does not tell the lists of a
// transaction apart, so it only finds those that are too long by themselves.
func checkJSONTxn(data []byte, maxOps int) (elements int, err error) {
	var s txnShape
	// commas counts those of each open object or array. A level of transactions opens three: {"success":[{
	var commas [3*maxTxnDepth + 2]int
	depth := 0
	inString := false

	for i := 0; i < len(data); i++ {
		switch c := data[i]; {
		case inString && c == '\\':
			i++
		case c == '"':
			inString = !inString
		case inString:
		case c == '{' || c == '[':
			depth++
			if depth == len(commas) {
				return 0, kv.ErrTooManyOps
			}
			commas[depth] = 0
			s.elements++
		case c == ',':
			commas[depth]++
		case (c == '}' || c == ']') && depth > 0:
			// A list has one more element than it has commas.
			if c == ']' && commas[depth] >= maxOps {
				s.tooWide = true
			}
			depth--
		}
	}
	return s.result()
}
