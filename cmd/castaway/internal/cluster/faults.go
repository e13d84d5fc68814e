package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raftsim"
)

// faultID identifies a random fault of a seed. Round 0 starts with the cluster, and each start-faults begins the next
// round. Rounds are numbered separately, so that an ID does not depend on the length of an earlier round.
type faultID struct{ round, number int }

// String returns "5" for the fifth fault of round 0, and "2.5" for that of round 2.
func (id faultID) String() string {
	if id.round == 0 {
		return strconv.Itoa(id.number)
	}
	return fmt.Sprintf("%d.%d", id.round, id.number)
}

// faultIDs is the value of --faults. It is nil if all faults are enabled.
type faultIDs []faultID

const noFaults = "none"

func (ids faultIDs) enables(id faultID) bool { return ids == nil || slices.Contains(ids, id) }

func (ids faultIDs) String() string {
	if ids != nil && len(ids) == 0 {
		return noFaults
	}
	return join(ids, ",")
}

func (faultIDs) Type() string { return "numbers" }

// Set implements pflag.Value.
func (ids *faultIDs) Set(text string) error {
	*ids = append(faultIDs{}, *ids...)
	if text == noFaults || text == "0" {
		return nil
	}
	for field := range strings.SplitSeq(text, ",") {
		round, number, hasRound := strings.Cut(field, ".")
		if !hasRound {
			round, number = "0", field
		}
		r, roundErr := strconv.ParseUint(round, 10, 31)
		n, numberErr := strconv.ParseUint(number, 10, 31)
		if roundErr != nil || numberErr != nil || n == 0 {
			return errors.New("expected the numbers of faults, such as 2,5, or " + noFaults)
		}
		*ids = append(*ids, faultID{int(r), int(n)})
	}
	return nil
}

// faultKinds is the value of --skip.
type faultKinds []faults.Kind

func (k faultKinds) String() string { return join(k, ",") }

func (faultKinds) Type() string { return "kinds" }

// Set implements pflag.Value.
func (k *faultKinds) Set(text string) error {
	for name := range strings.SplitSeq(text, ",") {
		kind, err := faults.ParseKind(name)
		if err != nil {
			return err
		}
		*k = append(*k, kind)
	}
	return nil
}

func (k faultKinds) isAll() bool {
	return !slices.ContainsFunc(faults.Kinds(), func(kind faults.Kind) bool { return !slices.Contains(k, kind) })
}

func join[T any](list []T, separator string) string {
	texts := make([]string, len(list))
	for i, x := range list {
		texts[i] = fmt.Sprint(x)
	}
	return strings.Join(texts, separator)
}

// injectedFault is a random fault that has begun.
type injectedFault struct {
	faults.Fault
	id faultID
	// at is the time since the cluster's start.
	at time.Duration
}

func idsOf(list []injectedFault) faultIDs {
	ids := faultIDs{}
	for _, f := range list {
		ids = append(ids, f.id)
	}
	return ids
}

// injector starts and stops the random faults of a session. Calls of start and stop must not overlap.
type injector struct {
	cluster *simserver.Cluster
	// config has no Before, and the seed of round 0.
	config faults.Config
	only   faultIDs

	// cancel ends the current round, and done is closed when it has ended its faults. Both are nil before the first.
	cancel func()
	done   <-chan struct{}

	mu     sync.Mutex
	faults []injectedFault
	// running is set during a round, also while it waits for the first request.
	running atomic.Bool
}

// start ends the current round, if any, and begins the one with the given number.
func (i *injector) start(round int) {
	i.stop()
	config := i.config
	if round > 0 {
		config.Seed = mix.Bits(mix.Bits(config.Seed) + uint64(round))
	}
	config.Before = func(f faults.Fault) bool {
		return i.admit(injectedFault{f, faultID{round, f.Number}, now(i.cluster)})
	}
	ctx, cancel := context.WithCancel(context.Background())
	i.running.Store(true)
	i.cancel, i.done = cancel, inBackground(func() {
		defer i.running.Store(false)
		if config.Length > 0 && i.cluster.AwaitActivity(ctx) == nil {
			// Inject lets the outage of a long lease overrun, for which a program might time out.
			defer time.AfterFunc(config.Length, cancel).Stop()
		}
		faults.Inject(ctx, i.cluster, config)
	})
}

// stop ends the current round, if any, and its faults.
func (i *injector) stop() {
	if i.cancel != nil {
		i.cancel()
		<-i.done
	}
}

// now returns the time since the start of c.
func now(c *simserver.Cluster) (t time.Duration) {
	c.Observe(func(w *raftsim.World) { t = time.Duration(w.Now()) })
	return t
}

// admit records f and returns true, unless --faults omits it.
func (i *injector) admit(f injectedFault) bool {
	if !i.only.enables(f.id) {
		return false
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	i.faults = append(i.faults, f)
	return true
}

func (i *injector) injected() []injectedFault {
	i.mu.Lock()
	defer i.mu.Unlock()
	return slices.Clone(i.faults)
}
