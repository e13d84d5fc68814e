package hazard

import (
	"fmt"
	"path"
	"slices"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
)

// findLateWrites finds writes that took effect after their error and undid a newer write.
func (h *history) findLateWrites() {
	for _, x := range h.changes {
		if !x.isWritten() || x.by.err == nil || x.at < x.by.returned || !x.by.client.isProgram() {
			continue
		}

		if newer := x.undoneCall(); newer != nil {
			h.add(finding{lateWrite, x.site(), x.by.client, ordinary, func() (string, []citation) {
				const format = "%s's write to %s took effect after it had returned an error, undoing a newer write."
				return fmt.Sprintf(format, x.by.Client, h.key(x)),
					[]citation{h.citeCall(x.by), h.citeCall(newer), h.citeChange(x)}
			}})
		}
	}
}

// undoneCall returns a write that was sent after the error of x and whose effect x reversed, or nil.
func (x *change) undoneCall() *call {
	if old := x.prev; old.isWritten() && old.by.sent > x.by.returned {
		if x.differsFrom(old) {
			return old.by
		}
		return nil
	}

	// A deletion that overtakes the put of a new key changes nothing.
	for _, next := range x.by.followingCalls() {
		deletion, ok := next.Body.(kv.DeleteRangeRequest)
		if ok && x.isPut() && next.applied < x.at && deletion.Contains(x.key()) {
			return next
		}
	}
	return nil
}

// lastRead returns the read on which a write was probably based, or nil. That's the sender's last successful call about
// the key, unless that call wrote it.
func lastRead(x *change) *call {
	earlier := x.by.client.callsBefore(x.by.sent)
	for _, c := range slices.Backward(lists.Last(earlier, maxLookahead)) {
		switch {
		case !c.isSameSender(x.by) || !c.hasSucceeded() || c.returned > x.by.sent:
		case c.writes(x.key()) && !c.isRefused():
			return nil
		case c.reads(x.key()) && c.Recipe == "":
			return c
		}
	}
	return nil
}

// findOverwrites finds writes without a compare that replaced a change which the sender's read didn't include.
func (h *history) findOverwrites() {
	for _, x := range h.changes {
		other := x.prev
		if !x.isBlind() || !other.isWritten() || other.by.isSameSender(x.by) {
			continue
		}
		if seenAt, isSeen := x.by.client.events[other.version()]; isSeen && seenAt < x.by.sent {
			continue
		}
		read := lastRead(x)
		if read == nil || read.revision() >= other.revision() {
			continue
		}

		h.add(finding{overwrite, read.Source + "\n" + x.site(), x.by.client, ordinary, func() (string, []citation) {
			rival := other.by.Client
			if other.by.client == x.by.client {
				rival = "another goroutine"
			}
			format := "%s %s %s without a compare, although %s had changed it since %[1]s's read."
			if other.at < read.sent {
				format = "%s %s %s without a compare, after a read that didn't include %s's change."
			}
			return fmt.Sprintf(format, x.by.Client, x.verb(), h.key(x), rival),
				[]citation{h.citeCall(read), h.citeChange(other), h.citeChange(x)}
		}})
	}
}

// findRepeatedWrites finds retries of a write that had taken effect despite its error.
func (h *history) findRepeatedWrites() {
	for _, x := range h.changes {
		if !x.isWritten() || x.by.err == nil || !x.by.client.isProgram() {
			continue
		}
		retry, reread := x.retry()
		if retry == nil || retry.applied < x.at {
			continue
		}

		format, cited := x.judgeRetry(retry, reread)
		if format == "" {
			continue
		}
		h.add(finding{repeatedWrite, x.site(), x.by.client, ordinary, func() (string, []citation) {
			list := []citation{h.citeCall(x.by), h.citeChange(x), h.citeCall(retry)}
			if cited != nil {
				list = append(list, h.citeCall(cited))
			}
			return fmt.Sprintf(format, x.by.Client, h.key(x)), list
		}})
	}
}

// retry returns the sender's next successful write to the key if it came from the same line, and any read in between.
func (x *change) retry() (retry, reread *call) {
	for _, next := range x.by.followingCalls() {
		isSameLine := next.Source == x.by.Source
		// Each call of NewSTM has its own goroutine.
		isRelated := next.isSameSender(x.by) || (next.Recipe == steps.STM && x.by.Recipe == steps.STM)
		switch {
		case !isRelated || !next.hasSucceeded():
		case next.writes(x.key()) && isSameLine:
			return next, reread
		case next.writes(x.key()):
			return nil, nil
		case next.reads(x.key()):
			reread = next
		}
	}
	return nil, nil
}

