package simtestutil

import (
	"strings"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/kvgen"
)

// Requests returns a generator of the requests that etcdctl can express, with lease IDs of any size, and with keys and
// values that are hard to quote: they have whitespace, quotes, flags and invalid UTF-8.
func Requests(t *rapid.T) *kvgen.Generator {
	pieces := rapid.SampledFrom([]string{
		"a", "B", "7", "-", "--prefix", " ", "\t", "\n", "#", `"`, "'", `\`, "|", "=", "(", ")", "ü", "\u00a0",
		"\u202e", "\xff", "\x00",
	})
	text := rapid.Map(rapid.SliceOfN(pieces, 1, 5), func(list []string) string { return strings.Join(list, "") })
	keys := rapid.SliceOfN(text, 2, 8).Draw(t, "keys")
	return kvgen.WellFormed(RapidRand(t), keys, kv.LeaseID(rapid.Int64().Draw(t, "lease")))
}
