// Package route tells how an etcd server serves a request.
//
// A replica fails a request as soon as a change of leader has made it hopeless. etcd does not notice that, and what its
// client gets instead depends on the route of the request.
package route

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// Route is the way of a request through a cluster.
type Route uint8

const (
	// Local: the member responds from its own state.
	Local Route = iota
	// Read: the member asks the leader for its commit index, one round at a time. The first read fails with
	// "leader changed" when there is a new leader, and those behind it are served by the next round.
	Read
	// Lease: the member passes the request to each leader in turn, until one responds.
	Lease
	// Log: the member proposes the request once. If the proposal is lost, the request times out.
	Log
)

// Of returns how etcd serves a request.
func Of(request kv.Request) Route {
	switch r := request.(type) {
	case kv.LeaseListRequest:
		return Local
	case kv.LeaseKeepAliveRequest, kv.LeaseTimeToLiveRequest:
		return Lease
	case kv.AlarmRequest, kv.AuthRequest:
		return Log
	case kv.RangeRequest:
		if r.Serializable {
			return Local
		}
	case kv.TxnRequest:
		needsQuorum := func(op kv.Request) bool {
			r, isRange := op.(kv.RangeRequest)
			return !isRange || !r.Serializable
		}
		if !slices.ContainsFunc(r.Success, needsQuorum) && !slices.ContainsFunc(r.Failure, needsQuorum) {
			return Local
		}
	}
	if kv.ReadOnly(request) {
		return Read
	}
	return Log
}
