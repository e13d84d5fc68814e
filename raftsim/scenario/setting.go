package scenario

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// setting is one `NAME VALUE` option of a statement, such as `drop 1%` in a `network` line. Like a flag of package
// flag, it is bound to the variable that stores its value.
type setting struct {
	name string
	// parse reads and stores the value, and returns its canonical text.
	parse func(*parser) string
	// current returns the stored value, and its canonical text.
	current func() (any, string)
}

// String returns the name, so that a list of settings can serve as a list of valid words.
func (s setting) String() string { return s.name }

// newSetting returns a setting that stores the result of read in field.
func newSetting[T comparable](name string, read func(*parser) T, format func(T) string, field *T) setting {
	parse := func(r *parser) string {
		*field = read(r)
		return format(*field)
	}
	return setting{name, parse, func() (any, string) { return *field, format(*field) }}
}

// wordSetting returns a setting whose value is one word. errorHint describes a valid value.
func wordSetting[T comparable](
	name, errorHint string, parse func(string) (T, error), format func(T) string, field *T,
) setting {
	return newSetting(name, func(r *parser) T { return r.parseWord(errorHint, parse) }, format, field)
}

func rangeSetting(name string, field *unit.Range) setting {
	return wordSetting(name, "a time such as 5ms, or 1ms..5ms", unit.ParseRange, unit.Range.String, field)
}

func durationSetting(name string, field *unit.Time) setting {
	return wordSetting(name, "a time such as 20ms", unit.ParseTime, unit.Time.String, field)
}

func probabilitySetting(name string, field *unit.PerMillion) setting {
	return wordSetting(name, "a percentage such as 0.5%", unit.ParsePercent, unit.PerMillion.String, field)
}

// intSetting returns a setting that stores an integer in [low, high] in field.
func intSetting[T int | int64](name string, low, high int64, field *T) setting {
	return wordSetting(name, "a number"+syntax.FormatBounds(low, high), intParser[T](low, high), formatNumber, field)
}

// countSetting returns a setting that stores a positive integer in field.
func countSetting(name string, field *int) setting { return intSetting(name, 1, maxNumber, field) }

func intParser[T int | int64](low, high int64) func(string) (T, error) {
	return func(text string) (T, error) {
		n, err := syntax.ParseInt(text, low, high)
		return T(n), err
	}
}

func formatNumber[T int | int64 | uint64](n T) string { return fmt.Sprint(n) }

func ttlSetting(name string, field *kv.TTL) setting {
	return wordSetting(name, "whole seconds such as 5s", parseTTL, formatTTL, field)
}

// flagSetting returns a setting that takes no value: its name alone sets field to true.
func flagSetting(name string, field *bool) setting {
	return newSetting(name, func(*parser) bool { return true }, func(bool) string { return "" }, field)
}

// parseSettings is like readSettings, but returns one text.
func parseSettings(r *parser, settings []setting) string {
	return strings.TrimSpace(parts{settings: readSettings(r, "setting", settings)}.String())
}

// readSettings reads the rest of the line as settings, each at most once. kind is what errors call a setting.
func readSettings(r *parser, kind string, settings []setting) (read []namedText) {
	for !r.Done() {
		s := r.parseEnum(kind, settings)
		r.checkNotGiven(s.name, read)
		read = append(read, namedText{s.name, joinWords(s.name, r.within(s.name, s.parse))})
	}
	return read
}

// checkNotGiven fails if the named setting is among the earlier ones of the line.
func (r *parser) checkNotGiven(name string, earlier []namedText) {
	if slices.ContainsFunc(earlier, func(s namedText) bool { return s.name == name }) {
		r.failf("%s is given twice", name)
	}
}

// formatChanged formats the settings whose values differ from those at the same index of defaults.
func formatChanged(defaults, settings []setting) string {
	var words []string
	for i, s := range settings {
		defaultValue, _ := defaults[i].current()
		if value, text := s.current(); value != defaultValue {
			words = append(words, joinWords(s.name, text))
		}
	}
	return joinWords(words...)
}

// maxNumber is the upper bound for counts in a scenario that have no more specific limit.
const maxNumber = math.MaxInt32

// parseTTL parses a lease's time to live, which must be whole seconds, such as 5s.
func parseTTL(text string) (kv.TTL, error) {
	t, err := unit.ParsePositiveTime(text)
	if err == nil && t%unit.Second != 0 {
		err = fmt.Errorf("%s is not a time to live: expected whole seconds such as 5s", syntax.Quote(text))
	}
	return kv.TTL(t / unit.Second), err
}

func formatTTL(ttl kv.TTL) string { return strconv.FormatInt(int64(ttl), 10) + "s" }
