package scenario

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// parseWatch reads the arguments of a watch command, up to the end of the line or an unquoted word in stops.
func parseWatch(r *reader, stops []string) (action.Watch, error) {
	var watch action.Watch
	var span spanOptions
	args, err := (&syntax{stops: stops, options: span.options(
		option{name: "rev", value: intSetter(&watch.Start)},
		option{name: "prev-kv", flag: &watch.PrevKV},
		option{name: "require-leader", flag: &watch.RequireLeader},
		option{name: "once", flag: &watch.Once},
	)}).parse(r)
	if err != nil {
		return watch, err
	}
	if watch.Start < 0 {
		return watch, fmt.Errorf(`--rev: expected a number of at least 0, found "%d"`, watch.Start)
	}
	if watch.Span, err = span.span(args); err != nil {
		return watch, err
	}
	if watch.Key == "" || watch.End != "" && watch.End != "\x00" && watch.End <= watch.Key {
		return watch, fmt.Errorf("the range from %v up to %v is empty: the second key must come after the first", kv.Span{Key: watch.Key}, kv.Span{Key: watch.End})
	}
	return watch, nil
}

// watchWords returns the arguments of a watch command, such that [ReadWatch] with the same stops reads them back.
func watchWords(watch action.Watch, stops []string) string {
	if !slices.Contains(stops, watch.End) {
		return watch.String()
	}
	// If the end of the range is one of the words in stops, it needs quotes.
	rest := watch
	rest.Span = kv.Span{Key: watch.Key}
	key := rest.Span.String()
	return key + " " + strconv.Quote(watch.End) + rest.String()[len(key):]
}
