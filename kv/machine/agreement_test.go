package machine_test

import (
	"fmt"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/testutil/draw"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/kvgen"
	"github.com/castaway-kv/castaway/kv/machine"
)

// Members with different clocks and roles agree if they apply the same writes.
func TestMembersAgree(t *testing.T) {
	requests := draw.List(func(rng mix.Source) (func() kv.Request, int) {
		g := kvgen.WellFormed(rng, []string{"a", "b", "ba", "c", "\xff"})
		return g.Request, g.Length
	})
	rapid.Check(t, func(t *rapid.T) {
		leader, follower := machine.New(testConfig()), machine.New(testConfig())
		leader.Promote(0, 0)

		for i, r := range requests.Draw(t, "requests") {
			now := time.Duration(i) * time.Second
			got, err := leader.Apply(now, r)
			if _, isKeepAlive := r.(kv.LeaseKeepAliveRequest); isKeepAlive || kv.ReadOnly(r) {
				continue // it is not in the log
			}
			same, sameErr := follower.Apply(now+1e15, r)
			if !reflect.DeepEqual(got, same) || fmt.Sprint(err) != fmt.Sprint(sameErr) || leader.Hash() != follower.Hash() {
				t.Fatalf("%v\nleader   %v (%v)\nfollower %v (%v)", r, got, err, same, sameErr)
			}
		}
	})
}
