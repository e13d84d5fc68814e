package simtest

import (
	"fmt"
	"reflect"
	"time"
)

// rootPath is the path of a whole machine.
const rootPath = "m"

// fieldComparison compares two state machines in memory, including unexported fields. It adds hints to a report, and
// sets auditor.isShared. What it finds is no mistake in itself: a cache may differ, and immutable data may be shared.
type fieldComparison struct {
	// different and shared are paths such as "m.jobs[…].owner", in any order and with repetitions.
	different, shared []string
	visited           map[[2]uintptr]bool
}

func compareFields(a, b any) *fieldComparison {
	c := &fieldComparison{visited: map[[2]uintptr]bool{}}
	c.compare(rootPath, reflect.ValueOf(a), reflect.ValueOf(b))
	return c
}

func (c *fieldComparison) compare(path string, a, b reflect.Value) {
	if !a.IsValid() && !b.IsValid() {
		return
	}
	if !a.IsValid() || !b.IsValid() || a.Type() != b.Type() {
		c.different = append(c.different, path)
		return
	}

	switch kind := a.Kind(); {
	case kind == reflect.Func, kind == reflect.Chan:
	case kind == reflect.Pointer, kind == reflect.Map, kind == reflect.Slice:
		c.compareReferences(path, a, b)
	case kind == reflect.Interface:
		c.compare(path, a.Elem(), b.Elem())
	case kind == reflect.Array:
		c.compareElements(path, a, b)
	case kind == reflect.Struct && a.Type() != reflect.TypeFor[time.Time]():
		for i := range a.NumField() {
			c.compare(path+"."+a.Type().Field(i).Name, a.Field(i), b.Field(i))
		}
	case fmt.Sprint(a) != fmt.Sprint(b):
		c.different = append(c.different, path)
	}
}

// compareReferences compares two pointers, maps or slices. It does not read shared memory, which another seed may use.
func (c *fieldComparison) compareReferences(path string, a, b reflect.Value) {
	pair := [2]uintptr{a.Pointer(), b.Pointer()}
	hasMemory := !a.IsNil() && (a.Kind() != reflect.Slice || a.Cap() > 0)
	if hasMemory && pair[0] == pair[1] {
		c.shared = append(c.shared, path)
		return
	}
	if c.visited[pair] {
		return
	}
	c.visited[pair] = true

	if a.Kind() == reflect.Pointer {
		c.compare(path, a.Elem(), b.Elem())
	} else {
		c.compareElements(path, a, b)
	}
}

// compareElements compares two maps, slices or arrays.
func (c *fieldComparison) compareElements(path string, a, b reflect.Value) {
	switch {
	case a.Len() != b.Len():
		c.different = append(c.different, path)
	case a.Kind() == reflect.Map:
		for i := a.MapRange(); i.Next(); {
			c.compare(path+"[…]", i.Value(), b.MapIndex(i.Key()))
		}
	default:
		for i := range a.Len() {
			c.compare(path+"[…]", a.Index(i), b.Index(i))
		}
	}
}