// judgeRetry returns the format of a headline and possibly another call to cite. The format is "" for a harmless retry.
func (x *change) judgeRetry(retry, reread *call) (format string, cited *call) {
	const repeated = "%s wrote %s again, although its previous write had taken effect despite an error."
	isUnchanged := x.next == nil || x.next.at > retry.applied
	i := slices.IndexFunc(retry.changes, func(y *change) bool { return y.key() == x.key() })
	if i >= 0 {
		switch again := retry.changes[i]; {
		case retry.Recipe != "" && retry.Recipe != steps.STM:
		case reread != nil && reread.revision() >= x.revision() && again.differsFrom(x):
			return repeated, reread
		case !again.differsFrom(x) && again.prev.isWritten() && again.differsFrom(again.prev):
			return repeated, again.prev.by
		}
		return "", nil
	}

	state := x.KV
	if !x.isPut() {
		state = kv.KeyValue{Key: x.key()}
	}
	isFalse := func(c kv.Compare) bool { return c.Span().Contains(x.key()) && !c.Holds(state) }
	_, isDeletion := retry.Body.(kv.DeleteRangeRequest)
	switch {
	case !isUnchanged || retry.Recipe != "": // the recipes recognize their own keys
	case retry.isRefused() && slices.ContainsFunc(comparesOf(retry.Body), isFalse):
		return "%s's compare of %s failed on its own write, which had taken effect despite an error.", nil
	case isDeletion && len(retry.changes) == 0:
		return "%s's retry found no %s to delete, because its earlier attempt had taken effect despite an error.", nil
	}
	return "", nil
}

// findCopiesUnderNewKey finds retries that stored the value of an earlier attempt under another key, as a queue does
// when it names its entries after the time.
func (h *history) findCopiesUnderNewKey() {
	// A line that gives all its keys the same value, such as "up", is moving on to the next key rather than retrying.
	// So a value must identify what is stored: the line writes others as well, and this one succeeds only once.
	confirmed := map[string]map[string]int{}
	for _, x := range h.changes {
		if !x.createsPlainKey() || x.by.err != nil {
			continue
		}
		if confirmed[x.by.Source] == nil {
			confirmed[x.by.Source] = map[string]int{}
		}
		confirmed[x.by.Source][x.KV.Value]++
	}

	for _, x := range h.changes {
		if !x.createsPlainKey() || x.by.err == nil {
			continue
		}
		values := confirmed[x.by.Source]
		again := x.copyUnderNewKey()
		if again == nil || len(values) < 2 || values[x.KV.Value] > 1 {
			continue
		}

		h.add(finding{repeatedWrite, x.site(), x.by.client, ordinary, func() (string, []citation) {
			const format = "%s put the same value under a second key, although its put of %s had taken effect " +
				"despite an error."
			return fmt.Sprintf(format, x.by.Client, h.key(x)),
				[]citation{h.citeCall(x.by), h.citeChange(x), h.citeChange(again)}
		}})
	}
}

// createsPlainKey reports whether the program created a key with a value and no lease, which would clean up a copy.
func (x *change) createsPlainKey() bool {
	isPlain := x.isPut() && x.KV.Version == 1 && x.KV.Lease == 0 && x.KV.Value != ""
	return isPlain && x.isWritten() && x.by.client.isProgram() && x.by.Recipe == ""
}

// copyUnderNewKey returns the sender's next successful write if it came from the same line and created a neighboring
// key with the value of x. It returns nil if the sender deleted the original.
func (x *change) copyUnderNewKey() *change {
	if x.next.isWritten() && x.next.by.isSameSender(x.by) && !x.next.isPut() {
		return nil
	}

	later := x.by.followingCalls()
	i := slices.IndexFunc(later, func(c *call) bool {
		return c.isSameSender(x.by) && c.hasSucceeded() && len(c.changes) > 0
	})
	if i < 0 || later[i].Source != x.by.Source {
		return nil
	}
	for _, y := range later[i].changes {
		isNeighbor := y.key() != x.key() && path.Dir(y.key()) == path.Dir(x.key())
		if y.createsPlainKey() && y.KV.Value == x.KV.Value && isNeighbor {
			return y
		}
	}
	return nil
}
