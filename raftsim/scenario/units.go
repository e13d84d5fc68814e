package scenario

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// MaxRun is the maximum length of a run.
const MaxRun = 3600 * unit.Second

// timeUnits lists the suffixes of a time; µ is U+00B5.
var timeUnits = []struct {
	name string
	size unit.Time
}{
	{"m", 60 * unit.Second},
	{"s", unit.Second},
	{"ms", unit.Millisecond},
	{"us", unit.Microsecond},
	{"µs", unit.Microsecond},
	{"ns", unit.Nanosecond},
}

// parseTime reads a time such as 20ms or 1.5s, at most MaxRun.
func parseTime(text string) (unit.Time, error) {
	digits := strings.TrimRight(text, "mnsuµ")
	for _, u := range timeUnits {
		if text[len(digits):] != u.name {
			continue
		}
		n, err := parseDecimal(digits, int64(u.size))
		if err != nil {
			return 0, fmt.Errorf("time %s: %w", quote(text), err)
		}
		if n > int64(MaxRun) {
			return 0, fmt.Errorf("time %s is longer than an hour", quote(text))
		}
		return unit.Time(n), nil
	}
	return 0, fmt.Errorf("%s is not a time: expected one such as 20ms or 1.5s, in ns, us, ms, s or m", quote(text))
}

// parseSpan is like ParseTime, but rejects 0.
func parseSpan(text string) (unit.Time, error) {
	t, err := parseTime(text)
	if err == nil && t == 0 {
		err = fmt.Errorf("expected more than 0")
	}
	return t, err
}

// parseDecimal reads a number such as 1.5 in units of 1/scale. The only prime factors of
// scale are 2, 3 and 5.
func parseDecimal(text string, scale int64) (int64, error) {
	whole, fraction, point := strings.Cut(text, ".")
	if !isDigits(whole) || point && !isDigits(fraction) {
		return 0, fmt.Errorf("expected a number such as 2 or 1.5 before the unit")
	}
	n, err := strconv.ParseInt(whole, 10, 64)
	if err != nil || n > math.MaxInt64/scale-1 {
		return 0, fmt.Errorf("the number is too large")
	}
	n *= scale
	for _, digit := range fraction {
		d := int64(digit - '0')
		if d*scale%10 != 0 || d > 0 && scale == 0 {
			return 0, fmt.Errorf("the number has too many decimals")
		}
		n += d * scale / 10
		if scale%10 == 0 {
			scale /= 10
		} else {
			scale = 0 // only zeros can follow
		}
	}
	return n, nil
}

func isDigits(s string) bool {
	return s != "" && strings.Trim(s, "0123456789") == ""
}

// FormatTime returns a time as scenarios write it, exact and short: 1.5s, 20ms.
func FormatTime(t unit.Time) string { return t.String() }

// parseRange reads a range such as 1ms..5ms, or a single time.
func parseRange(text string) (unit.Range, error) {
	low, high, varies := strings.Cut(text, "..")
	from, err := parseTime(low)
	if err != nil {
		return unit.Range{}, err
	}
	if !varies {
		return unit.Range{Min: from, Max: from}, nil
	}
	to, err := parseTime(high)
	if err != nil {
		return unit.Range{}, err
	}
	if to < from {
		return unit.Range{}, fmt.Errorf("%s is in the wrong order: expected the shorter time first", quote(text))
	}
	return unit.Range{Min: from, Max: to}, nil
}

// parseShift reads a time with a sign, such as +1s or -20ms.
func parseShift(text string) (unit.Time, error) {
	digits, negative, err := cutSign(text, "a shift", "+20ms or -1s")
	if err != nil {
		return 0, err
	}
	t, err := parseTime(digits)
	if negative {
		t = -t
	}
	return t, err
}

// parseRate reads the deviation of a clock's rate in millionths. A clock with a negative
// rate is slow.
func parseRate(text string) (int64, error) {
	digits, negative, err := cutSign(text, "a rate", "+100ppm or -100ppm")
	if err != nil {
		return 0, err
	}
	n, err := parseParts(digits)
	if negative {
		n = -n
	}
	return n, err
}

func cutSign(text, kind, example string) (rest string, negative bool, err error) {
	if text == "" || text[0] != '+' && text[0] != '-' {
		return "", false, fmt.Errorf("%s is not %s: expected a sign first, as in %s", quote(text), kind, example)
	}
	return text[1:], text[0] == '-', nil
}

