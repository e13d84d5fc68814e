package nodewire

import (
	"encoding/binary"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
)

// AppendReply appends the encoding of r to dst.
func AppendReply(dst []byte, r Reply) []byte {
	e := encoder(dst)
	switch {
	case r.Err != nil:
		return e.header(replyError, r.Err.Compacted).int(int64(r.Err.Code)).text(r.Err.Text)
	case r.Response != nil:
		return e.response(r.Response)
	case r.Watch != nil:
		e = e.header(replyWatch, r.Watch.Revision).flag(r.Watch.Created)
		return appendList(e, r.Watch.Events, func(e encoder, event kv.Event) encoder {
			return e.int(int64(event.Kind)).keyValue(event.KV).optionalKeyValue(event.Prev)
		})
	case r.Status != nil:
		s := r.Status
		e = e.header(replyStatus, s.Revision).int(int64(s.Compacted)).int(s.Size).int(s.Quota)
		return e.uint(s.Cluster).uint(s.Member).uint(s.Term).uint(s.Index)
	default:
		return e.header(replyDone, 0)
	}
}

// encoder is a buffer whose methods append to it.
type encoder []byte

func (e encoder) uint(n uint64) encoder { return binary.AppendUvarint(e, n) }
func (e encoder) int(n int64) encoder   { return e.uint(uint64(n)) } //nolint:gosec // decoder.int converts it back
func (e encoder) text(s string) encoder { return append(e.int(int64(len(s))), s...) }

func (e encoder) flag(isSet bool) encoder {
	if isSet {
		return append(e, 1)
	}
	return append(e, 0)
}

// header appends what every reply begins with: its kind and a revision.
func (e encoder) header(kind byte, revision kv.Revision) encoder {
	return append(e, kind).int(int64(revision))
}

func appendList[T any](e encoder, list []T, appendItem func(encoder, T) encoder) encoder {
	e = e.int(int64(len(list)))
	for _, item := range list {
		e = appendItem(e, item)
	}
	return e
}

func (e encoder) keyValue(p kv.KeyValue) encoder {
	e = e.text(p.Key).text(p.Value).int(int64(p.CreateRevision)).int(int64(p.ModRevision))
	return e.int(p.Version).leaseID(p.Lease)
}

func (e encoder) optionalKeyValue(p *kv.KeyValue) encoder {
	if p == nil {
		return e.flag(false)
	}
	return e.flag(true).keyValue(*p)
}

func (e encoder) leaseID(id kv.LeaseID) encoder { return e.int(int64(id)) }

func (e encoder) response(r kv.Response) encoder {
	switch r := r.(type) {
	case kv.RangeResponse:
		return appendList(e.header(replyRange, r.Revision).int(r.Count).flag(r.More), r.KVs, encoder.keyValue)
	case kv.PutResponse:
		return e.header(replyPut, r.Revision).optionalKeyValue(r.PrevKV)
	case kv.DeleteRangeResponse:
		return appendList(e.header(replyDeleteRange, r.Revision).int(r.Deleted), r.PrevKVs, encoder.keyValue)
	case kv.TxnResponse:
		return appendList(e.header(replyTxn, r.Revision).flag(r.Succeeded), r.Responses, encoder.response)
	case kv.CompactResponse:
		return e.header(replyCompact, r.Revision)
	case kv.LeaseGrantResponse:
		return e.header(replyLeaseGrant, r.Revision).leaseID(r.ID).int(int64(r.TTL))
	case kv.LeaseRevokeResponse:
		return e.header(replyLeaseRevoke, r.Revision)
	case kv.LeaseKeepAliveResponse:
		return e.header(replyLeaseKeepAlive, r.Revision).leaseID(r.ID).int(int64(r.TTL))
	case kv.LeaseTimeToLiveResponse:
		e = e.header(replyLeaseTimeToLive, r.Revision).leaseID(r.ID).int(int64(r.TTL)).int(int64(r.Granted))
		return appendList(e, r.Keys, encoder.text)
	case kv.LeaseListResponse:
		return appendList(e.header(replyLeaseList, r.Revision), r.Leases, encoder.leaseID)
	case kv.AlarmResponse:
		return appendList(e.header(replyAlarm, r.Revision), r.Alarms, func(e encoder, a kv.MemberAlarm) encoder {
			return e.uint(a.Member).int(int64(a.Alarm))
		})
	default:
		panic(fmt.Sprintf("nodewire: a node has no response of type %T", r))
	}
}
