package workload

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Register is a workload that puts and gets random keys. Every written value is unique, even across clients.
type Register struct {
	// Keys is the number of distinct keys; 0 means 1. They are named Prefix+"0", Prefix+"1" and so on.
	Keys   int
	Prefix string
	// Writes is the proportion of puts among all requests.
	Writes unit.PerMillion
	// Serializable is the proportion of serializable gets among all gets.
	Serializable unit.PerMillion
	// Requests is the number of requests after which the client is finished; 0 means unlimited.
	Requests int

	// sent counts the requests issued so far. It also makes each written value unique.
	sent int
}

// Next implements raftsim.Workload. It returns the next request, or false when the client is done.
func (g *Register) Next(t *raftsim.Turn) (kv.Request, bool) {
	if g.Requests > 0 && g.sent == g.Requests {
		return nil, false
	}

	g.sent++
	key := withNumber(g.Prefix, int(t.Choose(uint64(max(1, g.Keys)))))
	if t.Happens(g.Writes) {
		return kv.PutRequest{Key: key, Value: withNumber(t.Name+".", g.sent)}, true
	}
	return kv.RangeRequest{Span: kv.Span{Key: key}, Serializable: t.Happens(g.Serializable)}, true
}

// Clone implements raftsim.Workload.
func (g *Register) Clone() raftsim.Workload { return new(*g) }

// Validate returns an error that names the first invalid field.
func (g *Register) Validate() error {
	return cmp.Or(
		checkNotNegative("keys", g.Keys),
		checkProbability("writes", g.Writes),
		checkProbability("serializable", g.Serializable),
		checkNotNegative("requests", g.Requests),
	)
}

// String reports how many requests the client has sent.
func (g *Register) String() string { return fmt.Sprintf("register: %d requests made", g.sent) }

// withNumber returns prefix followed by n in decimal, such as "key3".
func withNumber(prefix string, n int) string { return prefix + strconv.Itoa(n) }
