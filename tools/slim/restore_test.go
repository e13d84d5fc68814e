package main

import (
	"bytes"
	"os/exec"
	"slices"
	"testing"
)

// dumpMemory instantiates the module on its standard input without running it, and prints its memory.
const dumpMemory = `
const { readFileSync } = require("node:fs");
const functions = new Proxy({}, { get: () => () => {} });
const instance = new WebAssembly.Instance(new WebAssembly.Module(readFileSync(0)), { gojs: functions });
process.stdout.write(new Uint8Array(instance.exports.mem.buffer));`

// With a bucket missing, the runtime would still find every function, only slowly, so no other test would notice.
func TestTablesAreRestored(t *testing.T) {
	module := buildTestProgram(t)
	whole := dataOf(t, module)
	table, err := stripTraceData(whole)
	if err != nil {
		t.Fatal(err)
	}
	removed := slices.Clone(whole)
	if _, err := removed.removeBuckets(table.total); err != nil {
		t.Fatal(err)
	}

	slim, err := shrink(module)
	if err != nil {
		t.Fatal(err)
	}
	node := exec.Command("node", "-e", dumpMemory)
	node.Stdin = bytes.NewReader(slim)
	restored, err := node.Output()
	if err != nil {
		t.Fatal(err)
	}

	// ftab and the _func records end where the FUNCDATA begins.
	begin, end := table.address+table.functions, cap(whole)-cap(table.data)
	if !bytes.Equal(restored[begin:end], whole[begin:end]) {
		t.Error("the function table differs")
	}

	// The first difference is the index in the first bucket of the second function.
	first := 0
	for removed[first] == whole[first] {
		first++
	}
	for i := range table.total - 1 {
		at := first + i*bucketStride
		if got, want := restored[at:][:bucketSize], whole[at:][:bucketSize]; !bytes.Equal(got, want) {
			t.Fatalf("function %d has the bucket %x, want %x", i+1, got, want)
		}
	}
}
