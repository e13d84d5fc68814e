package simserver

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// route is the way of a request through a cluster of etcd.
//
// A replica fails a request as soon as a change of leader has made it hopeless. etcd does not notice that, and what its
// client gets instead depends on the route of the request.
type route uint8

const (
	// routeLocal: the member responds from its own state.
	routeLocal route = iota
	// routeRead: the member asks the leader for its commit index, one round at a time. The first read fails with
	// "leader changed" when there is a new leader, and those behind it are served by the next round.
	routeRead
	// routeLease: the member passes the request to each leader in turn, until one responds.
	routeLease
	// routeLog: the member proposes the request once. If the proposal is lost, the request times out.
	routeLog
)

// routeOf returns how etcd serves a request.
func routeOf(request kv.Request) route {
	switch r := request.(type) {
	case kv.LeaseListRequest:
		return routeLocal
	case kv.LeaseKeepAliveRequest, kv.LeaseTimeToLiveRequest:
		return routeLease
	case kv.AlarmRequest, kv.AuthRequest:
		return routeLog
	case kv.RangeRequest:
		if r.Serializable {
			return routeLocal
		}
	case kv.TxnRequest:
		needsQuorum := func(op kv.Request) bool {
			r, isRange := op.(kv.RangeRequest)
			return !isRange || !r.Serializable
		}
		if !slices.ContainsFunc(r.Success, needsQuorum) && !slices.ContainsFunc(r.Failure, needsQuorum) {
			return routeLocal
		}
	}
	if kv.ReadOnly(request) {
		return routeRead
	}
	return routeLog
}
