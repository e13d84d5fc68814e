package inject

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/kv"
)

func TestChosen(t *testing.T) {
	const onPut = "when op-arrived of put disk S1 slow 2"
	for commands, want := range map[string]struct{ hasFaults, isMissed bool }{
		"heal; restart; resume; end-faults; settle 1s": {},
		"crash S1; crash S1":                           {hasFaults: true},
		"compact":                                      {hasFaults: true},
		"drop response":                                {isMissed: true},
		onPut:                                          {isMissed: true},
		onPut + "; end-faults; put":                    {isMissed: true},
		onPut + "; put; " + onPut:                      {hasFaults: true},
		"when op-arrived of put heal; put":             {},
		"when op-arrived of put " + onPut + "; put":    {isMissed: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, err := simserver.NewElected(simserver.DefaultConfig(3))
			if err != nil {
				t.Fatal("no cluster:", err)
			}

			c := NewSession(w, Config{})
			defer c.Close()
			for command := range strings.SplitSeq(commands, "; ") {
				if command == "put" {
					send(c, kv.PutRequest{Key: "k"})
				} else {
					err = c.Choose(command)
				}
				if err != nil {
					t.Fatalf("%s: %v", command, err)
				}
			}

			o := c.Result()
			isMissed := slices.ContainsFunc(o.Missed, func(m seedtest.MissedFault) bool {
				return !slices.Contains(o.Happened, m.Fault)
			})
			if o.HasFaults != want.hasFaults || isMissed != want.isMissed {
				t.Errorf("%s: got %+v, want %+v", commands, o, want)
			}
		})
	}
}
