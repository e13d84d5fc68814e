package unit

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
)

// timeSuffixes holds the units that ParseTime accepts. µ is the micro sign, U+00B5.
var timeSuffixes = map[string]Time{
	"m": 60 * Second, "s": Second, "ms": Millisecond, "us": Microsecond, "µs": Microsecond, "ns": Nanosecond,
}

// ParseTime reads a time such as 20ms or 1.5s, at most MaxDuration.
func ParseTime(text string) (Time, error) { return parseTime(text, MaxDuration, "an hour") }

// ParseLongTime is like [ParseTime], but accepts times beyond MaxDuration, which occur in saved runs of real clients.
func ParseLongTime(text string) (Time, error) { return parseTime(text, maxRunLength, "100 years") }

// maxRunLength leaves room for the fastest clock in the range of Time.
const maxRunLength = 100 * 365 * 24 * 3600 * Second

// parseTime reads a time up to limit, which errors call limitName.
func parseTime(text string, limit Time, limitName string) (Time, error) {
	digits := strings.TrimRight(text, "mnsuµ")
	size, ok := timeSuffixes[text[len(digits):]]
	if !ok {
		return 0, fmt.Errorf("%s is not a time: expected a number and a unit (ns, us, ms, s, or m), such as 20ms or "+
			"1.5s",
			syntax.Quote(text))
	}

	n, err := parseDecimal(digits, int64(size))
	if err != nil {
		return 0, fmt.Errorf("time %s: %w", syntax.Quote(text), err)
	}
	if n > int64(limit) {
		return 0, fmt.Errorf("time %s is longer than %s", syntax.Quote(text), limitName)
	}
	return Time(n), nil
}

// ParsePositiveTime is like ParseTime, but rejects 0.
func ParsePositiveTime(text string) (Time, error) {
	t, err := ParseTime(text)
	if err == nil && t == 0 {
		err = fmt.Errorf("expected more than 0")
	}
	return t, err
}

// parseDecimal parses a decimal number and returns it multiplied by scale: "1.5" with scale 1000 gives 1500. It
// returns an error instead of rounding. scale may have only the prime factors 2, 3 and 5.
func parseDecimal(text string, scale int64) (int64, error) {
	whole, fraction, point := strings.Cut(text, ".")
	if !syntax.IsDigits(whole) || (point && !syntax.IsDigits(fraction)) {
		return 0, fmt.Errorf("expected a number such as 2 or 1.5 before the unit")
	}

	n, err := strconv.ParseInt(whole, 10, 64)
	// The -1 leaves room for the fraction.
	if err != nil || n > math.MaxInt64/scale-1 {
		return 0, fmt.Errorf("the number is too large")
	}
	n *= scale

	// Each digit is worth d*scale/10, which must be a whole number.
	for _, digit := range fraction {
		d := int64(digit - '0')
		if d*scale%10 != 0 || (d > 0 && scale == 0) {
			return 0, fmt.Errorf("the number has too many decimals")
		}
		n += d * scale / 10
		if scale%10 == 0 {
			scale /= 10
		} else {
			scale = 0 // the precision is exhausted, so all further digits must be 0
		}
	}
	return n, nil
}

// ParseRange reads a range such as 1ms..5ms, or a single time.
func ParseRange(text string) (Range, error) {
	low, high, varies := strings.Cut(text, "..")
	from, err := ParseTime(low)
	if err != nil {
		return Range{}, err
	}
	if !varies {
		return Range{Min: from, Max: from}, nil
	}

	to, err := ParseTime(high)
	if err != nil {
		return Range{}, err
	}
	if to < from {
		return Range{}, fmt.Errorf("%s is in the wrong order: expected the shorter time first", syntax.Quote(text))
	}
	return Range{Min: from, Max: to}, nil
}

// ParseSignedTime reads a time with a sign, such as +1s or -20ms.
func ParseSignedTime(text string) (Time, error) {
	return parseSigned(text, "a shift", "+20ms or -1s", ParseTime)
}

// ParseRate parses a signed clock drift such as "+100ppm", and returns it in parts per million. A negative drift
// means a slow clock.
func ParseRate(text string) (int64, error) {
	return parseSigned(text, "a rate", "+100ppm or -100ppm", ParsePPM)
}

// parseSigned reads a mandatory + or -, and the rest with parse. kind and example describe the value in an error.
func parseSigned[T ~int64](text, kind, example string, parse func(string) (T, error)) (T, error) {
	if text == "" || (text[0] != '+' && text[0] != '-') {
		return 0, fmt.Errorf("%s is not %s: expected a sign first, as in %s", syntax.Quote(text), kind, example)
	}

	n, err := parse(text[1:])
	if text[0] == '-' {
		n = -n
	}
	return n, err
}

// ParsePPM reads parts per million such as 100ppm, up to MaxDrift.
func ParsePPM(text string) (int64, error) {
	digits, ok := strings.CutSuffix(text, "ppm")
	n, err := strconv.ParseInt(digits, 10, 64)
	if !ok || !syntax.IsDigits(digits) || err != nil {
		return 0, fmt.Errorf("%s is not in parts per million: expected a value such as 100ppm", syntax.Quote(text))
	}
	if n > MaxDrift {
		return 0, fmt.Errorf("%s is more than %dppm", syntax.Quote(text), MaxDrift)
	}
	return n, nil
}

// FormatPPM formats parts per million such as 100ppm.
func FormatPPM(n int64) string { return strconv.FormatInt(n, 10) + "ppm" }

// ParsePercent reads a percentage such as 0.5%.
func ParsePercent(text string) (PerMillion, error) {
	digits, ok := strings.CutSuffix(text, "%")
	if !ok {
		return 0, fmt.Errorf("%s is not a probability: expected a percentage such as 0.5%%", syntax.Quote(text))
	}

	n, err := parseDecimal(digits, int64(Percent))
	if err != nil {
		return 0, fmt.Errorf("probability %s: %w", syntax.Quote(text), err)
	}
	if n > int64(Always) {
		return 0, fmt.Errorf("probability %s is more than 100%%", syntax.Quote(text))
	}
	return PerMillion(n), nil
}

// ParseSize reads a number of bytes such as 512B, 64KiB or 1MiB.
func ParseSize(text string) (int64, error) {
	// B is tried last, because it is a suffix of the other units.
	for _, u := range sizeUnits {
		digits, ok := strings.CutSuffix(text, u.name)
		if !ok {
			continue
		}

		n, err := strconv.ParseInt(digits, 10, 64)
		if !syntax.IsDigits(digits) {
			break
		}
		if err != nil || n > MaxSize/u.size {
			return 0, fmt.Errorf("size %s is more than 1024GiB", syntax.Quote(text))
		}
		return n * u.size, nil
	}
	return 0, fmt.Errorf("%s is not a size: expected a whole number and a unit (B, KiB, MiB, or GiB), such as 64KiB",
		syntax.Quote(text))
}

// MaxSize is the largest size that ParseSize accepts, in bytes.
const MaxSize = 1 << 40
