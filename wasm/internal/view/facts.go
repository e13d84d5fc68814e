package view

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// effectiveLeader returns the leader that can commit entries, or 0. It reaches a majority, in which no member has a
// later term.
func effectiveLeader(members []display.Member) int {
	for _, m := range members {
		isAhead := func(other display.Member) bool { return !other.Isolated && other.Term > m.Term }
		if m.Role == display.RoleLeader && !m.Isolated && !slices.ContainsFunc(members, isAhead) {
			return m.ID
		}
	}
	return 0
}

// swapOf returns the values of a transaction that compares one value and puts another, or nil for any other request.
func swapOf(request kv.Request) *protocol.Swap {
	txn, _ := request.(kv.TxnRequest)
	if len(txn.Compare) != 1 || len(txn.Success) != 1 || txn.Compare[0].Target != kv.TargetValue {
		return nil
	}
	put, ok := txn.Success[0].(kv.PutRequest)
	if !ok {
		return nil
	}
	return &protocol.Swap{Expected: display.Clip(txn.Compare[0].Value), Next: display.Clip(put.Value)}
}

// conflictOf returns the value that a failed transaction has read in its else branch, or "".
func conflictOf(response kv.Response) string {
	if txn, _ := response.(kv.TxnResponse); !txn.Succeeded && len(txn.Responses) > 0 {
		if read, _ := txn.Responses[0].(kv.RangeResponse); len(read.KVs) > 0 {
			return display.Clip(read.KVs[0].Value)
		}
	}
	return ""
}
