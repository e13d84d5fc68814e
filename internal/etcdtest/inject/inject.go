package inject

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/etcdtest/simserver"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

// fault is one of the faults of a seed.
type fault struct {
	// Number is the fault's position in the seed's sequence, from 1.
	Number int
	Kind   faults.Kind
	// Begin and End are commands for simserver.Cluster.Exec. Each can have several, separated by "; ". End is "" if
	// none is needed.
	Begin, End string
	// Length is the time from Begin to End.
	Length time.Duration
}

// String describes f on one line.
func (f fault) String() string {
	if f.End == "" {
		return f.Begin
	}
	return f.Begin + "; " + f.End + " after " + f.Length.Round(100*time.Millisecond).String()
}

// PhaseLength is how long the faults of one seed of a test last.
const PhaseLength = time.Minute

// injector injects the random faults of one round.
type injector struct {
	cluster *simserver.Cluster
	config  Config
	// admit is called before each fault. If it returns false, the fault is skipped.
	admit func(fault) bool
	began time.Time
	// leaseOutageFrom, unless it is 0, is the number from which the first fault that finds a lease is a LeaseOutage.
	// Such an outage can take most of a test, so it must come early, and in enough seeds.
	leaseOutageFrom int
}

// inject waits until a real client has sent a request, and then injects faults until config.Length has passed, ctx
// ends or the cluster stops. If it has injected any, it ends all faults before it returns.
func (i *injector) inject(ctx context.Context) {
	if i.cluster.AwaitActivity(ctx) != nil {
		return
	}

	i.began = time.Now()
	if i.config.EndOnTime && i.config.Length > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, i.config.Length)
		defer cancel()
	}
	// Half of the seeds get an early lease outage. Faults are numbered from 1, so none of them uses the random source
	// 0.
	if rng := i.newRNG(0); rng.IntN(2) == 0 {
		i.leaseOutageFrom = 1 + rng.IntN(3)
	}

	injected := false
	for number := 1; ; number++ {
		rng := i.newRNG(number)
		pause := logUniform(rng, 300*time.Millisecond, 8*time.Second)
		if number == 1 {
			pause = logUniform(rng, 100*time.Millisecond, 3*time.Second) // early, for short tests
		}
		if !sleep(ctx, min(pause, i.remaining())) || i.remaining() <= 0 {
			break
		}

		f, ok := i.choose(rng, number)
		if !ok {
			continue
		}
		// A fault that is not admitted still takes its time, so that later ones stay as they were.
		enabled := i.admit(f)
		injected = injected || enabled
		if !i.run(ctx, f, enabled) {
			break
		}
	}

	if injected {
		_ = i.cluster.Exec("end-faults") // fails only if the cluster has stopped
	}
}

func (i *injector) newRNG(number int) *rand.Rand {
	return rand.New(rand.NewPCG(i.config.Seed, uint64(number))) //nolint:gosec // must be reproducible
}

// remaining returns the time that is left for faults.
func (i *injector) remaining() time.Duration {
	if i.config.Length == 0 {
		// There is no limit.
		return 1 << 62
	}
	return i.config.Length - time.Since(i.began)
}

// choose generates the fault with the given number. It returns false if no kind that is allowed has a target.
func (i *injector) choose(rng *rand.Rand, number int) (fault, bool) {
	g := generator{Rand: rng, Activity: i.cluster.Activity(), maxTTL: min(maxRegularTTL, i.remaining()-leaseMargin)}
	i.cluster.Observe(func(w *raftsim.World) {
		for _, id := range w.MemberIDs() {
			if !w.Member(id).Removed {
				g.members = append(g.members, raft.Name(id))
			}
		}
	})

	isOutageDue := i.leaseOutageFrom != 0 && number >= i.leaseOutageFrom
	isFirstHalf := i.remaining() > i.config.Length/2
	if isOutageDue && isFirstHalf && !slices.Contains(i.config.Skip, faults.LeaseOutage) {
		// Once in a round, an outage may outlast a long lease, even beyond the time that remains.
		long := g
		long.maxTTL = maxTTL
		if len(long.leases()) > 0 {
			f := long.leaseOutage()
			if rng.IntN(3) == 0 { // outlasts a limited number of retries too
				f.Length = max(f.Length, min(i.remaining(), time.Minute))
			}
			f.Number, f.Kind = number, faults.LeaseOutage
			i.leaseOutageFrom = 0
			return f, true
		}
	}

	for _, k := range g.shuffledKinds() {
		if slices.Contains(i.config.Skip, k.kind) {
			continue
		}
		// Begin is "" if the kind has no target at the moment.
		if f := k.generate(&g); f.Begin != "" {
			f.Number, f.Kind = number, k.kind
			f.Length = min(f.Length, i.remaining())
			return f, true
		}
	}
	return fault{}, false
}

// run injects f and waits for its end. If enabled is false, it only waits. It returns false if ctx has ended.
func (i *injector) run(ctx context.Context, f fault, enabled bool) bool {
	if !enabled {
		return sleep(ctx, f.Length)
	}

	// The last command comes exactly on time, so that later faults don't depend on how long the others take.
	const leadTime = 200 * time.Millisecond
	end := time.Now().Add(f.Length)
	commands := strings.Split(f.End, "; ")
	last := len(commands) - 1
	return i.execAt(ctx, time.Now(), strings.Split(f.Begin, "; ")) &&
		i.execAt(ctx, end.Add(-leadTime), commands[:last]) && i.execAt(ctx, end, commands[last:])
}

// execAt executes commands at a time. It returns false if ctx ends first.
func (i *injector) execAt(ctx context.Context, at time.Time, commands []string) bool {
	if !sleep(ctx, time.Until(at)) {
		return false
	}
	for _, command := range commands {
		if command != "" {
			_ = i.cluster.Exec(command) // fails if the client has just left, or the cluster has stopped
		}
	}
	return true
}

// sleep waits for d, and returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
