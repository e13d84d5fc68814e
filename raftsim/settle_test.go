package raftsim

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// sampleFaults has at least one example of each type of action that is not in nothingToEnd. Each must be possible in
// newBusyWorld.
var sampleFaults = []action.Action{
	action.Bridge{Member: 2},
	action.ClockJump{Member: 2, By: -60 * unit.Second},
	action.ClockRate{Member: 2, Rate: -500_000},
	action.Crash{Member: 2},
	action.Disconnect{Client: "A"},
	action.Each{Action: action.Pause{Member: 2}, Members: []action.Target{2, 3}},
	action.FailSync{Member: 2},
	action.FillDisk{Member: 2},
	action.Flap{A: []action.Target{2}, Period: unit.Second},
	action.FlipBit{Member: 2},
	action.Kill{Member: 2},
	action.LoseSync{Member: 2},
	action.MultiPartition{Parts: [][]action.Target{{1, 2}, {3, 4}, {5}}},
	action.Partition{A: []action.Target{2}},
	action.Pause{Member: 2},
	action.PauseClient{Client: "A", For: 60 * unit.Second},
	action.RequestFault{Fault: action.Drop, Response: true},
	action.RevertDisk{Member: 2},
	action.Ring{},
	action.SetLink{Link: &action.Link{Latency: DefaultConfig(1).Network.Latency, Drop: 500_000, Bandwidth: 1000}},
	action.SetWallClock{Member: 2, By: unit.Second},
	action.SlowDisk{Member: 2, Factor: 2},
	action.UnreadableSector{Member: 2},
	action.When{Event: "alarm-raised", Times: 1, Action: action.Crash{Member: 2}},
	action.Wipe{Member: 2},
}

// nothingToEnd lists the types of actions that Settle is not meant to undo.
var nothingToEnd = []action.Action{
	// Repairs.
	action.EndFaults{},
	action.Heal{},
	action.RepairDisk{},
	action.Restart{},
	action.Resume{},
	action.ResumeClient{},
	action.Settle{},

	// The work of clients and operators.
	action.CopyDisk{},
	action.ForceNewCluster{},
	action.Invoke{},
	action.Reconfigure{},
	action.RequestProgress{},
	action.RestoreSnapshot{},
	action.SaveSnapshot{},
	action.StartWatch{},
	action.StopWatch{},
	action.Timeout{},
	action.Transfer{},

	action.CorruptValue{}, // the store stays corrupted
	action.MessageFault{}, // it affects only a message that is already in flight
}

// historyFields lists, by type, the fields that may still differ after a fault has ended, because they record what has
// happened. All other fields that are reachable from a World are compared, so a new one is covered by default.
var historyFields = map[string]string{
	"World":   "config rng queue events hash record safety responses triggers running statements skips",
	"host":    "replica offlineCore timer wakeAt logSyncs syncEnd diskFault",
	"client":  "op lastOp timer",
	"Network": "lastID",
	"Storage": "hadFault segment lastReplay",
	"file":    "name present durable cache medium synced expected",
	"Clock":   "reading latest",
}

// changesOnlyHistory reports whether a fault changes nothing but historyFields. Only checkClocksAndTriggers and
// checkAllMembersRecover can tell whether such a fault has ended.
func changesOnlyHistory(fault action.Action) bool {
	switch fault.(type) {
	case action.Crash, action.Disconnect, action.FlipBit, action.Kill, action.SetWallClock, action.When, action.Wipe:
		return true
	default:
		return false
	}
}

func TestEveryActionIsClassifiedForSettle(t *testing.T) {
	for _, a := range action.Types() {
		hasSameType := func(b action.Action) bool { return reflect.TypeOf(a) == reflect.TypeOf(b) }
		if slices.ContainsFunc(sampleFaults, hasSameType) == slices.ContainsFunc(nothingToEnd, hasSameType) {
			t.Errorf("%T must be in either sampleFaults or nothingToEnd", a)
		}
	}
}

// After Settle, each field that a fault has changed is as in a run without the fault, and all members recover. Recovery
// alone would prove little, because a cluster tolerates most faults. No time passes before Settle, so that no fault can
// end by itself.
func TestSettleEndsEveryFault(t *testing.T) {
	settle := action.Settle{Within: 10 * unit.Second}
	faultFree := newBusyWorld(t)
	before := flattenWorld(faultFree)
	mustExec(t, faultFree, settle)
	want := flattenWorld(faultFree)

	for _, fault := range sampleFaults {
		t.Run(reflect.TypeOf(fault).Name(), func(t *testing.T) {
			w := newBusyWorld(t)
			mustExec(t, w, fault)
			changed := before.differences(flattenWorld(w))
			if len(changed) == 0 && !changesOnlyHistory(fault) {
				t.Error("it changes no compared field: check its end in another way, and add it to changesOnlyHistory")
			}
			mustExec(t, w, settle)

			got := flattenWorld(w)
			for _, path := range changed {
				if got[path] != want[path] {
					t.Errorf("%s is %q instead of %q: reset it in World.endFaults or, if it only records the past, "+
						"add it to historyFields", path, got[path], want[path])
				}
			}
			checkClocksAndTriggers(t, w)
			checkAllMembersRecover(t, w, settle.Within)
		})
	}
}

