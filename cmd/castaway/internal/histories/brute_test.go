package histories

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

// coarseOp is a read or write of one of two keys, timed by a clock that ticks only a few times in a history.
type coarseOp struct {
	client, key, call, ret int
	isWrite, isUnknown     bool
	// value is 0 for a missing key. revision counts the writes up to this operation, plus one.
	value, revision int
}

// coarseStore is the state of both keys.
type coarseStore struct {
	values [2]int
	writes int
}

// apply runs op, and returns it with the right response.
func (s *coarseStore) apply(op coarseOp) coarseOp {
	if op.isWrite {
		s.values[op.key] = op.value
		s.writes++
	}
	op.value, op.revision = s.values[op.key], s.writes+1
	return op
}

// newCoarseHistory returns the operations of each client in turn. They take effect at about the right time.
func newCoarseHistory(r *rand.Rand) (ops []coarseOp) {
	tick := func() int { return r.IntN(5) / 3 }
	for client := range 2 + r.IntN(2) {
		now := r.IntN(2)
		for range 1 + r.IntN(3) {
			op := coarseOp{client: client, key: r.IntN(2), isWrite: r.IntN(2) == 0, isUnknown: r.IntN(10) == 0}
			op.value, op.call = len(ops)+1, now+tick()
			op.ret = op.call + tick()
			now = op.ret
			ops = append(ops, op)
		}
	}

	effects := make([]int, len(ops))
	for i, op := range ops {
		effects[i] = 10*op.call + r.IntN(25)
	}
	order := r.Perm(len(ops))
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(effects[a], effects[b]) })
	var store coarseStore
	for _, i := range order {
		if !ops[i].isUnknown || r.IntN(2) == 0 {
			ops[i] = store.apply(ops[i])
		}
	}
	return ops
}

// hasOrder tries every order of the operations that aren't in the bit set done. precedes says whether operation a, if
// it has a response, must take effect before b.
func hasOrder(ops []coarseOp, done int, s coarseStore, hasRevisions bool, precedes func(a, b int) bool) bool {
	isComplete := true
	for b, op := range ops {
		if done&(1<<b) != 0 {
			continue
		}
		isComplete = isComplete && op.isUnknown

		next := s
		right := next.apply(op)
		canBeNext := op.isUnknown || (right.value == op.value && (right.revision == op.revision || !hasRevisions))
		for a := range ops {
			canBeNext = canBeNext && (done&(1<<a) != 0 || ops[a].isUnknown || !precedes(a, b))
		}
		if canBeNext && hasOrder(ops, done|1<<b, next, hasRevisions, precedes) {
			return true
		}
	}
	return isComplete
}

// coarseEvent is the call or the return of the operation with the given index.
type coarseEvent struct {
	coarseOp
	index, time int
	isCall      bool
}

// pick returns the text for a call, for a response, or for a timeout.
func (e coarseEvent) pick(call, response, timeout string) string {
	switch {
	case e.isCall:
		return call
	case e.isUnknown:
		return timeout
	}
	return response
}

func (e coarseEvent) kind() string { return e.pick("invoke", "ok", "info") }

func (e coarseEvent) f() string { return map[bool]string{false: "read", true: "write"}[e.isWrite] }

// jepsenValue returns what is written, or what has been read.
func (e coarseEvent) jepsenValue(null string) string {
	if e.value == 0 || (!e.isWrite && e.kind() != "ok") {
		return null
	}
	return fmt.Sprint(e.value)
}

// date returns the time of e in its client's time zone.
func (e coarseEvent) date() string {
	t := time.Date(2031, 2, 3, 23, 59, 59, 998e6, time.UTC).Add(time.Duration(e.time) * time.Millisecond)
	return t.In(time.FixedZone("", -3600*e.client)).Format(time.RFC3339Nano)
}

