package kv

import (
	"strconv"
	"time"
)

// LeaseID identifies a lease. IDs can be negative, and 0 means no lease.
type LeaseID int64

// String returns the ID in hexadecimal digits, as in etcdctl.
func (id LeaseID) String() string { return strconv.FormatInt(int64(id), 16) }

// TTL is a time to live, in whole seconds.
type TTL int64

// Duration returns t as a [time.Duration]. t must not exceed MaxTTL.
func (t TTL) Duration() time.Duration { return time.Duration(t) * time.Second }

// MaxTTL is the longest time to live that can be requested, as in etcd.
const MaxTTL TTL = 9_000_000_000

// LeaseGrantRequest creates a lease that keys can be attached to. When the lease expires, all of its keys are deleted
// in one revision.
type LeaseGrantRequest struct {
	// ID is the ID of the new lease. If a client sends 0, the receiving member picks a positive ID before proposing.
	ID LeaseID
	// TTL is the requested time to live, in seconds. It is raised to the server's minimum if necessary.
	TTL TTL
}

// LeaseRevokeRequest ends a lease and deletes its keys in one revision.
type LeaseRevokeRequest struct {
	ID LeaseID
}

// LeaseKeepAliveRequest renews a lease, resetting it to its full time to live.
type LeaseKeepAliveRequest struct {
	ID LeaseID
}

// LeaseTimeToLiveRequest queries the remaining time of a lease.
type LeaseTimeToLiveRequest struct {
	ID LeaseID
	// Keys also requests the attached keys.
	Keys bool
}

// LeaseListRequest lists all leases.
type LeaseListRequest struct{}

// LeaseCheckpointRequest moves the deadline of a lease by recording that the lease was renewed at Time. Clients don't
// send this request; a standalone node writes it to its own log. The response is an empty LeaseKeepAliveResponse.
type LeaseCheckpointRequest struct {
	// ID is the lease that was renewed. The logs of earlier releases also contain the ID 0, which stands for all
	// leases: Time then replaces each recorded time that is later or unknown, so a Time of 0 erases them all.
	ID   LeaseID
	Time WallTime
}

// TimedRequest is a write that grants leases with deadlines, as a standalone node logs it. The response is that of
// Request. Clients don't send this request, except for the npm package.
type TimedRequest struct {
	// Time is when the leases were granted. Each has its deadline a TTL later, or none if Time is 0.
	Time WallTime
	// Leases are granted for the puts in Request. They are implicit: each ends as soon as it has no keys.
	Leases []LeaseGrantRequest
	// Request is a put or a transaction, or else the grant of an ordinary lease.
	Request Request
}

// WallTime is a reading of the wall clock, in nanoseconds since 1970. 0 means unknown.
type WallTime uint64

// LeaseGrantResponse is the response to a LeaseGrantRequest.
type LeaseGrantResponse struct {
	Header
	ID LeaseID
	// TTL is the time to live that was granted.
	TTL TTL
}

// LeaseRevokeResponse is the response to a LeaseRevokeRequest.
type LeaseRevokeResponse struct {
	Header
}

// LeaseKeepAliveResponse is the response to a LeaseKeepAliveRequest.
type LeaseKeepAliveResponse struct {
	Header
	ID LeaseID
	// TTL is the time to live after the renewal, or 0 if the lease doesn't exist.
	TTL TTL
}

// LeaseTimeToLiveResponse is the response to a LeaseTimeToLiveRequest.
type LeaseTimeToLiveResponse struct {
	Header
	ID LeaseID
	// TTL is the remaining time, rounded toward zero, or -1 if the lease doesn't exist. As in etcd, it is also negative
	// while an expired lease is waiting to be revoked, and it can exceed Granted after an election because a new leader
	// extends all leases.
	TTL TTL
	// Granted is the TTL with which the lease was granted, or 0 if the lease does not exist.
	Granted TTL
	// Keys lists the lease's keys in ascending order, if they were requested.
	Keys []string
}

// Exists reports whether the lease was found. This includes a lease that has expired but hasn't been revoked yet.
func (r LeaseTimeToLiveResponse) Exists() bool { return r.TTL >= 0 || r.Granted > 0 }

// LeaseListResponse is the response to a LeaseListRequest.
type LeaseListResponse struct {
	Header
	// Leases lists the leases in the order they will expire.
	Leases []LeaseID
}

func (LeaseGrantRequest) isRequest()      {}
func (LeaseRevokeRequest) isRequest()     {}
func (LeaseKeepAliveRequest) isRequest()  {}
func (LeaseTimeToLiveRequest) isRequest() {}
func (LeaseListRequest) isRequest()       {}
func (LeaseCheckpointRequest) isRequest() {}
func (TimedRequest) isRequest()           {}
