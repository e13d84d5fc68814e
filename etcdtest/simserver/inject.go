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

// Attack is a fault that begins and ends. Both are actions in the language of scenarios; End is "" if it ends by itself.
type Attack struct {
	// Number of the attack among those of its seed, from 1.
	Number     int
	Begin, End string
}

// attacks draw faults that are likely to meet a program at a bad moment. Those who matter most are there twice.
var attacks = []func(d *dice) Attack{
	func(*dice) Attack { return Attack{Begin: "isolate leader", End: "heal"} },
	func(d *dice) Attack { return Attack{Begin: "isolate " + d.minority(), End: "heal"} },
	func(d *dice) Attack {
		return Attack{Begin: "partition " + strings.Join(d.all()[:min(2, d.members)], " > "), End: "heal"}
	},
	func(*dice) Attack { return Attack{Begin: "crash leader", End: "restart"} },
	func(d *dice) Attack { return Attack{Begin: "crash " + d.member(), End: "restart"} },
	func(d *dice) Attack { return Attack{Begin: "crash " + strings.Join(d.all(), " "), End: "restart"} },
	func(*dice) Attack { return Attack{Begin: "pause leader", End: "resume"} },
	func(d *dice) Attack {
		slow := d.member()
		return Attack{Begin: fmt.Sprintf("disk %s slow %d", slow, 20<<d.IntN(6)), End: "disk " + slow + " slow 1"}
	},
	func(d *dice) Attack { return Attack{Begin: "transfer " + d.member()} },
	func(d *dice) Attack {
		return Attack{Begin: "when entry-committed of " + d.write() + " crash leader", End: "restart"}
	},
	func(d *dice) Attack { return Attack{Begin: "when op-arrived of " + d.write() + " drop response"} },
	func(d *dice) Attack { return Attack{Begin: "when op-arrived of " + d.write() + " drop response"} },
	func(d *dice) Attack { return Attack{Begin: "when op-invoked of " + d.write() + " drop request"} },
	func(d *dice) Attack {
		return Attack{Begin: "when op-arrived of " + d.write() + " delay response by " + d.span(100<<d.IntN(6))}
	},
	func(d *dice) Attack { return Attack{Begin: "disconnect " + d.client()} },
	func(d *dice) Attack {
		return Attack{Begin: "pause client " + d.client() + " " + d.span(500<<d.IntN(6))}
	},
	func(d *dice) Attack {
		return Attack{Begin: "pause client " + d.client() + " " + d.span(500<<d.IntN(6))}
	},
}

// dice draw the details of an attack.
type dice struct {
	*rand.Rand
	members, clients int
}

func (d *dice) member() string { return fmt.Sprint("S", 1+d.IntN(d.members)) }

func (d *dice) client() string { return fmt.Sprint("c", 1+d.IntN(max(1, d.clients))) }

func (d *dice) write() string { return []string{"put", "txn"}[d.IntN(2)] }

func (d *dice) all() (list []string) {
	for _, i := range d.Perm(d.members) {
		list = append(list, fmt.Sprint("S", i+1))
	}
	return list
}

// span draws a time of that many milliseconds, and a part of one. Clients do many things every half second, and what happens
// to them at the very same moment could happen before or after.
func (d *dice) span(ms int) string { return unit.Time(d.time(ms)).String() }

func (d *dice) time(ms int) time.Duration {
	return time.Duration(ms)*time.Millisecond + time.Duration(d.IntN(int(time.Millisecond)))
}

// minority draws fewer than half of the members, and at least one.
func (d *dice) minority() string { return strings.Join(d.all()[:max(1, d.IntN((d.members+1)/2))], " ") }

// Injector attacks a cluster with random faults, one after the other.
type Injector struct {
	Cluster *Cluster
	// Seed decides which faults there are, and when.
	Seed uint64
	// Members and Clients are numbers of those that can be attacked. Clients are called c1, c2 and so on.
	Members int
	Clients func() int
	// Begins is called before each attack. If it returns false, there is a pause instead, and the others stay the same.
	Begins func(Attack) bool
}

// Run attacks for some time, or until the context ends, and then ends all faults.
func (i *Injector) Run(ctx context.Context, span time.Duration) {
	until := time.Now().Add(span)
	for number := 1; time.Now().Before(until) && ctx.Err() == nil; number++ {
		d := &dice{rand.New(rand.NewPCG(i.Seed, uint64(number))), i.Members, i.Clients()} //nolint:gosec // they are to be the same each time
		a := attacks[d.IntN(len(attacks))](d)
		a.Number = number
		pause, lasts := d.time(100+d.IntN(4000)), d.time(50+d.IntN(200<<d.IntN(6)))
		sleep(ctx, pause)
		if i.Begins(a) {
			i.act(ctx, a.Begin)
			sleep(ctx, lasts)
			i.act(ctx, a.End)
		} else {
			sleep(ctx, lasts)
		}
	}
	i.act(ctx, action.EndFaults{}.String())
}

// act carries out an action of an attack, unless the context has ended.
func (i *Injector) act(ctx context.Context, command string) {
	if command == "" || ctx.Err() != nil {
		return
	}
	a, err := scenario.ParseAction(command, i.Members)
	if err != nil {
		panic(fmt.Sprintf("sim: %s: %v", command, err)) // the table of attacks is wrong
	}
	_ = i.Cluster.Do(a) // the run has ended, or the client of the attack does not exist
}

// sleep waits, but not longer than the context lasts.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
