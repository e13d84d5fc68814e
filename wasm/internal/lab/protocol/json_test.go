package protocol

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/report/display"
)

// populate allocates the pointers reachable from v, and gives slices one element down to a nesting depth. Deeper slices
// stay nil. It reports whether there are any.
func populate(v reflect.Value, depth int) (hasNil bool) {
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return populate(v.Elem(), depth)
	case reflect.Struct:
		for _, field := range v.Fields() {
			hasNil = populate(field, depth) || hasNil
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
	frames := []*Frame{{}, {Members: []display.Member{{}}, Goals: []Goal{{}}}}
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

func TestDeltas(t *testing.T) {
	var e DeltaEncoder
	members := []display.Member{{ID: 1}}
	if first := string(e.Encode(&Frame{Members: members, Story: []Step{{}}})); !strings.Contains(first, `"offers":[]`) {
		t.Errorf("the first frame lacks its empty fields: %s", first)
	}

	for _, test := range []struct {
		frame Frame
		want  string
	}{
		{Frame{Result: Result{IsPending: true}}, `{"result":{"isPending":true}}`},
		{Frame{Members: members, Time: 1}, `{"result":{},"story":[],"time":1}`},
		{Frame{Members: members, Time: 1}, `{"result":{}}`},
	} {
		if got := string(e.Encode(&test.frame)); got != test.want {
			t.Errorf("got %s, want %s", got, test.want)
		}
	}
}
