package protocol

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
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

// replaceNilSlices replaces every nil slice that is reachable from v by an empty one, unless it's omitted anyway. Those
// must stay nil, because a response shares its pictures with the engine, which compares them with the next ones.
func replaceNilSlices(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		replaceNilSlices(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			field := v.Field(i)
			isNil := field.Kind() == reflect.Slice && field.IsNil()
			if !isNil || !strings.Contains(string(v.Type().Field(i).Tag), ",omitempty") {
				replaceNilSlices(field)
			}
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

// DeltaEncoder omits the fields of a frame that the page has from the previous one. The zero value is ready to use.
type DeltaEncoder struct{ previous *Frame }

// Encode returns the JSON of the result of f, and of its other fields that have changed.
func (e *DeltaEncoder) Encode(f *Frame) []byte {
	next := reflect.ValueOf(f).Elem()
	replaceNilSlices(next)
	fields := map[string]any{"result": f.Result}
	if len(f.Members) == 0 { // f has nothing but its result
		return Marshal(&fields)
	}

	for i := range next.NumField() {
		value := next.Field(i).Interface()
		if e.previous == nil || !reflect.DeepEqual(value, reflect.ValueOf(e.previous).Elem().Field(i).Interface()) {
			fields[next.Type().Field(i).Tag.Get("json")] = value
		}
	}
	e.previous = f
	return Marshal(&fields)
}
