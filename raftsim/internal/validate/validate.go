// Package validate checks the fields of configurations, actions, and workloads. Each function returns nil if the field
// is valid, and otherwise an error that names it, so cmp.Or of several calls is the error of the first invalid field.
package validate

import (
	"fmt"

	"github.com/castaway-kv/castaway/raftsim/unit"
)

// That returns the formatted error unless a condition holds.
func That(holds bool, format string, args ...any) error {
	if holds {
		return nil
	}
	return fmt.Errorf(format, args...)
}

// Field prefixes err, the result of the field's own validation, with its name.
func Field(field string, err error) error { return That(err == nil, "%s: %w", field, err) }

// NotEmpty requires a text.
func NotEmpty(field, text string) error { return That(text != "", "%s: it is empty", field) }

// NotNegative requires n >= 0.
func NotNegative(field string, n int) error { return That(n >= 0, "%s: %d is less than 0", field, n) }

// Between requires low <= n <= high.
func Between[N int | int64](field string, n, low, high N) error {
	return That(low <= n && n <= high, "%s: %d is not between %d and %d", field, n, low, high)
}

// Probability requires at most 100%.
func Probability(field string, p unit.PerMillion) error {
	return That(p <= unit.Always, "%s: %d millionths are more than 100%%", field, p)
}

// Duration requires a time from 0 to unit.MaxDuration.
func Duration(field string, t unit.Time) error {
	return That(0 <= t && t <= unit.MaxDuration, "%s: %d ns is not between 0 and 1 h", field, t)
}

// PositiveDuration is like Duration, but rejects 0.
func PositiveDuration(field string, t unit.Time) error {
	return That(0 < t && t <= unit.MaxDuration, "%s: %d ns is not between 1 ns and 1 h", field, t)
}
