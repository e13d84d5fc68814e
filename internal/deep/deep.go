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

// PackageOf returns the path of the package that declares the type of v, or of what v points to.
func PackageOf(v any) string {
	t := reflect.TypeOf(v)
	switch {
	case t == nil:
		return ""
	case t.Kind() == reflect.Pointer:
		return t.Elem().PkgPath()
	}
	return t.PkgPath()
}

// detach replaces whatever v refers to with a copy.
func detach(v reflect.Value) {
	if !v.CanSet() {
		return
	}

	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			detach(v.Field(i))
		}
	case reflect.Slice:
		if v.Cap() == 0 {
			return
		}
		v.Set(reflect.AppendSlice(v.Slice3(0, 0, 0), v))
		for i := range v.Len() {
			detach(v.Index(i))
		}
	case reflect.Pointer, reflect.Interface:
		if v.IsNil() {
			return
		}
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
