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

// setting describes how to parse and format one `NAME VALUE` option of a statement, such as `drop 1%` in a `network`
// line. C is the configuration struct that stores the value.
type setting[C any] struct {
	name string
	// parse reads the setting's value. It returns the value's canonical text, and a function that stores it in a C.
	parse func(*parser) (canonical string, set func(*C), err error)
	// diff formats the setting's value in c, and reports whether it differs from the default configuration's.
	diff func(defaults, c *C) (value string, differs bool)
}

// parsedSetting is a parsed `NAME VALUE` option: its canonical text, and a function that stores the value in a C.
type parsedSetting[C any] struct {
	text string
	set  func(*C)
}

// newSetting returns a `NAME VALUE` option that stores its value in field. errorHint describes a valid value.
func newSetting[C any, T comparable](
	name, errorHint string, parse func(string) (T, error), format func(T) string, field func(*C) *T,
) setting[C] {
	return setting[C]{name, func(r *parser) (string, func(*C), error) {
		v, err := parseWord(r, errorHint, parse)
		if err != nil {
			return "", nil, err
		}
		return format(v), func(c *C) { *field(c) = v }, nil
	}, fieldDiff(format, field)}
}

// fieldDiff returns a function that formats a field of c, or returns false if the field equals that of defaults.
func fieldDiff[C any, T comparable](format func(T) string, field func(*C) *T) func(defaults, c *C) (string, bool) {
	return func(defaults, c *C) (string, bool) {
		if *field(c) == *field(defaults) {
			return "", false
		}
		return format(*field(c)), true
	}
}

// rangeSetting returns a setting that stores a range of durations, such as 1ms..5ms, in field.
func rangeSetting[C any](name string, field func(*C) *unit.Range) setting[C] {
	return newSetting(name, "a time such as 5ms, or 1ms..5ms", unit.ParseRange, unit.Range.String, field)
}

func durationSetting[C any](name string, field func(*C) *unit.Time) setting[C] {
	return newSetting(name, "a time such as 20ms", unit.ParseTime, unit.Time.String, field)
}

// positiveDurationSetting returns a setting whose value is a time longer than 0.
func positiveDurationSetting[C any](name string, field func(*C) *unit.Time) setting[C] {
	return newSetting(name, "a time such as 20ms", unit.ParsePositiveTime, unit.Time.String, field)
}

func probabilitySetting[C any](name string, field func(*C) *unit.PerMillion) setting[C] {
	return newSetting(name, "a percentage such as 0.5%", unit.ParsePercent, unit.PerMillion.String, field)
}

// intSetting returns a setting that stores an integer in [low, high] in field.
func intSetting[C any](name string, low, high int64, field func(*C) *int) setting[C] {
	return newSetting(name, "a number"+syntax.FormatBounds(low, high), func(text string) (int, error) {
		n, err := syntax.ParseInt(text, low, high)
		return int(n), err
	}, strconv.Itoa, field)
}

// int64Setting returns a setting that stores an integer in [low, high] in field.
func int64Setting[C any](name string, low, high int64, field func(*C) *int64) setting[C] {
	return newSetting(name, "a number"+syntax.FormatBounds(low, high), func(text string) (int64, error) {
		return syntax.ParseInt(text, low, high)
	}, func(n int64) string { return strconv.FormatInt(n, 10) }, field)
}

func ttlSetting[C any](name string, field func(*C) *kv.TTL) setting[C] {
	return newSetting(name, "whole seconds such as 5s", parseTTL, formatTTL, field)
}

// flagSetting returns a setting that takes no value: its name alone sets field to true.
func flagSetting[C any](name string, field func(*C) *bool) setting[C] {
	return setting[C]{name, func(*parser) (string, func(*C), error) {
		return "", func(c *C) { *field(c) = true }, nil
	}, fieldDiff(func(bool) string { return "" }, field)}
}

func settingNames[C any](settings []setting[C]) []string {
	return namesOf(settings, func(x setting[C]) string { return x.name })
}

// parseSettings reads the rest of the line as settings, each at most once. kind is what errors call a setting.
func parseSettings[C any](r *parser, kind string, settings []setting[C]) ([]parsedSetting[C], error) {
	var list []parsedSetting[C]
	seen := map[string]bool{}
	for !r.Done() {
		name, err := r.Choice(kind, settingNames(settings)...)
		if err != nil {
			return nil, err
		}
		if seen[name] {
			return nil, fmt.Errorf("%s is given twice", name)
		}
		seen[name] = true
		i := slices.IndexFunc(settings, func(s setting[C]) bool { return s.name == name })
		words, set, err := settings[i].parse(r)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		list = append(list, parsedSetting[C]{strings.TrimRight(name+" "+words, " "), set})
	}
	return list, nil
}

func formatSettings[C any](list []parsedSetting[C]) string {
	var words strings.Builder
	for _, c := range list {
		words.WriteString(" " + c.text)
	}
	return words.String()
}

// formatChanged formats the settings of c that differ from defaults, each with a leading space.
func formatChanged[C any](settings []setting[C], defaults, c *C) (text string) {
	for _, s := range settings {
		if value, differs := s.diff(defaults, c); differs {
			text += strings.TrimRight(" "+s.name+" "+value, " ")
		}
	}
	return text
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