func (e coarseEvent) request() string {
	if e.isWrite {
		return fmt.Sprintf(`"request":"put k%d %d"`, e.key, e.value)
	}
	return fmt.Sprintf(`"request":"get k%d"`, e.key)
}

func (e coarseEvent) response() string {
	if e.isWrite || e.value == 0 {
		return fmt.Sprintf(`,"response":{"revision":%d}`, e.revision)
	}
	return fmt.Sprintf(`,"response":{"revision":%d,"count":1,"kvs":[{"key":"k%d","value":"%d"}]}`, e.revision, e.key, e.value)
}

func formatEtcdEvent(e coarseEvent) string {
	return fmt.Sprintf(`{"type":%q,"client":%d,"time":%d,%s%s}`, e.kind(), e.client, e.time, e.request(), e.pick("", e.response(), ""))
}

func formatReportOperation(e coarseEvent) string {
	input := fmt.Sprintf(`"Range":{"Start":"k%d"}`, e.key)
	output := fmt.Sprintf(`"Range":{"Count":1,"KVs":[{"Key":"k%d","Value":{"Value":"%d"}}]}`, e.key, e.value)
	if e.isWrite {
		input = fmt.Sprintf(`"Txn":{"OperationsOnSuccess":[{"Type":"put-operation","Put":{"Key":"k%d","Value":{"Value":"%d"}}}]}`, e.key, e.value)
		output = `"Txn":{"Results":[{}]}`
	} else if e.value == 0 {
		output = `"Range":{}`
	}
	output = e.pick("", fmt.Sprintf(`%s,"Revision":%d`, output, e.revision), `"Error":"timeout"`)
	return fmt.Sprintf(`{"ClientId":%d,"Input":{%s},"Call":%d,"Output":{%s},"Return":%d}`, e.client, input, e.call, output, e.ret)
}

// coarseFormats has every input format, and every way to write a time.
var coarseFormats = []struct {
	name, flags string
	// isWhole is set if the line of an operation's return is its only one.
	isWhole, hasRevisions bool
	format                func(e coarseEvent) string
}{
	{name: "operations", isWhole: true, format: func(e coarseEvent) string {
		return fmt.Sprintf(`{"type":"operation","client":%d,"call":%d.5,"return":"%d.50","outcome":%q,"f":%q,"key":%d,%q:%s}`,
			e.client, e.call, e.ret, e.pick("", "answered", "unknown"), e.f(), e.key,
			map[bool]string{false: "result", true: "value"}[e.isWrite], e.jepsenValue("null"))
	}},
	{name: "events", format: func(e coarseEvent) string {
		return fmt.Sprintf(`{"type":%q,"client":%d,"f":%q,"key":%d,"value":%s,%q:%d}`,
			e.kind(), e.client, e.f(), e.key, e.jepsenValue("null"), e.pick("call", "return", "return"), int64(e.time)+1<<62)
	}},
	{name: "jepsen-json", format: func(e coarseEvent) string {
		return fmt.Sprintf(`{"type":%q,"process":%d,"f":%q,"key":%d,"value":%s,"time":%q}`,
			e.kind(), e.client, e.f(), e.key, e.jepsenValue("null"), e.date())
	}},
	{name: "edn", format: func(e coarseEvent) string {
		return fmt.Sprintf(`{:type :%s, :process %d, :f :%s, :key %d, :value %s, :time %d}`,
			e.kind(), e.client, e.f(), e.key, e.jepsenValue("nil"), e.time-1)
	}},
	{name: "pasted-edn", format: func(e coarseEvent) string {
		return fmt.Sprintf("> %s \x1b[32mINFO\x1b[0m jepsen.print: {:type :%s, :process %d, :f :%s, :key %d, :value %s}\r",
			e.date(), e.kind(), e.client, e.f(), e.key, e.jepsenValue("nil"))
	}},
	{name: "log", flags: "--independent", format: func(e coarseEvent) string {
		return fmt.Sprintf("2031-02-03 04:05:06,%03d{GMT}\tINFO\t[worker] jepsen.util: %d\t:%s\t:%s\t[%d %s]",
			e.time, e.client, e.kind(), e.f(), e.key, e.jepsenValue("nil"))
	}},
	{name: "etcd", hasRevisions: true, format: formatEtcdEvent},
	{name: "etcd-no-revisions", flags: "--model " + valuesModel, format: formatEtcdEvent},
	{name: "etcd-report", isWhole: true, hasRevisions: true, format: formatReportOperation},
}

