package kv

import (
	"cmp"
	"strconv"
)

// Number returns the field of pair that t selects: its version, one of its revisions, or its lease. It returns 0 for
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

// FieldName returns the name of the field that t selects, such as "mod revision".
func (t Target) FieldName() string {
	if t == TargetCreate || t == TargetMod {
		return t.String() + " revision"
	}
	return t.String()
}

// Holds reports whether c is true for one key. To represent a missing key, pass a pair whose numeric fields are all 0.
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
	return c.Operator.accepts(order)
}

// accepts reports whether o holds for a result of cmp.Compare.
func (o Operator) accepts(order int) bool {
	switch o {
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

// Finding describes which key decided the result of a comparison, and why. It is returned by [Compare.Explain].
type Finding struct {
	Compare
	Failed bool
	// Pair is the first key-value pair for which the comparison is false. If the comparison holds, it is a pair with
	// the ByteOrder cause or, failing that, the first pair. For a missing key or an empty range, only Pair.Key is set.
	Pair  KeyValue
	Cause Cause
	// Meant is the field that the caller probably meant to compare. It is set only if Cause is WrongField.
	Meant Target
}

// Cause explains why a comparison failed for a key, or why its success might be surprising. It is 0 for an ordinary
// success.
type Cause uint8

const (
	// Missing means that the key doesn't exist or the range is empty.
	Missing Cause = iota + 1
	// Stale means that the key isn't in the expected state and no other cause applies.
	Stale
	// ByteOrder means that both values look like integers and comparing them as numbers would give the opposite result.
	// Because values are compared byte by byte, "9" > "10" is true. This is the only cause that a successful comparison
	// can have.
	ByteOrder
	// WrongField means that the comparison probably tests the wrong field, such as the version instead of the mod
	// revision. It applies when the tested field has never had the expected value since the key was created, but
	// another field has that value now.
	WrongField
)

// Explain evaluates c and reports why it holds or fails. pairs must contain the key-value pairs in c's span.
func (c Compare) Explain(pairs []KeyValue) Finding {
	if len(pairs) == 0 {
		pairs = []KeyValue{{Key: c.Key}}
	}

	var result *Finding
	for _, pair := range pairs {
		f := &Finding{Compare: c, Pair: pair, Failed: !c.Holds(pair)}
		f.findCause()
		if result == nil || f.Cause != 0 {
			result = f
		}
		if f.Failed {
			break
		}
	}
	return *result
}

// findCause sets f.Cause and f.Meant.
func (f *Finding) findCause() {
	actual, errActual := strconv.ParseInt(f.Pair.Value, 10, 64)
	expected, errExpected := strconv.ParseInt(f.Value, 10, 64)
	comparesIntegers := f.Target == TargetValue && errActual == nil && errExpected == nil

	switch {
	case comparesIntegers && f.Operator.accepts(cmp.Compare(actual, expected)) == f.Failed:
		f.Cause = ByteOrder
	case !f.Failed:
	case f.Pair.Version == 0:
		f.Cause = Missing
	default:
		f.Cause = Stale
		created := int64(f.Pair.CreateRevision)
		neverHadNumber := (f.Target == TargetMod && f.Number < created) ||
			(f.Target == TargetCreate && f.Number > created) || (f.Target == TargetVersion && f.Number > f.Pair.Version)
		for _, other := range []Target{TargetCreate, TargetVersion, TargetMod} {
			if f.Operator == Equal && neverHadNumber && other.Number(f.Pair) == f.Number {
				f.Cause = WrongField
				f.Meant = other
			}
		}
	}
}
