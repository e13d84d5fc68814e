package protocol

import (
	"bytes"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/raftsim/display"
)

// The UI can reconstruct each list from the previous one and the patch.
func TestDiff(t *testing.T) {
	list := rapid.SliceOfN(rapid.IntRange(0, 9), 0, 12)
	rapid.Check(t, func(t *rapid.T) {
		old, next := list.Draw(t, "old"), list.Draw(t, "next")
		if rapid.Bool().Draw(t, "overlap") {
			next = slices.Concat(old[rapid.IntRange(0, len(old)).Draw(t, "removed"):], next)
		}

		removed, added := diff(old, next)
		var patched []int
		for i, x := range old {
			if !slices.Contains(removed, i) {
				patched = append(patched, x)
			}
		}
		if patched = append(patched, added...); !slices.Equal(patched, next) {
			t.Fatalf("%v without %v and with %v is not %v", old, removed, added, next)
		}
	})
}

// populate allocates the pointers reachable from v, and gives slices one element down to a nesting depth. Deeper slices
// stay nil. It reports whether there are any.
func populate(v reflect.Value, depth int) (hasNil bool) {
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return populate(v.Elem(), depth)
	case reflect.Struct:
		for i := range v.NumField() {
			hasNil = populate(v.Field(i), depth) || hasNil
		}
	case reflect.Slice:
		if depth == 0 {
			return true
		}
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		return populate(v.Index(0), depth-1)
	default:
	}
	return hasNil
}

// No nil slice or pointer is encoded as null, however deeply it is nested.
func TestMarshalWritesNoNull(t *testing.T) {
	frames := []*Frame{{}, {Members: []display.Member{{}}, Comparison: &Comparison{}, Goals: []Goal{{}}}}
	for depth, hasNil := 0, true; hasNil; depth++ {
		f := &Frame{}
		hasNil = populate(reflect.ValueOf(f).Elem(), depth)
		frames = append(frames, f)
	}
	for _, f := range frames {
		if out := Marshal(f); !json.Valid(out) || bytes.Contains(out, []byte("null")) {
			t.Errorf("want valid JSON without null, got %s", out)
		}
	}
}

// An unchanged list has an empty patch. A list that has become empty has no patch.
func TestDeltasDistinguishUnchangedFromEmpty(t *testing.T) {
	var delta DeltaEncoder
	encode := func(n int) string {
		f := Frame{Members: []display.Member{{ID: 1}}}
		for range n {
			f.Trace = append(f.Trace, TraceLine{Text: "S1 starts"})
			f.Members[0].Log = append(f.Members[0].Log, display.Entry{Index: 1})
		}
		delta.Encode(&f)
		return string(Marshal(&f))
	}

	encode(1)
	unchanged, empty := encode(1), encode(0)
	for _, want := range []string{`"tracePatch":{"removed":[],"lines":[]}`, `"logPatch":{"removed":[],"entries":[]}`} {
		if !strings.Contains(unchanged, want) {
			t.Errorf("unchanged lists: no %s in %s", want, unchanged)
		}
	}
	if !strings.Contains(empty, `"trace":[]`) || !strings.Contains(empty, `"log":[]`) || strings.Contains(empty, "Patch") {
		t.Errorf("empty lists: %s", empty)
	}
	if strings.Contains(empty, `"tracks"`) {
		t.Errorf("unchanged tracks must be absent: %s", empty)
	}
}
