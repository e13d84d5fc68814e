package record

import (
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/kv"
)

// roundTrips returns a property: codec preserves all fields of the values, including those that are added later.
func roundTrips[T any](codec cow.Codec[T], values *rapid.Generator[T]) func(*rapid.T) {
	return func(t *rapid.T) {
		want := rapid.SliceOfN(values, 1, 3).Draw(t, "values")
		if got := codec.Unpack(codec.Pack(want)); !equal(reflect.ValueOf(got), reflect.ValueOf(want)) {
			t.Fatalf("got %+v, want %+v", got, want)
		}
	}
}

// equal is like reflect.DeepEqual, but empty slices equal nil.
func equal(a, b reflect.Value) bool {
	switch a.Kind() {
	case reflect.Slice:
		same := a.Len() == b.Len()
		for i := 0; same && i < a.Len(); i++ {
			same = equal(a.Index(i), b.Index(i))
		}
		return same
	case reflect.Struct:
		same := a.Type() == b.Type()
		for i := 0; same && i < a.NumField(); i++ {
			same = equal(a.Field(i), b.Field(i))
		}
		return same
	case reflect.Pointer, reflect.Interface:
		return a.IsNil() == b.IsNil() && (a.IsNil() || equal(a.Elem(), b.Elem()))
	default:
		return a.Equal(b)
	}
}

// opWith generates operations with any response of type T.
func opWith[T kv.Response]() *rapid.Generator[Op] {
	return rapid.Map(rapid.Make[T](), func(r T) (op Op) {
		op.Request = kv.LeaseListRequest{}
		op.Response = r
		return op
	})
}

// anyOp generates operations in which every field varies. The interfaces have only a few values.
func anyOp() *rapid.Generator[Op] {
	return rapid.MakeCustom[Op](rapid.MakeConfig{Types: map[reflect.Type]*rapid.Generator[any]{
		reflect.TypeFor[kv.Request]():  rapid.Make[kv.PutRequest]().AsAny(),
		reflect.TypeFor[kv.Response](): rapid.SampledFrom([]any{kv.PutResponse{}, kv.TxnResponse{Succeeded: true}}),
		reflect.TypeFor[error]():       rapid.SampledFrom([]any{kv.ErrNoLeader, kv.ErrCompacted}),
	}})
}

func TestCodecs(t *testing.T) {
	rapid.Check(t, roundTrips(indexCodec, rapid.Int32()))
	rapid.Check(t, roundTrips(endCodec, rapid.Make[End]()))
	rapid.Check(t, roundTrips(expiryCodec, rapid.Make[LeaseExpiry]()))
	rapid.Check(t, roundTrips(streamCodec, rapid.Make[WatchStream]()))
	rapid.Check(t, roundTrips(deliveryCodec, rapid.Make[Delivery]()))
	rapid.Check(t, roundTrips(opCodec, anyOp()))
	rapid.Check(t, roundTrips(opCodec, rapid.OneOf(
		opWith[kv.CompactResponse](), opWith[kv.LeaseGrantResponse](), opWith[kv.LeaseRevokeResponse](),
		opWith[kv.LeaseKeepAliveResponse](), opWith[kv.LeaseTimeToLiveResponse](), opWith[kv.LeaseListResponse](),
		opWith[kv.AlarmResponse](), opWith[kv.CommandResponse](),
	)))
}
