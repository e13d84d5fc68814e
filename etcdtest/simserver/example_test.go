package simserver_test

import (
	"context"
	"fmt"
	"log"

	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
)

func Example() {
	world, err := raftsim.New(simserver.DefaultConfig(3))
	if err != nil {
		log.Fatal(err)
	}
	simserver.Elect(world)
	cluster := simserver.Start(world, nil)
	defer cluster.Close()

	response, err := cluster.Member(1).Do(context.Background(), kv.PutRequest{Key: "color", Value: "red"})
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println("revision", response.(kv.PutResponse).Revision)
	// Output: revision 2
}
