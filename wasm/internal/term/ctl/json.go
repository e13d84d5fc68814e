package ctl

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
)

// object is a JSON object whose members keep their order.
type object []member

type member struct {
	name  string
	value any
}

// with appends a member.
func (o object) with(name string, value any) object { return append(o, member{name, value}) }

// unlessZero appends a member unless it is zero or an empty list, as the messages of etcd's protocol do.
func (o object) unlessZero(name string, value any) object {
	if v := reflect.ValueOf(value); v.IsZero() || (v.Kind() == reflect.Slice && v.Len() == 0) {
		return o
	}
	return o.with(name, value)
}

func (o object) MarshalJSON() ([]byte, error) {
	// Package json removes the line breaks that marshal adds.
	members := lists.Map(o, func(m member) string { return fmt.Sprintf("%q:%s", m.name, marshal(m.value)) })
	return []byte("{" + strings.Join(members, ",") + "}"), nil
}

// marshal returns value as a line of JSON.
func marshal(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(fmt.Sprintf("ctl: encoding a response: %v", err))
	}
	return string(text) + "\n"
}

func jsonHeader(node Status, revision kv.Revision) object {
	return object{}.unlessZero("cluster_id", node.Cluster).unlessZero("member_id", node.Member).
		unlessZero("revision", revision).unlessZero("raft_term", node.Term)
}

func jsonEvent(e kv.Event) object {
	pair := etcdctl.NewJSONPair[[]byte]
	return object{}.unlessZero("type", e.Kind).with("kv", pair(&e.KV)).unlessZero("prev_kv", pair(e.Prev))
}

// jsonResponse converts a kv.Response or a watch.Response. etcdctl prints some as messages of the protocol, and others
// as structures of etcd's client, which explains their different styles.
func jsonResponse(node Status, response any) any {
	if r, ok := response.(watch.Response); ok {
		return object{
			{"Header", jsonHeader(node, r.Revision)},
			{"Events", lists.Map(r.Events, jsonEvent)},
			{"CompactRevision", r.CompactRevision},
			{"Canceled", r.Canceled},
			{"Created", false},
			{"CancelReason", ""},
		}
	}

	header := jsonHeader(node, response.(kv.Response).At())
	switch r := response.(kv.Response).(type) {
	case kv.AlarmResponse:
		alarms := lists.Map(r.Alarms, func(a kv.MemberAlarm) object {
			return object{}.unlessZero("memberID", a.Member).unlessZero("alarm", a.Alarm)
		})
		return object{}.unlessZero("header", header).unlessZero("alarms", alarms)
	case kv.LeaseGrantResponse:
		return header.with("ID", r.ID).with("TTL", r.TTL).with("Error", "")
	case kv.LeaseKeepAliveResponse:
		return header.with("ID", r.ID).with("TTL", r.TTL)
	case kv.LeaseTimeToLiveResponse:
		return header.with("id", r.ID).with("ttl", r.TTL).with("granted-ttl", r.Granted).
			with("keys", lists.Map(r.Keys, func(key string) []byte { return []byte(key) }))
	case kv.LeaseListResponse:
		leases := lists.Map(r.Leases, func(id kv.LeaseID) object { return object{{"id", id}} })
		// An empty list must be printed as [], not as null.
		return header.with("leases", append([]object{}, leases...))
	default:
		message := etcdctl.NewJSONResponse[[]byte](r)
		message.Header = header
		return message
	}
}
