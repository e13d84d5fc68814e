// Package deep copies requests, responses, and actions, so that the simulator's record shares no memory with the code
// that drives it.
package deep

import "reflect"

// Copy returns a copy of v that shares none of its slices and pointers, at any depth. It doesn't look into maps or
// unexported fields, and v must have no cycles. Don't use it on errors, whose addresses identify them.
func Copy[T any](v T) T {
	detach(reflect.ValueOf(&v).Elem())
	return v
}

// detach replaces whatever v refers to with a copy.
func detach(v reflect.Value) {
	if !v.CanSet() || v.IsZero() {
		return
	}

	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			detach(v.Field(i))
		}
	case reflect.Slice:
		v.Set(reflect.AppendSlice(v.Slice3(0, 0, 0), v))
		for i := range v.Len() {
			detach(v.Index(i))
		}
	case reflect.Pointer, reflect.Interface:
		target := reflect.New(v.Elem().Type()).Elem()
		target.Set(v.Elem())
		detach(target)
		if v.Kind() == reflect.Pointer {
			target = target.Addr()
		}
		v.Set(target)
	default:
	}
}
