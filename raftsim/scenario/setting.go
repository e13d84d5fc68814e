package scenario

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// setting is a named setting of a C. The settings of `network`, `client` and other
// statements are listed in tables of this type.
type setting[C any] struct {
	name string
	// parse reads the values. It returns them in canonical form, and a function that sets
	// them.
	parse func(*reader) (canonical string, set func(*C), err error)
}

// parsedSetting is a setting with its values, in canonical form.
type parsedSetting[C any] struct {
	text string
	set  func(*C)
}

// newSetting returns a setting with one word as its value. expected describes the value in
// errors.
func newSetting[C, T any](name, expected string, parse func(string) (T, error), format func(T) string, field func(*C) *T) setting[C] {
	return setting[C]{name, func(r *reader) (string, func(*C), error) {
		v, err := value(r, expected, parse)
		if err != nil {
			return "", nil, err
		}
		return format(v), func(c *C) { *field(c) = v }, nil
	}}
}

func rangeSetting[C any](name string, field func(*C) *unit.Range) setting[C] {
	return newSetting(name, "a time such as 5ms, or 1ms..5ms", parseRange, unit.Range.String, field)
}

func timeSetting[C any](name string, field func(*C) *unit.Time) setting[C] {
	return newSetting(name, "a time such as 20ms", parseTime, unit.Time.String, field)
}

// positiveTimeSetting returns a setting whose value is a time longer than 0.
func positiveTimeSetting[C any](name string, field func(*C) *unit.Time) setting[C] {
	return newSetting(name, "a time such as 20ms", parseSpan, unit.Time.String, field)
}

func probabilitySetting[C any](name string, field func(*C) *unit.PerMillion) setting[C] {
	return newSetting(name, "a percentage such as 0.5%", parseChance, unit.PerMillion.String, field)
}

func intSetting[C any](name string, low, high int64, field func(*C) *int) setting[C] {
	return newSetting(name, "a number"+bounds(low, high), func(text string) (int, error) {
		n, err := parseNumber(text, low, high)
		return int(n), err
	}, strconv.Itoa, field)
}

func int64Setting[C any](name string, low, high int64, field func(*C) *int64) setting[C] {
	return newSetting(name, "a number"+bounds(low, high), func(text string) (int64, error) {
		return parseNumber(text, low, high)
	}, func(n int64) string { return strconv.FormatInt(n, 10) }, field)
}

func ttlSetting[C any](name string, field func(*C) *kv.TTL) setting[C] {
	return newSetting(name, "whole seconds such as 5s", parseTTL, formatTTL, field)
}

// flagSetting returns a setting without a value.
func flagSetting[C any](name string, field func(*C) *bool) setting[C] {
	return setting[C]{name, func(*reader) (string, func(*C), error) {
		return "", func(c *C) { *field(c) = true }, nil
	}}
}

func settingNames[C any](settings []setting[C]) []string {
	names := make([]string, len(settings))
	for i := range settings {
		names[i] = settings[i].name
	}
	return names
}

// parseSettings reads the rest of the line as settings. Each can appear once.
func parseSettings[C any](r *reader, kind string, settings []setting[C]) ([]parsedSetting[C], error) {
	var list []parsedSetting[C]
	seen := map[string]bool{}
	for !r.empty() {
		name, err := settingName(r, kind, settingNames(settings))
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

// endpoint is the setting for the member that gets a client's requests. Its old name can
// still be read.
const (
	endpoint    = "endpoint"
	oldEndpoint = "entry"
)

// settingName reads the name of a setting.
func settingName(r *reader, kind string, names []string) (string, error) {
	if slices.Contains(names, endpoint) && r.take(oldEndpoint) {
		return endpoint, nil
	}
	return r.choice(kind, names...)
}

func formatSettings[C any](list []parsedSetting[C]) string {
	var words strings.Builder
	for _, c := range list {
		words.WriteString(" " + c.text)
	}
	return words.String()
}

// maxNumber limits numbers that have no other limit.
const maxNumber = math.MaxInt32
