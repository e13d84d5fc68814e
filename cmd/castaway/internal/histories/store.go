package histories

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/linearize/observed"
)

// checkStore checks a history of etcd requests.
func (c *fileChecker) checkStore(f *findings) error {
	entries := f.file.Entries
	h := make(linearize.History, len(entries))
	for i := range entries {
		e := &entries[i]
		if e.Request == nil {
			return notStoreRequestError(e)
		}
		h[i] = e.Operation
	}

	options := c.options(f.file)
	var err error
	if options.Applied, err = appliedLog(f.file.Applied, h); err != nil {
		return err
	}

	f.describe = func(i int) string { return entries[i].DescribeCall() + ": " + entries[i].DescribeResult() }
	check := kvcheck.Check
	newPorcupine := crosscheck.ForStore
	if f.model == valuesModel {
		check = kvcheck.CheckValues
		newPorcupine = crosscheck.ForValues
	}

	if c.flags.checker == porcupineChecker {
		c.checkWithPorcupine(f, newPorcupine(h), nil)
	} else if f.verdict = check(h, options); f.verdict.Err == nil && c.acceptVerdict(f) {
		f.explanation = kvcheck.Explain(h, f.verdict, options)
	}
	if f.verdict.Err != nil {
		return f.verdict.Err
	}

	f.addGuarantees(h, options, c.flags.checker == porcupineChecker)
	return nil
}

// addGuarantees checks what h and its file say beyond linearizability. Each guarantee that has anything to check gets
// either a result or a place in the list of unchecked ones.
func (f *findings) addGuarantees(h linearize.History, options linearize.Options, isPorcupineOnly bool) {
	e := &f.explanation
	var all []linearize.Property
	if len(options.Applied) > 0 && !isPorcupineOnly {
		all = guarantee.Check(&guarantee.Record{History: h, Applied: options.Applied, ClientName: options.ClientName})
		e.Guarantees = all
	} else {
		all = f.checkWithoutLog(h, options, isPorcupineOnly)
		e.Guarantees = lists.Without(all, func(p linearize.Property) bool { return p.Result == linearize.NotChecked })
	}

	for _, p := range all {
		if p.Name == guarantee.WatchIsComplete && f.file.HasUnreadWatches {
			p.Reason = "watches are read only from the directory of an etcd robustness report"
			e.Unchecked = append(e.Unchecked, p)
		} else if p.Result == linearize.NotChecked && p.Checked > 0 {
			e.Unchecked = append(e.Unchecked, p)
		}
	}
}

// checkWithoutLog returns a result for each guarantee, from nothing but what the clients saw.
func (f *findings) checkWithoutLog(
	h linearize.History, options linearize.Options, isPorcupineOnly bool,
) []linearize.Property {
	checker := observed.Checker{History: h, Verdict: f.verdict, Options: options}
	// Without a log, this mostly counts what there is to check.
	all := guarantee.Check(&guarantee.Record{History: h, ClientName: options.ClientName})

	for i := range all {
		switch p := &all[i]; {
		case isPorcupineOnly:
			*p = linearize.Property{Name: p.Name, Checked: p.Checked, Reason: "porcupine checks only linearizability"}
			p.Checked += map[linearize.PropertyName]int{
				guarantee.AppliedLog: len(options.Applied), guarantee.WatchIsComplete: len(f.file.Watches),
			}[p.Name]
		case p.Name == guarantee.SerializableReads:
			*p = checker.SerializableReads()
		case p.Name == guarantee.WatchIsComplete:
			*p = checker.Watches(f.file.Watches)
		case p.Result == linearize.Violated:
		case p.Name == guarantee.ExplicitRevisions && !slices.ContainsFunc(h, isRefusedPastRead):
			p.Checked = 0 // the other checks cover the reads that were answered
		default:
			p.Result, p.Reason = linearize.NotChecked, "the history has no applied log"
		}
	}
	return all
}

func isRefusedPastRead(op linearize.Operation) bool {
	get, _ := op.Request.(kv.RangeRequest)
	return get.Revision > 0 && op.Outcome == linearize.Refused
}

// notStoreRequestError returns the error for a Jepsen-style operation in a history of etcd requests.
func notStoreRequestError(e *history.Entry) error {
	// The first two names are the etcd models, which don't fit this operation.
	return &history.Error{Line: e.Line, Text: fmt.Sprintf("%q is not a request to a store: use --model with one of %s",
		e.F, strings.Join(modelNames()[2:], ", "))}
}

// appliedLog returns the history file's optional list of applied Raft entries, which refer to operations in h.
func appliedLog(applied []history.AppliedEntry, h linearize.History) (log []linearize.AppliedEntry, err error) {
	for _, a := range applied {
		// Op is negative for an entry that no operation caused, such as the expiry of a lease.
		if a.Op >= len(h) || (a.Request == nil && a.Op < 0) {
			problem := fmt.Sprintf("an applied record belongs to operation %d, which is not in the history, and has "+
				"no request: add one of them", a.Op)
			return nil, &history.Error{Line: a.Line, Text: problem}
		}
		if n := len(log); n > 0 && log[n-1].Index >= a.Index {
			problem := fmt.Sprintf("the index %d comes after %d: put the applied records in the order of the log",
				a.Index, log[n-1].Index)
			return nil, &history.Error{Line: a.Line, Text: problem}
		}

		if a.Request == nil {
			a.Request = h[a.Op].Request
		}
		log = append(log, linearize.AppliedEntry{
			Index: a.Index, Revision: a.Revision, Op: a.Op, Request: a.Request, Changed: a.Revision > 0,
		})
	}
	return log, nil
}