// newBusyWorld returns five members with a leader, a copy of the disk of S2, and a request of client A in flight.
func newBusyWorld(t *testing.T) *World {
	t.Helper()
	config := DefaultConfig(5)
	config.Clients = []Client{{Name: "A", Manual: true, Timeout: unit.Second}}
	w, err := New(config)
	if err != nil {
		t.Fatal(err)
	}

	w.Run(unit.Second)
	mustExec(t, w, action.CopyDisk{Member: 2})
	mustExec(t, w, action.Invoke{Client: "A", Member: action.Leader, Request: kv.PutRequest{Key: "k"}})
	return w
}

// mustExec executes a without taking a step, so that nothing else changes the world.
func mustExec(t *testing.T, w *World, a action.Action) {
	t.Helper()
	if err := w.validateNewAction(a); err != nil {
		t.Fatal(err)
	}
	if cause := w.exec(a); cause != trace.NoCause {
		t.Fatalf("%v is skipped: %v", a, cause)
	}
}

// checkClocksAndTriggers checks those historyFields that can also hold a fault.
func checkClocksAndTriggers(t *testing.T, w *World) {
	t.Helper()
	for i := range w.hosts {
		h := &w.hosts[i]
		if elapsed := h.clock.Peek(w.now+unit.Second) - h.clock.Peek(w.now); unit.Time(elapsed) != unit.Second {
			t.Errorf("the clock of S%d advances by %v per second", h.id, elapsed)
		}
		if want := h.clock.TimeOfReading(h.wakeAt, w.now); h.isResponsive() && h.timer.deadline != want {
			t.Errorf("the timer of S%d fires at %v instead of %v", h.id, h.timer.deadline, want)
		}
	}

	for _, x := range w.triggers {
		if !x.disarmed || !x.canceled {
			t.Errorf("%v can still run", x.When)
		}
	}
}

func checkAllMembersRecover(t *testing.T, w *World, within unit.Time) {
	t.Helper()
	for _, id := range w.committedMembers() {
		switch h := w.host(id); {
		case h.fatalErr != nil && !w.operator.hasPendingRemoval(id):
			t.Errorf("S%d can never start again, but is not being replaced", id)
		case h.fatalErr == nil && !h.mustRun:
			t.Errorf("Liveness does not require S%d to run", id)
		}
	}

	w.RunWhile(func(w *World) bool { return !w.HasFinishedSettling() }, within)
	e, _ := w.Inspector().SettleResult()
	if e == nil {
		t.Fatalf("the cluster has not settled: %v", w.Violation())
	}
	if e.Kind != trace.Settled || e.Err != nil {
		sentence, _ := e.Sentence()
		t.Error(sentence)
	}
}

// flatState maps paths such as "w.hosts[1].paused" to their values. It omits fields that are zero.
type flatState map[string]string

// flattenWorld returns the state of w without its historyFields.
func flattenWorld(w *World) flatState {
	s := flatState{}
	s.add("w", reflect.ValueOf(w))
	return s
}

func (s flatState) add(path string, v reflect.Value) {
	if v.IsZero() {
		return
	}

	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		s[path] = "set"
		s.add(path, v.Elem())
	case reflect.Struct:
		skipped := strings.Fields(historyFields[v.Type().Name()])
		for field, value := range v.Fields() {
			if !slices.Contains(skipped, field.Name) {
				s.add(path+"."+field.Name, value)
			}
		}
	case reflect.Slice, reflect.Array, reflect.Map:
		for key, element := range v.Seq2() {
			elementPath := fmt.Sprintf("%s[%v]", path, key)
			if element.IsZero() {
				s[elementPath] = "zero" // such as sector 0 in a list of unreadable ones
			}
			s.add(elementPath, element)
		}
	default:
		s[path] = fmt.Sprint(v)
	}
}

// differences returns the sorted paths whose values differ between s and other.
func (s flatState) differences(other flatState) []string {
	all := maps.Clone(s)
	maps.Copy(all, other)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(path string) bool { return s[path] == other[path] })
}
