package model

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/linearize/history"
)

// DistinguishTypes returns copies of entries and initial in which no string equals a number or one of EDN's keywords.
// It also returns a clause that names the first such pair, as in `"7" differs from 7`. If the history doesn't mix those
// types, it returns its arguments and "".
func (n Named) DistinguishTypes(
	entries []history.Entry, initial Initial,
) (_ []history.Entry, _ Initial, difference string) {
	hasNumbers := containsType[int64](entries)

	// Only keywords that also occur as other values change, because the rest may be names that the model knows, as in
	// [:write :x 1].
	isOtherValue := map[string]bool{}
	if containsType[history.Keyword](entries) {
		mapScalars(entries, func(v any) any {
			if _, ok := v.(history.Keyword); !ok {
				isOtherValue[history.Text(v)] = true
			}
			return v
		})
	} else if !hasNumbers || !containsType[string](entries) {
		return entries, initial, ""
	}

	distinguish := func(v any) any {
		switch v := v.(type) {
		case history.Keyword:
			if isOtherValue[string(v)] {
				difference = cmp.Or(difference, fmt.Sprintf(":%s differs from %[1]q", v))
				return strictText(":" + v)
			}
		case string:
			if hasNumbers && toScalar(v) != v {
				difference = cmp.Or(difference, fmt.Sprintf("%q differs from %[1]s", v))
				return strictText(v)
			}
		case int64:
			if n.Name == "append-kv" { // which compares the texts of values
				return strictNumber(v)
			}
		}
		return v
	}

	strict := mapScalars(entries, distinguish)
	if difference == "" {
		return entries, initial, ""
	}
	return strict, initial.mapScalars(distinguish), difference
}

// containsType reports whether a value or result in entries has a scalar of type T. That's much cheaper than a copy.
func containsType[T any](entries []history.Entry) bool {
	var contains func(v any) bool
	contains = func(v any) bool {
		switch v := v.(type) {
		case []any:
			return slices.ContainsFunc(v, contains)
		case map[string]any:
			//castaway:unordered the loop only tests whether any value matches
			for _, value := range v {
				if contains(value) {
					return true
				}
			}
		case T:
			return true
		}
		return false
	}
	return slices.ContainsFunc(entries, func(e history.Entry) bool { return contains(e.Value) || contains(e.Result) })
}

// strictText is a string of digits that equals no number. As a name or a part of a text, it is an ordinary string.
type strictText string

// strictNumber is a number whose text differs from that of a string with the same digits, for models of texts.
type strictNumber int64

func (n strictNumber) String() string { return fmt.Sprintf("#%d", int64(n)) }

// mapScalars returns a copy of entries in which change has replaced each scalar in the values and results.
func mapScalars(entries []history.Entry, change func(any) any) []history.Entry {
	return lists.Map(entries, func(e history.Entry) history.Entry {
		e.Value, e.Result = mapValue(e.Value, change), mapValue(e.Result, change)
		return e
	})
}

// mapScalars returns a copy of i in which change has replaced each scalar.
func (i Initial) mapScalars(change func(any) any) Initial {
	i.allKeys.value = mapValue(i.allKeys.value, change)
	i.keys = maps.Clone(i.keys)
	//castaway:unordered each key is changed by itself
	for key, s := range i.keys {
		s.value = mapValue(s.value, change)
		i.keys[key] = s
	}
	return i
}

// mapValue returns a copy of v in which change has replaced each scalar.
func mapValue(v any, change func(any) any) any {
	switch v := v.(type) {
	case []any:
		list := make([]any, len(v))
		for i := range v {
			list[i] = mapValue(v[i], change)
		}
		return list
	case map[string]any:
		fields := map[string]any{}
		for _, name := range slices.Sorted(maps.Keys(v)) {
			fields[name] = mapValue(v[name], change)
		}
		return fields
	}
	return change(v)
}
