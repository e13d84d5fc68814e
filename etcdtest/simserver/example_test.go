package simserver_test

import (
	"context"
	"fmt"
	"log"

	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

func Example() {
	world, err := raftsim.New(raftsim.DefaultConfig(3))
	if err != nil {
		log.Fatal(err)
	}
	world.Run(2 * unit.Second) // elect a leader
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
