package model_test

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/anishathalye/porcupine"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// etcdInput and etcdOutput are copied from porcupine's test for these logs.
type (
	etcdInput struct {
		op         uint8 // 0 read, 1 write, 2 compare-and-swap
		arg1, arg2 int64
	}
	etcdOutput struct{ ok, exists, unknown bool }
	readOutput struct {
		etcdOutput
		value int64
	}
)

// referenceModel is porcupine's own model of these logs.
var referenceModel = porcupine.Model{
	Init: func() any { return int64(-1000000) },
	Step: func(state, input, output any) (bool, any) {
		st := state.(int64)
		in := input.(etcdInput)
		out := output.(readOutput)
		switch in.op {
		case 0:
			return (!out.exists && st == -1000000) || (out.exists && st == out.value) || out.unknown, state
		case 1:
			return true, in.arg1
		}
		next := st
		if in.arg1 == st {
			next = in.arg2
		}
		return (in.arg1 == st && out.ok) || (in.arg1 != st && !out.ok) || out.unknown, next
	},
}

// referenceEvents converts a log to the input of referenceModel.
func referenceEvents(entries []history.Entry) []porcupine.Event {
	type stamped struct {
		at int64
		e  porcupine.Event
	}
	var all []stamped
	last := int64(1 << 40)
	for id, e := range entries {
		var in etcdInput
		out := readOutput{unknown: e.Outcome != linearize.Completed}
		number := func(v any) int64 { n, _ := v.(int64); return n }
		switch e.F {
		case "read":
			out.exists, out.value = e.Result != nil, number(e.Result)
		case "write":
			in = etcdInput{op: 1, arg1: number(e.Value)}
		case "cas":
			pair := e.Value.([]any)
			in = etcdInput{op: 2, arg1: number(pair[0]), arg2: number(pair[1])}
			out.ok = e.Result != false
		}

		ret := e.Return
		if e.Outcome == linearize.Unknown {
			last++
			ret = last
		}

		all = append(all,
			stamped{e.Call, porcupine.Event{ClientId: e.Client, Kind: porcupine.CallEvent, Value: in, Id: id}},
			stamped{ret, porcupine.Event{ClientId: e.Client, Kind: porcupine.ReturnEvent, Value: out, Id: id}})
	}

	slices.SortStableFunc(all, func(a, b stamped) int { return cmp.Compare(a.at, b.at) })
	events := make([]porcupine.Event, len(all))
	for i := range all {
		events[i] = all[i].e
	}
	return events
}

// BenchmarkRecordedLogs runs porcupine and our checker on each Jepsen log. Compare them with benchstat -col /impl.
func BenchmarkRecordedLogs(b *testing.B) {
	published := publishedVerdicts(b)
	for n := range 103 {
		if _, ok := published[n]; !ok {
			continue // it is empty
		}
		entries, p := readAndPrepare(b, filepath.Join(porcupineDir(b), "test_data/jepsen", fmt.Sprintf("etcd_%03d.log", n)), "cas-register")
		events := referenceEvents(entries)
		want := porcupine.CheckEvents(referenceModel, events)
		b.Run(fmt.Sprintf("log=%d/impl=porcupine", n), func(b *testing.B) {
			for b.Loop() {
				porcupine.CheckEvents(referenceModel, events)
			}
		})

		b.Run(fmt.Sprintf("log=%d/impl=castaway", n), func(b *testing.B) {
			for b.Loop() {
				if v := p.Check(linearize.Options{}); want != (v.Result == linearize.Linearizable) {
					b.Fatalf("got %v, but porcupine reports %v", v, want)
				}
			}
		})
	}
}
