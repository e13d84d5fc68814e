package workload_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// Two clients increment the same counter five times each.
func Example() {
	config := raftsim.DefaultConfig(3)
	for _, name := range []string{"ann", "bob"} {
		config.Clients = append(config.Clients, raftsim.Client{
			Name: name, Timeout: unit.Second, Workload: &workload.CASCounter{Key: "n", Increments: 5},
		})
	}
	w, err := raftsim.New(config)
	if err != nil {
		panic(err)
	}
	w.Run(3 * unit.Second)
	response, err := w.CommittedStore().Range(kv.RangeRequest{Key: "n"})
	if err != nil {
		panic(err)
	}
	fmt.Println(response.KVs[0].Value)
	// Output: 10
}
