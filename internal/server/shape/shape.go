// Package shape measures encoded requests of etcd's API before they are decoded, in linear time. Decoding a transaction
// takes stack for each level of nesting, and up to a hundred times its size in memory.
package shape

import (
	"bytes"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/castaway-kv/castaway/kv"
)

const (
	// MaxTxnDepth is the deepest nesting that kv.DecodeRequest reads back from the log. Each level uses up one of a
	// transaction's operations, so only a raised limit on operations lets a valid transaction reach it.
	MaxTxnDepth = kv.MaxTxnOps + 1
	// maxCheapElements is the number of messages up to which a transaction with too many operations is still decoded,
	// so that it gets the first of its errors in etcd's order.
	maxCheapElements = 4096
)

// Field numbers in TxnRequest, and in RequestOp.
const (
	compareField, successField, failureField protowire.Number = 1, 2, 3
	nestedTxnField                           protowire.Number = 4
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

// CheckTxn returns the number of messages in an encoded TxnRequest. maxOps is the limit of kv.Limits. It fails with
// kv.ErrTooManyOps, or with a gRPC status if the encoding is malformed.
func CheckTxn(data []byte, maxOps int) (elements int, err error) {
	var s txnShape
	if err := s.measure(data, maxOps, 1); err != nil {
		return 0, err
	}
	return s.result()
}

func (s *txnShape) measure(txn []byte, maxOps, depth int) error {
	if depth > MaxTxnDepth {
		return kv.ErrTooManyOps
	}
	var lengths [failureField + 1]int
	err := forEachMessage(txn, func(field protowire.Number, _ []byte) error {
		if field <= failureField {
			s.elements++
			lengths[field]++
		}
		return nil
	})
	if err != nil {
		return err
	}
	used := max(lengths[compareField], lengths[successField], lengths[failureField])
	s.tooWide = s.tooWide || used > maxOps
	return forEachMessage(txn, func(field protowire.Number, op []byte) error {
		if field != successField && field != failureField {
			return nil
		}
		return forEachMessage(op, func(field protowire.Number, request []byte) error {
			s.elements++
			if field != nestedTxnField {
				return nil
			}
			return s.measure(request, maxOps-used, depth+1)
		})
	})
}

// ErrTooManyURLs is the error for a membership change with a list that is too long to be worth decoding.
var ErrTooManyURLs = status.Errorf(codes.ResourceExhausted, "castaway: a member has over %d URLs", maxCheapElements)

// CheckURLs checks an encoded membership change, the only other request with a list of strings or messages.
func CheckURLs(data []byte) error {
	urls := 0
	return forEachMessage(data, func(protowire.Number, []byte) error {
		if urls++; urls > maxCheapElements {
			return ErrTooManyURLs
		}
		return nil
	})
}

// CheckJSONURLs is CheckURLs for JSON.
func CheckJSONURLs(data []byte) error {
	if bytes.Count(data, []byte(",")) >= maxCheapElements {
		return ErrTooManyURLs
	}
	return nil
}

// Malformed returns the status with which gRPC reports a request that it can't decode.
func Malformed(err error) error {
	return status.Errorf(codes.Internal, "grpc: error unmarshalling request: %v", err)
}

// forEachMessage calls visit for each length-delimited field of an encoded message. It skips other fields, among them
// groups, whose nesting package protowire limits.
func forEachMessage(data []byte, visit func(protowire.Number, []byte) error) error {
	for len(data) > 0 {
		field, kind, n := protowire.ConsumeTag(data)
		if n < 0 {
			return Malformed(protowire.ParseError(n))
		}
		data = data[n:]
		var value []byte
		if kind == protowire.BytesType {
			value, n = protowire.ConsumeBytes(data)
		} else {
			n = protowire.ConsumeFieldValue(field, kind, data)
		}
		if n < 0 {
			return Malformed(protowire.ParseError(n))
		}
		data = data[n:]
		if kind == protowire.BytesType {
			if err := visit(field, value); err != nil {
				return err
			}
		}
	}
	return nil
}

// CheckJSONTxn is CheckTxn for JSON. It leaves syntax errors to the decoder. It does not tell the lists of a
// transaction apart, so it only finds those that are too long by themselves.
func CheckJSONTxn(data []byte, maxOps int) (elements int, err error) {
	var s txnShape
	// commas counts those of each open object or array. A level of transactions opens three: {"success":[{
	var commas [3*MaxTxnDepth + 2]int
	depth, inString := 0, false
	for i := 0; i < len(data); i++ {
		switch c := data[i]; {
		case inString && c == '\\':
			i++
		case c == '"':
			inString = !inString
		case inString:
		case c == '{' || c == '[':
			if depth++; depth == len(commas) {
				return 0, kv.ErrTooManyOps
			}
			commas[depth] = 0
			s.elements++
		case c == ',':
			commas[depth]++
		case (c == '}' || c == ']') && depth > 0:
			s.tooWide = s.tooWide || c == ']' && commas[depth] >= maxOps
			depth--
		}
	}
	return s.result()
}
