package protocol

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"

	"github.com/castaway-kv/castaway/raftsim/display"
)

// Marshal returns a response as JSON. It first replaces the nil slices in it by empty ones, because the TypeScript
// types promise arrays where encoding/json would write null.
func Marshal[R any](response *R) []byte {
	replaceNilSlices(reflect.ValueOf(response))
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(response); err != nil {
		panic(fmt.Sprintf("protocol: encoding a response: %v", err))
	}
	return bytes.TrimSuffix(out.Bytes(), []byte("\n"))
}

// replaceNilSlices replaces every nil slice that is reachable from v by an empty one.
func replaceNilSlices(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		replaceNilSlices(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			replaceNilSlices(v.Field(i))
		}
	case reflect.Slice:
		if v.IsNil() {
			v.Set(reflect.MakeSlice(v.Type(), 0, 0))
		}
		for i := range v.Len() {
			replaceNilSlices(v.Index(i))
		}
	default:
	}
}

// DeltaEncoder shrinks a sequence of frames by sending the trace and the members' logs as patches against the previous
// frame. These lists are long, but lose and gain only a few elements at a time. The zero value is ready to use.
type DeltaEncoder struct {
	trace []TraceLine
	logs  map[int][]display.Entry
}

// Encode replaces f's trace and member logs by patches against the previously encoded frame, where that is shorter.
func (e *DeltaEncoder) Encode(f *Frame) {
	if len(f.Members) == 0 {
		return // no run is open, and the UI keeps the previous frame
	}

	logs := make(map[int][]display.Entry, len(f.Members))
	for i := range f.Members {
		m := &f.Members[i]
		logs[m.ID] = m.Log
		// A patch is shorter if it reuses at least one element.
		if removed, added := diff(e.logs[m.ID], m.Log); len(added) < len(m.Log) {
			m.LogPatch = &display.LogPatch{Removed: removed, Entries: added}
			m.Log = nil
		}
	}

	trace := f.Trace
	if removed, added := diff(e.trace, trace); len(added) < len(trace) {
		f.TracePatch = &TracePatch{removed, added}
		f.Trace = nil
	}
	e.trace, e.logs = trace, logs
}

// diff returns the edit from old to list: the indices to delete and the elements to append.
func diff[T comparable](old, list []T) (removed []int, added []T) {
	for i := range old {
		if len(list) > 0 && old[i] == list[0] {
			list = list[1:]
		} else {
			removed = append(removed, i)
		}
	}
	return removed, list
}