// joinLogs returns the events of one client after another, in a random order of the clients.
func joinLogs(r *rand.Rand, ops []coarseOp) (events []coarseEvent) {
	for _, client := range r.Perm(3) {
		for i, op := range ops {
			if op.client == client {
				events = append(events, coarseEvent{op, i, op.call, true}, coarseEvent{op, i, op.ret, false})
			}
		}
	}
	return events
}

// bruteStatus returns the exit status that the guide promises for events with the given value of --order.
func bruteStatus(ops []coarseOp, events []coarseEvent, order string, hasRevisions bool) int {
	calls, returns := make([]int, len(ops)), make([]int, len(ops))
	for line, e := range events {
		returns[e.index] = line
		if e.isCall {
			calls[e.index] = line
		}
	}

	answeredTimes := map[int]bool{}
	for a, x := range ops {
		if !x.isUnknown {
			answeredTimes[x.call], answeredTimes[x.ret] = true, true
		}
		for b, y := range ops {
			isContradicted := (returns[a] < calls[b] && x.ret > y.call) || (returns[a] > calls[b] && x.ret < y.call)
			if order == "" && !x.isUnknown && isContradicted {
				return cli.StatusBadInput
			}
		}
	}

	precedes := func(a, b int) bool {
		if order == linesOrder {
			return returns[a] < calls[b]
		}
		return ops[a].ret < ops[b].call || (ops[a].client == ops[b].client && a < b)
	}
	switch {
	case !hasOrder(ops, 0, coarseStore{}, hasRevisions, precedes):
		return cli.StatusFailed
	case len(answeredTimes) == 0, len(answeredTimes) == 1 && order != linesOrder:
		return cli.StatusUndecided
	}
	return cli.StatusOK
}

// With a coarse clock, castaway check agrees with a search that tries every order, however the clients' logs are joined.
func TestAgainstBruteForce(t *testing.T) {
	for _, f := range coarseFormats {
		t.Run(f.name, func(t *testing.T) {
			statuses := map[int]int{}
			for seed := range depth.Seeds(60, 3000) {
				r := rand.New(rand.NewPCG(seed, 0))
				ops := newCoarseHistory(r)
				joined, merged := joinLogs(r, ops), joinLogs(r, ops)
				slices.SortStableFunc(merged, func(a, b coarseEvent) int { return cmp.Compare(a.time, b.time) })

				check := func(events []coarseEvent, order string, flags ...string) {
					var text strings.Builder
					for _, e := range events {
						if !e.isCall || !f.isWhole {
							text.WriteString(f.format(e) + "\n")
						}
					}

					flags = append(flags, strings.Fields("--order="+order+" "+f.flags)...)
					if f.isWhole {
						order = timesOrder
					}
					want := bruteStatus(ops, events, order, f.hasRevisions)
					statuses[want]++
					if got, _, output := runJSON(t, text.String(), flags...); got != want {
						t.Errorf("seed %d, %v: status %d, want %d\n%s%s", seed, flags, got, want, &text, output)
					}
				}
				check(joined, timesOrder)
				check(joined, timesOrder, "--checker", porcupineChecker)
				check(joined, "")
				check(merged, "")
				check(merged, linesOrder)
			}

			t.Log("checks by exit status:", statuses)
			if statuses[cli.StatusOK] < 30 || statuses[cli.StatusFailed] < 30 {
				t.Error("one verdict is too rare")
			}
		})
	}
}
