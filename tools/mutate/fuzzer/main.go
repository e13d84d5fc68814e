// Fuzzer runs the campaign of castaway fuzz --jobs 1 until it finds a violation or is interrupted. Package mutate
// builds it with mutants.
package main

import (
	"context"
	"errors"
	"flag"
	"log"
	"os"
	"os/signal"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/campaign"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

func main() {
	seed := flag.Uint64("seed", 1, "`number` that selects the runs")
	foreign := flag.Bool("foreign", false, "check only what is checked of another Raft implementation")
	flag.Parse()
	log.SetFlags(0)

	ctx, _ := signal.NotifyContext(context.Background(), os.Interrupt)
	c := campaign.Campaign{
		Profile:         generate.Everything,
		Seed:            *seed,
		Shard:           campaign.Shard{N: 1},
		CrossCheckEvery: campaign.DefaultCrossCheckEvery,
		Stop:            func() bool { return ctx.Err() != nil },
	}
	if *foreign {
		c.Core = &generate.Core{Restore: restoreWithoutAssertions}
	}

	for !c.Stop() {
		found, err := c.Step()
		if found != nil {
			log.Fatal("mutant: ", found.Outcome.Property, " was violated in run ", found.Run)
		}
		if err != nil && !errors.Is(err, fuzz.ErrStopped) {
			log.Fatal("mutant: ", err)
		}
	}
}

// restoreWithoutAssertions passes our core off as another one. The simulator then uses neither the monitor, the audit
// nor clones.
func restoreWithoutAssertions(
	config raft.Config, base raft.Base, tail []raft.Record, incarnation raft.Incarnation,
) (replica.Core, error) {
	config.CheckInvariants = false
	return raft.Restore(config, base, tail, incarnation)
}
