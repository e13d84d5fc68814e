package seedtest

import (
	"errors"
	"regexp"
	"slices"
	"strings"
)

// Verdict is the result of a run or of a suite. If several apply, the greatest counts, because it may have caused the
// others: a program may fail because its cluster has misbehaved.
type Verdict int

const (
	// NotRun is a run that has not begun, or that was interrupted.
	NotRun Verdict = iota
	// Passed means that all checks have succeeded.
	Passed
	// Untested means that there was nothing to check, for example because no client has sent a request.
	Untested
	// Undecided means that the run or its check could not be completed, so it may hide a failure.
	Undecided
	// Failed blames the program under test.
	Failed
	// Invalid blames the test's input, such as a fault that can't be parsed.
	Invalid
	// Bug blames Castaway.
	Bug
)

// String names v in a few words, such as "not tested".
func (v Verdict) String() string {
	return [...]string{"not run", "passed", "not tested", "undecided", "failed", "invalid", "hit a bug in Castaway"}[v]
}

// IsFailure reports whether v blames anybody.
func (v Verdict) IsFailure() bool { return v >= Failed }

// Outcome describes one run of a seed.
type Outcome struct {
	Seed    uint64
	Verdict Verdict
	// Reason explains a verdict other than Passed, unless the program's own output does.
	Reason string
	// Signature tells one failure from another, for example by lines of the program; see FailsLike.
	Signature []string
	// Warning describes a weakness of the run that does not affect its verdict, or is "".
	Warning string

	// Faults are the random faults that have begun.
	Faults []Fault
	// EndedBeforeFaults is set if the run was meant to have random faults, but has had no fault of any kind.
	EndedBeforeFaults bool
	// IsAccepted is set if the run is untested only because it has failed in a way that the test expects.
	IsAccepted bool `json:",omitzero"`
	// Happened and Missed are the faults that the test has chosen itself, by whether they have taken place.
	Happened []string
	Missed   []MissedFault
}

// MissedFault is a fault that a test has asked for in vain.
type MissedFault struct{ Fault, Reason string }

// Result is a pointer to an Outcome, or to a struct that embeds one.
type Result interface{ outcome() *Outcome }

func (o *Outcome) outcome() *Outcome { return o }

// Raise sets the verdict with its reason and signature, unless the current one is at least as great.
func (o *Outcome) Raise(v Verdict, reason string, signature ...string) {
	if v > o.Verdict {
		o.Verdict = v
		o.Reason = reason
		o.Signature = signature
	}
}

// Miss records that a fault which the test has asked for has not taken place.
func (o *Outcome) Miss(fault, reason string) { o.Missed = append(o.Missed, MissedFault{fault, reason}) }

// IsIdle reports whether a seed has passed, and has tested nothing only because no random fault has reached it.
func (o *Outcome) IsIdle() bool {
	return o.Verdict == Passed && o.EndedBeforeFaults && len(o.Missed) == 0
}

// FailsLike reports whether o has the verdict of original, and each part of its signature.
func (o *Outcome) FailsLike(original *Outcome) bool {
	isMissing := func(part string) bool { return !slices.Contains(o.Signature, part) }
	return o.Verdict == original.Verdict && !slices.ContainsFunc(original.Signature, isMissing)
}

// Selection returns the selection that repeats exactly the faults of o.
func (o *Outcome) Selection() Selection {
	ids := Selection{}
	for _, f := range o.Faults {
		ids = append(ids, f.ID)
	}
	return ids
}

// Fault is one of the random faults of a seed.
type Fault struct {
	// ID is "5" for the fifth fault. If the test starts its faults again, "2.5" is the fifth after the second time.
	ID string
	// Kind is the same for similar faults. It may be "".
	Kind string
	// Text describes the fault on one line.
	Text string
}

// Selection lists the IDs of the faults that a run injects, or is nil for all. It can be the value of a flag.
type Selection []string

// Includes reports whether the fault with the given ID is injected.
func (s Selection) Includes(id string) bool { return s == nil || slices.Contains(s, id) }

// IsNone reports whether no fault is injected.
func (s Selection) IsNone() bool { return s != nil && len(s) == 0 }

// String returns a list such as "2,5", "none", or "" for all faults.
func (s Selection) String() string {
	if s.IsNone() {
		return "none"
	}
	return strings.Join(s, ",")
}

// Type implements pflag.Value.
func (Selection) Type() string { return "numbers" }

var faultID = regexp.MustCompile(`^([1-9]\d*\.)?[1-9]\d*$`)

// Set adds the faults in text, which has the format of String. It also takes "0" for none.
func (s *Selection) Set(text string) error {
	if text == "none" || text == "0" {
		*s = append(Selection{}, *s...)
		return nil
	}

	for id := range strings.SplitSeq(text, ",") {
		if !faultID.MatchString(id) {
			return errors.New("expected fault numbers such as 2,5, or none")
		}
		if !slices.Contains(*s, id) {
			*s = append(*s, id)
		}
	}
	return nil
}