// parseParts reads parts per million such as 100ppm, up to MaxDrift.
func parseParts(text string) (int64, error) {
	digits, ok := strings.CutSuffix(text, "ppm")
	n, err := strconv.ParseInt(digits, 10, 64)
	if !ok || !isDigits(digits) || err != nil {
		return 0, fmt.Errorf("%s is not a number of millionths: expected one such as 100ppm", quote(text))
	}
	if n > action.MaxDrift {
		return 0, fmt.Errorf("%s is more than %dppm", quote(text), action.MaxDrift)
	}
	return n, nil
}

func formatParts(n int64) string { return strconv.FormatInt(n, 10) + "ppm" }

// perCent is a probability of one percent.
const perCent = unit.Always / 100

// parseChance reads a percentage such as 0.5%.
func parseChance(text string) (unit.PerMillion, error) {
	digits, ok := strings.CutSuffix(text, "%")
	if !ok {
		return 0, fmt.Errorf("%s is not a probability: expected a percentage such as 0.5%%", quote(text))
	}
	n, err := parseDecimal(digits, int64(perCent))
	if err != nil {
		return 0, fmt.Errorf("probability %s: %w", quote(text), err)
	}
	if n > int64(unit.Always) {
		return 0, fmt.Errorf("probability %s is more than 100%%", quote(text))
	}
	return unit.PerMillion(n), nil
}

// sizeUnits lists the suffixes of a size, longest first.
var sizeUnits = []struct {
	name string
	size int64
}{{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {"B", 1}}

// parseSize reads a number of bytes such as 512B, 64KiB or 1MiB.
func parseSize(text string) (int64, error) {
	for _, u := range sizeUnits {
		digits, ok := strings.CutSuffix(text, u.name)
		if !ok {
			continue
		}
		n, err := strconv.ParseInt(digits, 10, 64)
		if !isDigits(digits) {
			break
		}
		if err != nil || n > maxSize/u.size {
			return 0, fmt.Errorf("size %s is more than 1024GiB", quote(text))
		}
		return n * u.size, nil
	}
	return 0, fmt.Errorf("%s is not a size: expected one such as 512B or 64KiB, a whole number of B, KiB, MiB or GiB", quote(text))
}

const maxSize = 1 << 40

// parseTTL reads whole seconds.
func parseTTL(text string) (kv.TTL, error) {
	t, err := parseSpan(text)
	if err == nil && t%unit.Second != 0 {
		err = fmt.Errorf("%s is not a time to live: expected whole seconds such as 5s", quote(text))
	}
	return kv.TTL(t / unit.Second), err
}

func formatTTL(ttl kv.TTL) string { return strconv.FormatInt(int64(ttl), 10) + "s" }

// parseNumber reads an integer from low to high.
func parseNumber(text string, low, high int64) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < low || n > high {
		return 0, fmt.Errorf("expected a number%s, found %s", bounds(low, high), quote(text))
	}
	return n, nil
}

func bounds(low, high int64) string {
	switch {
	case high < math.MaxInt64:
		return fmt.Sprintf(" from %d to %d", low, high)
	case low > math.MinInt64:
		return fmt.Sprintf(" of at least %d", low)
	default:
		return ""
	}
}

// countRange is an inclusive range of counts.
type countRange struct{ min, max int }

// parseCountRange reads 3, 1..3, or 2.. without an upper limit.
func parseCountRange(text string) (countRange, error) {
	low, high, isRange := strings.Cut(text, "..")
	from, err := parseNumber(low, 0, maxNumber)
	if err != nil {
		return countRange{}, err
	}
	a := countRange{int(from), int(from)}
	if !isRange {
		return a, nil
	}
	a.max = maxNumber
	if high != "" {
		to, err := parseNumber(high, from, maxNumber)
		if err != nil {
			return countRange{}, err
		}
		a.max = int(to)
	}
	return a, nil
}

func (a countRange) String() string {
	switch a.max {
	case a.min:
		return strconv.Itoa(a.min)
	case maxNumber:
		return strconv.Itoa(a.min) + ".."
	default:
		return strconv.Itoa(a.min) + ".." + strconv.Itoa(a.max)
	}
}

func (a countRange) contains(n int) bool { return a.min <= n && n <= a.max }
