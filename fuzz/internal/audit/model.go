package audit

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/machine"
)

// The numbers that packages machine and lease document.
const (
	retryInterval      = 3 * time.Second
	leaseCost, putCost = 64, 256
)

// model specifies what package linearize leaves open: the deadlines of leases, alarms, the quota, and commands.
type model struct {
	config    machine.Config
	isPrimary bool
	leases    map[kv.LeaseID]modelLease
	alarms    []kv.MemberAlarm
	// alarmAt is when the leader proposes the alarm NoSpace.
	alarmAt  time.Duration
	commands counter
}

// modelLease has times only on the primary. revokeAt is when that next proposes the revocation.
type modelLease struct {
	ttl                kv.TTL
	deadline, revokeAt time.Duration
}

// leaseIDs returns the leases ordered by the given time, and then by ID.
func (m *model) leaseIDs(by func(modelLease) time.Duration) []kv.LeaseID {
	ids := slices.Sorted(maps.Keys(m.leases))
	slices.SortStableFunc(ids, func(a, b kv.LeaseID) int { return cmp.Compare(by(m.leases[a]), by(m.leases[b])) })
	return ids
}

func deadlineOf(l modelLease) time.Duration { return l.deadline }

func revocationOf(l modelLease) time.Duration { return l.revokeAt }

// setPrimary promotes or demotes the machine. After a promotion, the TTLs count from the given time.
func (m *model) setPrimary(isPrimary bool, from time.Duration) {
	m.isPrimary = isPrimary
	for _, id := range m.leaseIDs(deadlineOf) {
		m.renew(id, m.leases[id].ttl, from)
	}
}

// renew restarts the lifetime of a lease, which ends at lease.Never at the latest.
func (m *model) renew(id kv.LeaseID, ttl kv.TTL, now time.Duration) {
	var deadline time.Duration
	if m.isPrimary {
		deadline = now + min(time.Duration(ttl)*time.Second, lease.Never-now)
	}
	m.leases[id] = modelLease{ttl, deadline, deadline}
}

// nextProposal returns what the leader proposes next, and when.
func (m *model) nextProposal(now time.Duration) (kv.Request, time.Duration) {
	if !m.isPrimary {
		return nil, lease.Never
	}

	// An alarm that is due goes before all revocations. If none is pending, alarmAt is lease.Never.
	if ids := m.leaseIDs(revocationOf); len(ids) > 0 && m.alarmAt > max(now, m.leases[ids[0]].revokeAt) {
		return kv.LeaseRevokeRequest{ID: ids[0]}, m.leases[ids[0]].revokeAt
	}
	return kv.AlarmRequest{Action: kv.RaiseAlarm, Member: m.config.Member, Alarm: kv.NoSpace}, m.alarmAt
}

// proposed schedules the repetition of a proposal.
func (m *model) proposed(r kv.Request, now time.Duration) {
	if revoke, ok := r.(kv.LeaseRevokeRequest); ok {
		l := m.leases[revoke.ID]
		l.revokeAt = now + retryInterval
		m.leases[revoke.ID] = l
	} else {
		m.alarmAt = now + retryInterval
	}
}

func (m *model) isRaised(alarm kv.Alarm) bool {
	return slices.ContainsFunc(m.alarms, func(a kv.MemberAlarm) bool { return a.Alarm == alarm })
}

// admit returns the error with which the quota or an alarm refuses r, if the store has the given size.
func (m *model) admit(now time.Duration, r kv.Request, size int64) error {
	cost := quotaCost(r)
	if m.config.Quota > 0 && cost > 0 && size+cost >= m.config.Quota {
		if m.alarmAt == lease.Never && !m.isRaised(kv.NoSpace) {
			m.alarmAt = now
		}
		return kv.ErrNoSpace
	}

	_, isAlarm := r.(kv.AlarmRequest)
	_, isKeepAlive := r.(kv.LeaseKeepAliveRequest)
	isAllowedIfCorrupt := isAlarm || isKeepAlive || isReadOnly(r)
	// An invalid request gets its validation error, even during an alarm.
	switch {
	case m.isRaised(kv.Corrupt) && !isAllowedIfCorrupt:
		return cmp.Or(kv.Validate(r), kv.ErrCorrupt)
	case m.isRaised(kv.NoSpace) && cost > 0:
		return cmp.Or(kv.Validate(r), kv.ErrNoSpace)
	}
	return nil
}

// quotaCost returns the bytes that must be free for r.
func quotaCost(r kv.Request) int64 {
	if _, ok := r.(kv.LeaseGrantRequest); ok {
		return leaseCost
	}
	return costOf(r, func(put kv.PutRequest) int64 { return putCost + int64(len(put.Key)+len(put.Value)) })
}

// costOf returns the greatest sum of the costs of the puts that r can execute.
func costOf(r kv.Request, cost func(kv.PutRequest) int64) (maxCost int64) {
	if put, ok := r.(kv.PutRequest); ok {
		return cost(put)
	}

	txn, _ := r.(kv.TxnRequest)
	for _, ops := range [...][]kv.Request{txn.Success, txn.Failure} {
		var sum int64
		for _, op := range ops {
			sum += costOf(op, cost)
		}
		maxCost = max(maxCost, sum)
	}
	return maxCost
}

