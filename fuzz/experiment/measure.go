package experiment

import (
	"fmt"
	"math"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Measure is one of the numbers that a run yields.
type Measure int

// The measures. Times are in nanoseconds, and the other numbers in millionths.
const (
	// NoLeader is the longest time without a leader. An isolated leader still leads.
	NoLeader Measure = iota
	// WriteGap is the longest time without an acknowledged write, until the writers stop. A failed compare is none.
	WriteGap
	// Latency is the median time from a call to its response, including retries. Errors rank slowest. Requests that are
	// pending at the end count only if no request has ended.
	Latency
	// Errors is the share of the ended requests that were refused, or have an unknown outcome.
	Errors
	// Terms is the growth of the highest term: the number of elections, won or not.
	Terms
	// FailedCompares is the number of failed transactions for each successful one.
	FailedCompares
	// LeaderChanges is the number of elections that were won, even by the previous leader.
	LeaderChanges
	// Downtime is the total time without a leader that can commit; see raftsim.Inspector.HasWorkingLeader.
	Downtime
	// TailLatency is like Latency, but the 99th percentile. A pending request counts if it has waited longer.
	TailLatency
	// Lag is the largest number of committed entries that a running member lacked on its disk.
	Lag
	NumMeasures
)

// MeasureNames has the name of each Measure.
var MeasureNames = [NumMeasures]string{
	"no-leader", "write-gap", "latency", "errors", "terms", "failed-compares",
	"leader-changes", "downtime", "tail-latency", "lag",
}

func (m Measure) String() string { return MeasureNames[m] }

// IsTime reports whether the measure's unit is nanoseconds.
func (m Measure) IsTime() bool { return m <= Latency || m == Downtime || m == TailLatency }

// million is 1 in millionths, and also a millisecond.
const million = 1_000_000

// Value is the result of one measure for one run, or a percentile of such results.
type Value struct {
	Kind Kind
	N    int64
}

// Kind says what a Value's number means.
type Kind uint8

// The kinds of values.
const (
	// Empty means that the run has failed, or had no requests to measure.
	Empty Kind = iota
	Exact
	// LowerBound means that the run is unfinished: it ended before what was measured did.
	LowerBound
	// Error is the latency of a request without a regular response.
	Error
)

// errorLatency ranks behind every time.
var errorLatency = Value{Error, math.MaxInt64}

// Format returns v rounded for a table, such as "313 ms" or ">10 s".
func (m Measure) Format(v Value) string {
	n, suffix := v.N, ""
	switch {
	case v.Kind == Empty:
		return "-"
	case v.Kind == Error:
		return "error"
	case m.IsTime() && unit.Time(n) >= unit.Second:
		n, suffix = n/1000, " s"
	case m.IsTime():
		suffix = " ms"
	case m == Errors:
		n, suffix = n*100, "%"
	}

	// Keep all digits before the point, and at least two in all.
	step := int64(million)
	for step > 1 && n < 10*step {
		step /= 10
	}
	if v.Kind == LowerBound {
		return ">" + formatMillionths(n/step*step) + suffix // rounding up would make it false
	}
	return formatMillionths((n+step/2)/step*step) + suffix
}

func formatMillionths(n int64) string {
	return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%d.%06d", n/million, n%million), "0"), ".")
}
