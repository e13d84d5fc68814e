// Command opener is the program that the tests of package hosts run on each host. It opens a data directory, puts keys,
// and prints how many there are.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"runtime/debug"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
)

func main() {
	var config server.Config
	flag.StringVar(&config.Dir, "dir", "", "the data directory")
	flag.BoolVar(&config.AllowUnlocked, "allow-unlocked", false, "open it even without a lock")
	prefix := flag.String("prefix", "", "the prefix of the five keys to put, which fill more than one log file")
	snapshot := flag.Bool("snapshot", false, "replace the log by a snapshot twice in between")
	hold := flag.Bool("hold", false, "keep the directory open until the process is killed")
	flag.Parse()

	debug.SetGCPercent(-1) // finalizers would close the files that the node has left open
	ctx := context.Background()
	node, err := server.Open(config)
	check(err)
	for i := range 5 {
		_, err := node.Do(ctx, kv.PutRequest{Key: fmt.Sprint(*prefix, i), Value: strings.Repeat("v", 300_000)})
		check(err)
		if *snapshot && i%2 == 1 {
			check(node.Defragment(ctx))
		}
	}

	all, err := node.Do(ctx, kv.RangeRequest{Span: kv.Prefix(""), CountOnly: true})
	check(err)
	fmt.Println(all.(kv.RangeResponse).Count, "keys")

	for *hold {
		time.Sleep(time.Hour)
	}
	check(node.Close())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
