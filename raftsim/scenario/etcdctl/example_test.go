package etcdctl_test

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/scenario/etcdctl"
)

func Example() {
	request, err := etcdctl.ParseRequest("get config/ --prefix --limit 3")
	if err != nil {
		panic(err)
	}
	get := request.(kv.RangeRequest)
	fmt.Println(get.Key, get.End, get.Limit)

	_, err = etcdctl.ParseRequest("lease grand 60")
	fmt.Println(err)
	// Output:
	// config/ config0 3
	// lease: unknown lease command "grand": did you mean "grant"?
}
