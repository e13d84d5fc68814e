package kv_test

import (
	"testing"

	"github.com/castaway-kv/castaway/kv"
)

func TestExplain(t *testing.T) {
	all := []kv.KeyValue{
		{Key: "a", Value: "20", CreateRevision: 3, ModRevision: 5, Version: 2},
		{Key: "b", Value: "9", CreateRevision: 6, ModRevision: 6, Version: 1},
		{Key: "c", Value: "x", CreateRevision: 7, ModRevision: 7, Version: 1},
	}
	a := all[:1]
	value := func(o kv.Operator, v string) kv.Compare {
		return kv.Compare{Key: "a", Target: kv.TargetValue, Operator: o, Value: v}
	}
	number := func(t kv.Target, o kv.Operator, n int64) kv.Compare {
		return kv.Compare{Key: "a", Target: t, Operator: o, Number: n}
	}

	for _, test := range []struct {
		compare kv.Compare
		pairs   []kv.KeyValue
		failed  bool
		key     string
		cause   kv.Cause
	}{
		{number(kv.TargetCreate, kv.Equal, 0), nil, false, "a", 0},
		{number(kv.TargetCreate, kv.Greater, 0), nil, true, "a", kv.Missing},
		{value(kv.NotEqual, "1"), nil, true, "a", kv.Missing},

		{number(kv.TargetMod, kv.Equal, 5), a, false, "a", 0},
		{number(kv.TargetMod, kv.Equal, 3), a, true, "a", kv.Stale}, // the create revision was a mod revision once
		{number(kv.TargetMod, kv.Equal, 2), a, true, "a", kv.WrongField},
		{number(kv.TargetMod, kv.Less, 2), a, true, "a", kv.Stale},
		{number(kv.TargetVersion, kv.Equal, 3), a, true, "a", kv.WrongField},
		{number(kv.TargetVersion, kv.Equal, 4), a, true, "a", kv.Stale},
		{number(kv.TargetCreate, kv.Equal, 5), a, true, "a", kv.WrongField},
		{number(kv.TargetCreate, kv.Equal, 0), a, true, "a", kv.Stale},
		{number(kv.TargetLease, kv.Equal, 5), a, true, "a", kv.Stale},

		{value(kv.Greater, "3"), a, true, "a", kv.ByteOrder},
		{value(kv.Less, "3"), a, false, "a", kv.ByteOrder},
		{value(kv.Equal, "020"), a, true, "a", kv.ByteOrder},
		{value(kv.Greater, "30"), a, true, "a", kv.Stale},
		{value(kv.Less, "30"), a, false, "a", 0},
		{value(kv.Greater, "x"), a, true, "a", kv.Stale},

		{number(kv.TargetMod, kv.Less, 8), all, false, "a", 0},
		{number(kv.TargetMod, kv.Less, 6), all, true, "b", kv.Stale},
		{value(kv.Less, "30"), all, true, "b", kv.ByteOrder},
		{value(kv.Greater, "10"), all, false, "b", kv.ByteOrder},
		{value(kv.Less, "3"), all, true, "b", kv.Stale},
	} {
		f := test.compare.Explain(test.pairs)
		if f.Failed != test.failed || f.Pair.Key != test.key || f.Cause != test.cause {
			t.Errorf("%+v: failed %t, key %s, cause %d", test, f.Failed, f.Pair.Key, f.Cause)
		}
		if f.Cause == kv.WrongField && f.Meant.Number(f.Pair) != f.Number {
			t.Errorf("%v: %v does not fit either", test.compare, f.Meant)
		}
	}
}
