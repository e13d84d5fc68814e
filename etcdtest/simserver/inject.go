package simserver

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Fault is a pair of actions in the scenario language that begin and end a fault. End is "" if none is needed.
type Fault struct {
	// Number is the fault's position, from 1, in the sequence of faults that a seed generates.
	Number     int
	Begin, End string
}

// faultGenerators generate the faults that are most likely to expose a bug in a client. One that is listed twice is
// chosen twice as often.
var faultGenerators = []func(r *faultRNG) Fault{
	func(*faultRNG) Fault { return Fault{Begin: "isolate leader", End: "heal"} },
	func(r *faultRNG) Fault { return Fault{Begin: "isolate " + r.minority(), End: "heal"} },
	func(r *faultRNG) Fault {
		return Fault{Begin: "partition " + strings.Join(r.shuffledMembers()[:min(2, r.members)], " > "), End: "heal"}
	},
	func(*faultRNG) Fault { return Fault{Begin: "crash leader", End: "restart"} },
	func(r *faultRNG) Fault { return Fault{Begin: "crash " + r.member(), End: "restart"} },
	func(r *faultRNG) Fault {
		return Fault{Begin: "crash " + strings.Join(r.shuffledMembers(), " "), End: "restart"}
	},
	func(*faultRNG) Fault { return Fault{Begin: "pause leader", End: "resume"} },
	func(r *faultRNG) Fault {
		slow := r.member()
		return Fault{Begin: fmt.Sprintf("disk %s slow %d", slow, 20<<r.IntN(6)), End: "disk " + slow + " slow 1"}
	},
	func(r *faultRNG) Fault { return Fault{Begin: "transfer " + r.member()} },
	func(r *faultRNG) Fault {
		return Fault{Begin: "when entry-committed of " + r.writeKind() + " crash leader", End: "restart"}
	},
	func(r *faultRNG) Fault { return Fault{Begin: "when op-arrived of " + r.writeKind() + " drop response"} },
	func(r *faultRNG) Fault { return Fault{Begin: "when op-arrived of " + r.writeKind() + " drop response"} },
	func(r *faultRNG) Fault { return Fault{Begin: "when op-invoked of " + r.writeKind() + " drop request"} },
	func(r *faultRNG) Fault {
		kind, delay := r.writeKind(), r.formatJittered(100<<r.IntN(6))
		return Fault{Begin: "when op-arrived of " + kind + " delay response by " + delay}
	},
	func(r *faultRNG) Fault { return Fault{Begin: "disconnect " + r.client()} },
	func(r *faultRNG) Fault {
		return Fault{Begin: "pause client " + r.client() + " " + r.formatJittered(500<<r.IntN(6))}
	},
	func(r *faultRNG) Fault {
		return Fault{Begin: "pause client " + r.client() + " " + r.formatJittered(500<<r.IntN(6))}
	},
}

// faultRNG is a random source with helpers that choose the members, clients and durations of a fault.
type faultRNG struct {
	*rand.Rand
	members, clients int
}

// member returns the name of a random member, such as "S2".
func (r *faultRNG) member() string { return fmt.Sprint("S", 1+r.IntN(r.members)) }

// client returns the name of a random client, such as "c1".
func (r *faultRNG) client() string { return fmt.Sprint("c", 1+r.IntN(max(1, r.clients))) }

// writeKind returns "put" or "txn" at random.
func (r *faultRNG) writeKind() string { return []string{"put", "txn"}[r.IntN(2)] }

// shuffledMembers returns the names of all members, such as "S2", in random order.
func (r *faultRNG) shuffledMembers() (list []string) {
	for _, i := range r.Perm(r.members) {
		list = append(list, fmt.Sprint("S", i+1))
	}
	return list
}

// formatJittered formats a duration of ms milliseconds plus a random fraction of one. Without the jitter, a fault
// could coincide with a client's periodic timer, and their order would not be deterministic.
func (r *faultRNG) formatJittered(ms int) string { return unit.Time(r.jittered(ms)).String() }

// jittered returns ms milliseconds plus a random fraction of a millisecond.
func (r *faultRNG) jittered(ms int) time.Duration {
	return time.Duration(ms)*time.Millisecond + time.Duration(r.IntN(int(time.Millisecond)))
}

// minority returns the space-separated names of a random minority of the members, but at least one.
func (r *faultRNG) minority() string {
	return strings.Join(r.shuffledMembers()[:max(1, r.IntN((r.members+1)/2))], " ")
}

// Injector injects random faults into a cluster, one at a time.
type Injector struct {
	Cluster *Cluster
	// Seed determines the faults and their times.
	Seed uint64
	// Members is the size of the cluster.
	Members int
	// Clients returns the current number of clients, which are named c1, c2 and so on.
	Clients func() int
	// BeforeFault is called before each fault. Returning false skips that fault without changing the others.
	BeforeFault func(Fault) bool
}

// Run injects faults for the given duration, and then ends all of them. If ctx is canceled, it returns at once and
// leaves the current fault in place.
func (i *Injector) Run(ctx context.Context, duration time.Duration) {
	until := time.Now().Add(duration)
	for number := 1; time.Now().Before(until) && ctx.Err() == nil; number++ {
		rng := rand.New(rand.NewPCG(i.Seed, uint64(number))) //nolint:gosec // must be reproducible
		r := &faultRNG{rng, i.Members, i.Clients()}
		fault := faultGenerators[r.IntN(len(faultGenerators))](r)
		fault.Number = number
		pause, lasts := r.jittered(100+r.IntN(4000)), r.jittered(50+r.IntN(200<<r.IntN(6)))
		sleep(ctx, pause)
		if i.BeforeFault(fault) {
			i.execute(ctx, fault.Begin)
			sleep(ctx, lasts)
			i.execute(ctx, fault.End)
		} else {
			sleep(ctx, lasts)
		}
	}
	i.execute(ctx, action.EndFaults{}.String())
}

// execute runs command, a scenario action such as "crash S2". It does nothing if command is empty or ctx is canceled.
func (i *Injector) execute(ctx context.Context, command string) {
	if command == "" || ctx.Err() != nil {
		return
	}
	a, err := scenario.ParseAction(command, i.Members)
	if err != nil {
		panic(fmt.Sprintf("simserver: %s: %v", command, err)) // a bug in faultGenerators
	}
	_ = i.Cluster.Do(a) // fails only if the run has ended or the client does not exist
}

// sleep waits for d, or until ctx is canceled.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
