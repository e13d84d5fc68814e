// Package requesttest keeps a new field of a request from getting lost in one of its forms: binary, text, JSON or gRPC.
// The tests of each form use [Samples], which fails until a sample sets the new field.
//
// This package is not a supported API, and may change in any release.
package requesttest

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
)

// Samples returns valid requests that together set every field of every type of request.
func Samples(t testing.TB) []kv.Request {
	t.Helper()
	span := kv.Span{Key: "a", End: "b"}
	samples := []kv.Request{
		kv.RangeRequest{
			Span: span, Revision: 1, Limit: 2, Order: kv.SortDescend, Target: kv.SortByMod,
			MinModRevision: 3, MaxModRevision: 4, MinCreateRevision: 5, MaxCreateRevision: 6,
		},
		// Each flag has a sample of its own, so that a form can't confuse two of them.
		kv.RangeRequest{Span: span, KeysOnly: true},
		kv.RangeRequest{Span: span, CountOnly: true},
		kv.RangeRequest{Span: span, Serializable: true},
		kv.PutRequest{Key: "a", Value: "v", Lease: 1, PrevKV: true},
		kv.PutRequest{Key: "a", IgnoreValue: true},
		kv.PutRequest{Key: "a", Value: "v", IgnoreLease: true},
		kv.DeleteRangeRequest{Span: span, PrevKV: true},
		kv.TxnRequest{
			Compare: []kv.Compare{
				{Key: "a", End: "c", Target: kv.TargetMod, Operator: kv.Greater, Number: 7},
				{Key: "a", Target: kv.TargetValue, Value: "v"},
			},
			Success: []kv.Request{kv.Delete("a")},
			Failure: []kv.Request{kv.Get("a")},
		},
		kv.CompactRequest{Revision: 1},
		kv.LeaseGrantRequest{ID: 1, TTL: 2},
		kv.LeaseRevokeRequest{ID: 1},
		kv.LeaseKeepAliveRequest{ID: 1},
		kv.LeaseTimeToLiveRequest{ID: 1, Keys: true},
		kv.LeaseListRequest{},
		kv.AlarmRequest{Action: kv.DisarmAlarm, Member: 3, Alarm: kv.NoSpace},
		kv.AuthRequest{Action: kv.UserAdd, User: "u", NoPassword: true},
		kv.AuthRequest{Action: kv.UserChangePassword, User: "u", Hash: kv.PasswordLabel + "p"},
		kv.AuthRequest{
			Action: kv.RoleGrantPermission, Role: "r", Permission: kv.Permission{Access: kv.WriteAccess, Span: span},
		},
		kv.CommandRequest{Command: "c", Query: true},
	}

	// Except has only the binary form, because etcd's clients don't send it.
	isBinaryOnly := func(name string) bool { return strings.HasSuffix(name, ".Except") }
	if unset := slices.DeleteFunc(UnsetFields(samples...), isBinaryOnly); len(unset) > 0 {
		t.Fatalf("no sample in kv/requesttest sets %v: see kv/README.md", unset)
	}
	return samples
}

// UnsetFields returns the fields that are zero in all of the given structs, at any depth, such as
// "TxnRequest.Compare.End".
func UnsetFields[T any](values ...T) []string {
	isSet := map[string]bool{}
	for _, value := range values {
		v := reflect.ValueOf(value)
		markFields(isSet, v.Type().Name(), v)
	}

	maps.DeleteFunc(isSet, func(_ string, set bool) bool { return set })
	return slices.Sorted(maps.Keys(isSet))
}

// markFields adds the fields within v to isSet, under the given path.
func markFields(isSet map[string]bool, path string, v reflect.Value) {
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Struct:
		for field, value := range v.Fields() {
			name := path + "." + field.Name
			isSet[name] = isSet[name] || !value.IsZero()
			markFields(isSet, name, value)
		}
	case reflect.Slice:
		for i := range v.Len() {
			markFields(isSet, path, v.Index(i))
		}
	default:
	}
}
