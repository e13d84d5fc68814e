package faults_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/etcdtest/faults"
)

func ExampleParseKind() {
	kind, err := faults.ParseKind("lease-outage")
	fmt.Println(kind == faults.LeaseOutage, err)
	// Output: true <nil>
}
