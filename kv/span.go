package kv

// endOfKeys is the Span.End of a span without an upper bound, as in etcd.
const endOfKeys = "\x00"

// Contains reports whether key is in the span. A span is empty if its End is not after its Key.
func (s Span) Contains(key string) bool {
	switch s.End {
	case "":
		return key == s.Key
	case endOfKeys:
		return key >= s.Key
	default:
		return s.Key <= key && key < s.End
	}
}

// Prefix returns the span of all keys that begin with prefix, like WithPrefix in etcd's client. An empty prefix selects
// all keys.
func Prefix(prefix string) Span {
	if prefix == "" {
		// A key can't be empty, so "\x00" is the lowest one.
		return Span{Key: "\x00", End: endOfKeys}
	}

	// The span ends at the prefix with its last byte incremented. Trailing 0xff bytes can't be, and are dropped.
	for i := len(prefix) - 1; i >= 0; i-- {
		if prefix[i] < 0xff {
			return Span{Key: prefix, End: prefix[:i] + string([]byte{prefix[i] + 1})}
		}
	}

	// The prefix consists of 0xff bytes, so it has no successor and the span has no upper bound.
	return Span{Key: prefix, End: endOfKeys}
}
