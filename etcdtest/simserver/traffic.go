package simserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/grpc"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/server/api"
)

// Traffic counts the work of the real clients, so that faults can follow it.
type Traffic struct {
	// Calls counts the requests and the new watchers.
	Calls int
	// Work counts those of them that are neither keep-alives nor polling, and the responses with watch events. Polling
	// is a read that its client has sent within pollInterval before.
	Work int
	// Attempts counts the calls that clients in this process have begun, even without a connection.
	Attempts int
	// Open is the number of watches and leases that exist now.
	Open int
}

const pollInterval = 10 * unit.Second

// Traffic returns the counts for the run so far.
func (c *Cluster) Traffic() (t Traffic) {
	c.Locked(func() { t = c.activity.currentTraffic() })
	return t
}

// NoteAttempt adds to Traffic.Attempts.
func (c *Cluster) NoteAttempt() { c.Locked(func() { c.activity.traffic.Attempts++ }) }

// AwaitTraffic is like Await, for a condition on the traffic. It reports whether the condition holds.
func (c *Cluster) AwaitTraffic(ctx context.Context, condition func(Traffic) bool) bool {
	return c.Await(ctx, func(*raftsim.World) bool { return condition(c.activity.currentTraffic()) }) == nil
}

func (a *activity) currentTraffic() Traffic {
	a.traffic.Open = len(a.watches) + len(a.leases)
	return a.traffic
}

// In a storm, a client sends the same request at least minStormRate times in each of minStormSeconds consecutive
// seconds. A loop that pauses for 50 ms stays below that, and one without a pause is several times faster.
const minStormRate, minStormSeconds = 20, 3

// repetition follows the calls of one client that are equal.
type repetition struct {
	last unit.Time
	// count is the number of calls in the second of the last one. Before it, busySeconds have had minStormRate.
	count, busySeconds int
}

// noteRepetition looks for storms, and reports whether the client has just made the same call. content encodes it.
func (a *activity) noteRepetition(now unit.Time, client, content string, request any) (isRepeated bool) {
	if now > a.sweptAt+pollInterval {
		maps.DeleteFunc(a.repetitions, func(_ mix.Hash, r repetition) bool { return now > r.last+pollInterval })
		a.sweptAt = now
	}

	var key mix.Hash
	key.String(client)
	key.String(content)
	r, isKnown := a.repetitions[key]
	isRepeated = isKnown && now <= r.last+pollInterval

	switch seconds := now/unit.Second - r.last/unit.Second; {
	case seconds == 0:
	case seconds == 1 && r.count >= minStormRate:
		r.busySeconds++
		if r.busySeconds == minStormSeconds {
			a.noteStorm(client, fmt.Sprint(request), &r)
		}
		r.count = 0
	default:
		r = repetition{}
	}

	r.last = now
	r.count++
	a.repetitions[key] = r
	return isRepeated
}

// noteRefusal counts a call that has failed without entering the simulation towards a storm.
func (c *Cluster) noteRefusal(ctx context.Context, client string, call api.Call, err error) {
	method, _ := grpc.Method(ctx) // "" for JSON
	method = method[strings.LastIndex(method, "/")+1:]

	// Without a leader, clientv3 itself repeats reads and the requests for leases, as fast as a storm. So only streams,
	// writes and JSON count then, at the price of missing a loop of reads in another gRPC client.
	isProgramsRetry := call.Stream || slices.Contains([]string{"", "Put", "DeleteRange", "Txn"}, method)
	if isProgramsRetry || !errors.Is(err, kv.ErrNoLeader) {
		text := fmt.Sprintf("%s (%v)", cmp.Or(method, "request"), err)
		c.Locked(func() { c.activity.noteRepetition(c.now(), client, text, text) })
	}
}

// noteStorm describes a storm, unless there has been one of the same command.
func (a *activity) noteStorm(client, request string, r *repetition) {
	command, _, _ := strings.Cut(request, " ")
	a.storms[command] = cmp.Or(a.storms[command],
		fmt.Sprintf("%s sent `%s` %d times per second", client, steps.Clip(request), r.count))
}

// Storms describes the first storm of each command, such as "get" or "watch".
func (c *Cluster) Storms() (storms map[string]string) {
	c.Locked(func() { storms = maps.Clone(c.activity.storms) })
	return storms
}
