package etcdctl

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// The values of --order and --sort-by.
var (
	sortOrders  = []kv.SortOrder{kv.SortNone, kv.SortAscend, kv.SortDescend}
	sortTargets = []kv.SortTarget{kv.SortByKey, kv.SortByVersion, kv.SortByCreate, kv.SortByMod, kv.SortByValue}
)

// enumSetter returns a setter for an option with a fixed set of values. It matches their names case-insensitively,
// and stores the result in field. Errors describe the option as kind.
func enumSetter[T fmt.Stringer](kind string, values []T, field *T) func(string) error {
	return func(text string) error {
		names := syntax.Names(values)
		i := slices.Index(names, strings.ToUpper(text))
		if i < 0 {
			return syntax.UnknownWord(kind, text, names)
		}
		*field = values[i]
		return nil
	}
}

// ReadWatch reads the arguments of a watch command, up to the end of the line or an unquoted word in stopWords.
func ReadWatch(r *syntax.Reader, stopWords []string) (action.Watch, error) {
	var v flagValues
	args, err := (&syntax.OptionSet{Stops: stopWords, Options: v.options("watch")}).Parse(r)
	watch := v.watch
	watch.PrevKV = v.prevKV
	if err != nil {
		return watch, err
	}

	if watch.Start < 0 {
		return watch, fmt.Errorf(`--rev: expected a number of at least 0, found "%d"`, watch.Start)
	}
	if watch.Span, err = v.span(args); err != nil {
		return watch, err
	}

	// An empty End means a single key, and "\x00" all keys from Key on.
	hasEnd := watch.End != "" && watch.End != "\x00"
	if watch.Key == "" || (hasEnd && watch.End <= watch.Key) {
		return watch, fmt.Errorf("the range from %v up to %v is empty: %w",
			kv.Span{Key: watch.Key}, kv.Span{Key: watch.End}, ErrEmptyRange)
	}
	return watch, nil
}

// FormatWatch formats watch as the arguments of `etcdctl watch`. stopWords are keywords that would end the argument
// list when parsed by [ReadWatch]; a range end that equals one of them is quoted.
func FormatWatch(watch action.Watch, stopWords []string) string {
	if !slices.Contains(stopWords, watch.End) {
		return watch.String()
	}

	// Quote the range's end key, which the parser would otherwise mistake for a keyword.
	rest := watch
	rest.Span = kv.Span{Key: watch.Key}
	key := rest.Span.String()
	return key + " " + strconv.Quote(watch.End) + rest.String()[len(key):]
}
