package scenario

import (
	"fmt"
	"strings"
	"testing"
)

// lagging is a scenario in which S3 restarts at 4 s, and lacks 440 entries of 1 kB. Its verbs are for the settings, the
// key's prefix, and the rest.
const lagging = `castaway 1
%s
client A B C D register %s keys 100000 writes 100%% think 1ms requests 110 endpoint S1
at 0s timeout S1
at 100ms crash S3
at 4s restart S3
%s
`

func TestBulkTransfers(t *testing.T) {
	for _, test := range []struct{ name, settings, rest string }{
		{"the snapshot becomes unreadable midway", "snapshots every 400", `
at 4s link S3 bandwidth 512KiB
at 4.1s disk S1 unreadable snapshot 200000
run 6s
expect count snapshot-damaged at S1 1..3
expect count snapshot-installed at S3 1`},

		{"reads need the member that catches up", "snapshots every 400", `
at 4s link S3 bandwidth 32KiB
at 4.1s crash S2
at 4.1s client you@S1 get x
at 5s client you@S1 get x
at 7s client you@S1 get x
run 7.5s
expect count op-completed by you 3`},

		{"the link is barely timely", "snapshots every 400\ntiming election 3s..6s heartbeat 500ms", `
at 4s link S3 bandwidth 3KiB
run 30s
# Only probes are dropped, while S3 is down. The queue of the link does not overflow.
expect count message-dropped of InstallSnapshot 0..8`},

		{"the link slows down during a partition", "snapshots every 400", `
at 4.028s isolate S3
at 4.5s heal
at 4.5s link S3 bandwidth 64KiB
run 12s
# It times out only during the partition.
expect count becomes-pre-candidate at S3 1
expect count snapshot-installed at S3 1`},
	} {
		t.Run(test.name, func(t *testing.T) {
			r, _ := run(t, fmt.Sprintf(lagging, test.settings, strings.Repeat("k", 1000), test.rest))
			if !r.OK() {
				t.Error(r)
			}
		})
	}
}
