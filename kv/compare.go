package kv

import "cmp"

// Number returns the field of pair that t selects: its version, one of its revisions, or its lease. It is 0 for
// TargetValue.
func (t Target) Number(pair KeyValue) int64 {
	switch t {
	case TargetVersion:
		return pair.Version
	case TargetCreate:
		return int64(pair.CreateRevision)
	case TargetMod:
		return int64(pair.ModRevision)
	case TargetLease:
		return int64(pair.Lease)
	default:
		return 0
	}
}

// Holds reports whether c is true for one key. For a key that does not exist, all numbers in pair are 0.
func (c Compare) Holds(pair KeyValue) bool {
	// As in etcd, an unknown target compares as equal.
	order := 0
	switch c.Target {
	case TargetVersion, TargetCreate, TargetMod, TargetLease:
		order = cmp.Compare(c.Target.Number(pair), c.Number)
	case TargetValue:
		if pair.Version == 0 {
			return false // a missing key has no value to compare
		}
		order = cmp.Compare(pair.Value, c.Value)
	}

	switch c.Operator {
	case Equal:
		return order == 0
	case Greater:
		return order > 0
	case Less:
		return order < 0
	case NotEqual:
		return order != 0
	default:
		return true // as in etcd
	}
}
