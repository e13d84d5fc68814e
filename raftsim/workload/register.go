package workload

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/internal/validate"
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
	// ValueSize is the size to which shorter values are padded, in bytes, up to MaxValueSize.
	ValueSize int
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
		return kv.PutRequest{Key: key, Value: uniqueValue(t, g.sent, g.ValueSize)}, true
	}
	return kv.RangeRequest{Key: key, Serializable: t.Happens(g.Serializable)}, true
}

// Clone implements raftsim.Workload.
func (g *Register) Clone() raftsim.Workload { return new(*g) }

// Validate returns an error that names the first invalid field.
func (g *Register) Validate() error {
	return cmp.Or(
		validate.NotNegative("keys", g.Keys),
		validate.Probability("writes", g.Writes),
		validate.Probability("serializable", g.Serializable),
		validate.Between("value-size", g.ValueSize, 0, MaxValueSize),
		validate.NotNegative("requests", g.Requests),
	)
}

// String reports how many requests the client has sent.
func (g *Register) String() string { return fmt.Sprintf("register: %d requests made", g.sent) }

// MaxValueSize is the upper limit of Register.ValueSize. It leaves room for the key in a request, which etcd limits to
// 1.5 MiB.
const MaxValueSize = 1 << 20

// uniqueValue returns the value for a client's nth request, such as "A.7", padded to size bytes.
func uniqueValue(t *raftsim.Turn, n, size int) string {
	value := withNumber(t.Name+".", n)
	return value + strings.Repeat("_", max(0, size-len(value)))
}

// withNumber returns prefix followed by n in decimal, such as "key3".
func withNumber(prefix string, n int) string { return prefix + strconv.Itoa(n) }
