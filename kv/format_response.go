package kv

import (
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/say"
)

// String returns the pair as `key=value`.
func (p KeyValue) String() string { return quoteIfNeeded(p.Key) + "=" + quoteIfNeeded(p.Value) }

// String lists the key-value pairs, followed by the total count if the result was truncated.
func (r RangeResponse) String() string {
	if r.Count == 0 {
		return "(none)"
	}
	if len(r.KVs) == 0 {
		return say.Sprintf("(0 of %d)", r.Count)
	}

	text := join(r.KVs, " ")
	if r.More {
		text += say.Sprintf(" (%d of %d)", len(r.KVs), r.Count)
	}
	return text
}

// String returns `OK` like etcdctl, with the previous pair if it was requested.
func (r PutResponse) String() string {
	if r.PrevKV != nil {
		return "OK, was " + r.PrevKV.String()
	}
	return "OK"
}

// String returns the number of deleted keys, and the deleted pairs if they were requested.
func (r DeleteRangeResponse) String() string {
	text := say.Sprintf("deleted %d", r.Deleted)
	if len(r.PrevKVs) > 0 {
		text += ": " + join(r.PrevKVs, " ")
	}
	return text
}

// String returns `compacted`.
func (CompactResponse) String() string { return "compacted" }

// String returns text such as `lease 1f granted with TTL(60s)`.
func (r LeaseGrantResponse) String() string {
	return say.Sprintf("lease %v granted with TTL(%ds)", r.ID, r.TTL)
}

// String returns `revoked`.
func (LeaseRevokeResponse) String() string { return "revoked" }

// String returns text such as `lease 1f keepalived with TTL(60)`.
func (r LeaseKeepAliveResponse) String() string {
	if r.TTL <= 0 {
		return say.Sprintf("lease %v expired or revoked", r.ID)
	}
	return say.Sprintf("lease %v keepalived with TTL(%d)", r.ID, r.TTL)
}

// String returns text such as `lease 1f granted with TTL(60s), remaining(55s)`, with the
// attached keys if there are any.
func (r LeaseTimeToLiveResponse) String() string {
	if !r.Exists() {
		return say.Sprintf("lease %v already expired", r.ID)
	}

	text := say.Sprintf("lease %v granted with TTL(%ds), remaining(%ds)", r.ID, r.Granted, r.TTL)
	if len(r.Keys) > 0 {
		keys := lists.Map(r.Keys, quoteIfNeeded)
		text += ", attached keys([" + strings.Join(keys, " ") + "])"
	}
	return text
}

// String lists the leases, such as `found 2 leases: 1f 2a`.
func (r LeaseListResponse) String() string {
	text := say.Sprintf("found %d leases", len(r.Leases))
	if len(r.Leases) > 0 {
		text += ": " + join(r.Leases, " ")
	}
	return text
}

// String lists the alarms, such as `2:NOSPACE`.
func (r AlarmResponse) String() string {
	if len(r.Alarms) == 0 {
		return "no alarm"
	}
	return join(r.Alarms, " ")
}

// String returns the member's ID and the alarm, such as `2:NOSPACE`.
func (a MemberAlarm) String() string { return say.Sprintf("%d:%v", a.Member, a.Alarm) }

// String returns `SUCCESS` or `FAILURE` like etcdctl, with the responses of the branch that ran.
func (r TxnResponse) String() string {
	text := "FAILURE"
	if r.Succeeded {
		text = "SUCCESS"
	}
	if len(r.Responses) > 0 {
		text += ": " + join(r.Responses, "; ")
	}
	return text
}
