package view

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/wasm/internal/describe"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// effectiveLeader returns the leader that can commit entries, or 0. It reaches a majority, in which no member has a
// later term.
func effectiveLeader(members []protocol.Member) int {
	for _, m := range members {
		isAhead := func(other protocol.Member) bool { return !other.Isolated && other.Term > m.Term }
		if m.Role == protocol.RoleLeader && !m.Isolated && !slices.ContainsFunc(members, isAhead) {
			return m.ID
		}
	}
	return 0
}

// isStranded reports whether the log of v ends in a client's write that no leader is able to commit at present.
func isStranded(w *raftsim.World, v *raftsim.MemberView) bool {
	last, _ := w.Entry(v.ID, v.Last.Index)
	if last.Index <= v.Commit || last.Data == "" {
		return false
	}

	leader := w.Leader()
	if leader == 0 || leader == v.ID && v.Isolated {
		return true
	}
	leaders, _ := w.Entry(leader, last.Index)
	return leaders.Term != last.Term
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
	return &protocol.Swap{Expected: describe.Clip(txn.Compare[0].Value), Next: describe.Clip(put.Value)}
}

// conflictOf returns the value that a failed transaction has read in its else branch, or "".
func conflictOf(response kv.Response) string {
	if txn, _ := response.(kv.TxnResponse); !txn.Succeeded && len(txn.Responses) > 0 {
		if read, _ := txn.Responses[0].(kv.RangeResponse); len(read.KVs) > 0 {
			return describe.Clip(read.KVs[0].Value)
		}
	}
	return ""
}
