package experiment

import "github.com/castaway-kv/castaway/raftsim/unit"

// Measure is one of the numbers that a run yields.
type Measure int

// The measures, each with a row in the table definitions. Add a new one at the end, because this is the order of the
// CSV's columns, which users' scripts rely on.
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
	// Outage is the longest of the periods that add up to Downtime, from [Period.OutageStart] on.
	Outage
	NumMeasures
)

// definitions is the only list of the measures. The command, the CSV and the playground derive theirs from it, the
// playground through make generate. The rows omit the names of their fields, so that a row that lacks a field does not
// compile.
var definitions = [...]Definition{
	NoLeader: {
		"no-leader", Time, Usual,
		Labels{"Time without a leader", "without a leader", [2]string{"still no", "leader"}},
		csvColumns{value: "no_leader_ms", unfinished: "no_leader_unfinished"},
		source{fromMeter: (*Meter).noLeaderTime},
	},
	WriteGap: {
		"write-gap", Time, Usual,
		Labels{"Gap between writes", "without a write", [2]string{"still no", "write"}},
		csvColumns{value: "write_gap_ms", unfinished: "write_gap_unfinished"},
		source{fromRequests: (*tally).writeGap},
	},
	Latency: {
		"latency", Time, Usual,
		Labels{"Request latency", "for the median request", noResult},
		csvColumns{value: "latency_ms"},
		source{fromRequests: (*tally).medianLatency},
	},
	Errors: {
		"errors", Share, Usual,
		Labels{"Errors", "errors", noResult},
		csvColumns{value: "errors"},
		source{fromRequests: (*tally).errorShare},
	},
	Terms: {
		"terms", Count, OnRequest,
		Labels{"New terms", "new terms", noResult},
		csvColumns{value: "terms"},
		source{fromMeter: (*Meter).newTerms},
	},
	FailedCompares: {
		"failed-compares", Count, Usual,
		Labels{"Failed compares", "failed compares per success", [2]string{"no", "success"}},
		csvColumns{value: "failed_compares"},
		source{fromRequests: (*tally).failedComparesPerSuccess},
	},
	LeaderChanges: {
		"leader-changes", Count, Usual,
		Labels{"Changes of leader", "changes of leader", noResult},
		csvColumns{value: "leader_changes"},
		source{fromMeter: (*Meter).wonElections},
	},
	Downtime: {
		"downtime", Time, OnRequest,
		Labels{"Total downtime", "of downtime", [2]string{"still", "down"}},
		csvColumns{value: "downtime_ms"},
		source{fromMeter: (*Meter).totalDowntime},
	},
	TailLatency: {
		"tail-latency", Time, OnRequest,
		Labels{"Tail latency", "for the slowest 1% of requests", noResult},
		csvColumns{value: "tail_latency_ms"},
		source{fromRequests: (*tally).tailLatency},
	},
	Lag: {
		"lag", Count, OnRequest,
		Labels{"Follower's lag", "entries behind", noResult},
		csvColumns{value: "lag"},
		source{fromMeter: (*Meter).largestLag},
	},
	Outage: {
		"outage", Time, Usual,
		Labels{"Longest outage", "in its longest outage", [2]string{"still", "down"}},
		csvColumns{value: "outage_ms"},
		source{fromMeter: (*Meter).longestOutage},
	},
}

// This line fails to compile if a new Measure has no row in definitions.
var _ [NumMeasures]Definition = definitions

// Definition says how a measure is named, shown and computed.
type Definition struct {
	// Name identifies the measure in the flag --measure and in links.
	Name       string
	Unit       Unit
	Visibility Visibility
	Labels     Labels
	columns    csvColumns
	source     source
}

// Unit says what the number in a [Value] stands for.
type Unit string

// The units.
const (
	// Time is in nanoseconds.
	Time Unit = "time"
	// Share is in millionths of the whole, and is shown as a percentage.
	Share Unit = "share"
	// Count is in millionths, because a count per success can be a fraction.
	Count Unit = "count"
)

// Visibility says when the command prints a measure.
type Visibility uint8

// The visibilities.
const (
	// Usual measures are printed if a run has a value for them, unless all variants have the same statistics.
	Usual Visibility = iota
	// OnRequest measures are printed only with --measure or -v, to keep the output short.
	OnRequest
)

// Labels are the words with which a plot shows a measure.
type Labels struct {
	// Title is the heading of the plot.
	Title string
	// Suffix follows the value of a run, as in "2.9 s without a leader".
	Suffix string
	// Unfinished labels the runs without an exact value, in two short lines.
	Unfinished [2]string
}

var noResult = [2]string{"no", "result"}

// csvColumns are the headings of a measure's columns in the CSV.
type csvColumns struct {
	value string
	// unfinished is an optional second column, which says whether the value is a lower bound.
	unfinished string
}

// source computes a measure at the end of a run. Exactly one of its functions is set.
type source struct {
	// fromRequests needs only what the clients saw, so it also works for the history of a real cluster.
	fromRequests func(*tally) Value
	// fromMeter needs the state of the simulated members.
	fromMeter func(m *Meter, end unit.Time) Value
}

// Definition returns the measure's row of the table.
func (m Measure) Definition() Definition { return definitions[m] }

func (m Measure) String() string { return definitions[m].Name }

// MeasureNames has the name of each Measure.
var MeasureNames = listNames()

func listNames() (names [NumMeasures]string) {
	for m := range NumMeasures {
		names[m] = m.String()
	}
	return names
}