// apply executes a request that is not on keys. The response lacks the keys of a lease.
func (m *model) apply(now time.Duration, r kv.Request, header kv.Header) (kv.Response, error) {
	switch r := r.(type) {
	case kv.LeaseGrantRequest:
		return m.grant(now, r, header)
	case kv.LeaseRevokeRequest:
		if _, ok := m.leases[r.ID]; !ok {
			return nil, kv.ErrLeaseNotFound
		}
		delete(m.leases, r.ID)
		return kv.LeaseRevokeResponse{Header: header}, nil
	case kv.LeaseKeepAliveRequest:
		l, ok := m.leases[r.ID]
		switch {
		case !m.isPrimary:
			return nil, kv.ErrNotLeader
		case ok && now >= l.deadline:
			return nil, lease.ErrExpired
		case ok:
			m.renew(r.ID, l.ttl, now)
		}
		return kv.LeaseKeepAliveResponse{Header: header, ID: r.ID, TTL: l.ttl}, nil
	case kv.LeaseTimeToLiveRequest:
		if !m.isPrimary {
			return nil, kv.ErrNotLeader
		}

		// As in etcd, a TTL of -1 means that the lease does not exist.
		response := kv.LeaseTimeToLiveResponse{Header: header, ID: r.ID, TTL: -1}
		if l, ok := m.leases[r.ID]; ok {
			response.TTL = kv.TTL((l.deadline - now) / time.Second)
			response.Granted = l.ttl
		}
		return response, nil
	case kv.LeaseListRequest:
		return kv.LeaseListResponse{Header: header, Leases: append([]kv.LeaseID{}, m.leaseIDs(deadlineOf)...)}, nil
	case kv.AlarmRequest:
		return kv.AlarmResponse{Header: header, Alarms: m.applyAlarm(r)}, nil
	}

	switch command := r.(kv.CommandRequest); {
	case m.config.User == nil:
		return nil, kv.ErrNoStateMachine
	case command.Query:
		return kv.CommandResponse{Header: header, Result: m.commands.Query(command.Command)}, nil
	default:
		return kv.CommandResponse{Header: header, Result: m.commands.Apply(command.Command)}, nil
	}
}

func (m *model) grant(now time.Duration, r kv.LeaseGrantRequest, header kv.Header) (kv.Response, error) {
	switch _, exists := m.leases[r.ID]; {
	case r.ID == 0:
		return nil, kv.ErrLeaseNotFound
	case r.TTL > kv.MaxTTL:
		return nil, kv.ErrTTLTooLarge
	case exists:
		return nil, kv.ErrLeaseExists
	}

	m.renew(r.ID, max(r.TTL, m.config.Lease.MinTTL), now)
	return kv.LeaseGrantResponse{Header: header, ID: r.ID, TTL: m.leases[r.ID].ttl}, nil
}

// applyAlarm returns the alarms that r lists, raises or disarms.
func (m *model) applyAlarm(r kv.AlarmRequest) (alarms []kv.MemberAlarm) {
	named := kv.MemberAlarm{Member: r.Member, Alarm: r.Alarm}
	var others []kv.MemberAlarm
	for _, x := range m.alarms {
		isListed := r.Action == kv.ListAlarms && (r.Alarm == kv.NoAlarm || r.Alarm == x.Alarm)
		isDisarmed := r.Action == kv.DisarmAlarm && x == named
		if isListed || isDisarmed {
			alarms = append(alarms, x)
		}
		if x != named {
			others = append(others, x)
		}
	}

	switch {
	case r.Action == kv.DisarmAlarm:
		m.alarms = others
	case r.Action == kv.RaiseAlarm && r.Alarm != kv.NoAlarm:
		alarms = []kv.MemberAlarm{named}
		m.alarms = slices.SortedFunc(slices.Values(append(others, named)), func(a, b kv.MemberAlarm) int {
			return cmp.Or(cmp.Compare(a.Member, b.Member), cmp.Compare(a.Alarm, b.Alarm))
		})
		if r.Alarm == kv.NoSpace {
			m.alarmAt = lease.Never
		}
	}
	return alarms
}

// counter is a user-defined state machine that counts its commands.
type counter int

func (c *counter) Apply(command string) string {
	*c++
	return c.Query(command)
}

func (c *counter) Query(query string) string   { return query + c.Save() }
func (c *counter) Clone() machine.StateMachine { return new(*c) }
func (c *counter) Save() string                { return strconv.Itoa(int(*c)) }

func (*counter) Restore(state string) (machine.StateMachine, error) {
	n, err := strconv.ParseUint(state, 10, 31)
	if err == nil && len(state) > 1 && state[0] == '0' { // each state has only one text
		err = strconv.ErrSyntax
	}
	return new(counter(n)), err
}
