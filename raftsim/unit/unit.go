package unit

import (
	"fmt"
	"strconv"
	"strings"
)

// Time is a moment in virtual time or a duration, in nanoseconds. A run starts at 0. Members' clocks can run ahead or
// behind, so their readings use a different type, [time.Duration].
type Time int64

// Units of virtual time.
const (
	Nanosecond  Time = 1
	Microsecond      = 1000 * Nanosecond
	Millisecond      = 1000 * Microsecond
	Second           = 1000 * Millisecond
)

// MaxDuration limits every duration in a configuration or an action.
const MaxDuration = 3600 * Second

// Range is a range of durations, from Min to Max inclusive.
type Range struct{ Min, Max Time }

// Validate returns an error unless 0 ≤ Min ≤ Max ≤ MaxDuration.
func (s Range) Validate() error {
	if s.Min < 0 || s.Max < s.Min || s.Max > MaxDuration {
		return fmt.Errorf("%d to %d ns is not a range between 0 and 1 h", s.Min, s.Max)
	}
	return nil
}

// PerMillion is a probability in millionths. Write 5*Percent for 5%.
type PerMillion uint32

// Percent and Always are probabilities of 1% and 100%. Use them as in 5*Percent or Always/2.
const (
	Percent PerMillion = 10_000
	Always  PerMillion = 1_000_000
)

// timeUnits lists the units that Time.String chooses from, largest first.
var timeUnits = []struct {
	name string
	size Time
}{{"s", Second}, {"ms", Millisecond}, {"us", Microsecond}, {"ns", Nanosecond}}

// String returns the time in the largest unit that gives at least 1: 1.5s, 20ms.
func (t Time) String() string {
	if t < 0 {
		return "-" + (-t).String()
	}
	for _, u := range timeUnits {
		if t >= u.size {
			return formatDecimal(int64(t), int64(u.size)) + u.name
		}
	}
	return "0s"
}

// String returns the range as 1ms..5ms, or as a single time if its ends are equal.
func (s Range) String() string {
	if s.Min == s.Max {
		return s.Min.String()
	}
	return s.Min.String() + ".." + s.Max.String()
}

// String returns the probability as a percentage, such as 0.5%.
func (c PerMillion) String() string { return formatDecimal(int64(c), int64(Always/100)) + "%" }

// formatDecimal returns n/scale as a decimal number. scale must be a power of ten.
func formatDecimal(n, scale int64) string {
	text := strconv.FormatInt(n/scale, 10)
	if n%scale == 0 {
		return text
	}
	// Adding scale keeps the fraction's leading zeros, behind a 1 that is cut off.
	fraction := strconv.FormatInt(scale+n%scale, 10)[1:]
	return text + "." + strings.TrimRight(fraction, "0")
}

// sizeUnits lists the byte units of FormatSize and ParseSize, largest first.
var sizeUnits = []struct {
	name string
	size int64
}{{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {"B", 1}}

// FormatSize returns a number of bytes in the largest unit that needs no fraction: 64KiB.
func FormatSize(bytes int64) string {
	for _, u := range sizeUnits {
		if bytes != 0 && bytes%u.size == 0 {
			return strconv.FormatInt(bytes/u.size, 10) + u.name
		}
	}
	return "0B"
}

// MaxDrift is the largest deviation of a clock's rate from real time, in parts per million.
const MaxDrift = 900_000

// FormatRate formats a clock drift in parts per million, with its sign: "+100ppm".
func FormatRate(millionths int64) string {
	return fmt.Sprintf("%+dppm", millionths)
}
