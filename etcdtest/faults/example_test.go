package faults_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/etcdtest/faults"
)

// This set matches the options etcdtest.With(faults.Restore) and etcdtest.Without(faults.Compaction). The other kinds
// keep their defaults.
func ExampleSet() {
	set := faults.Set{With: []faults.Kind{faults.Restore}, Without: []faults.Kind{faults.Compaction}}
	for _, kind := range []faults.Kind{faults.Restore, faults.Compaction, faults.Crash, faults.Wipe} {
		fmt.Println(kind, set.Has(kind))
	}
	// Output:
	// restore true
	// compaction false
	// crash true
	// wipe false
}
