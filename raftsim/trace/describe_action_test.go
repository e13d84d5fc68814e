package trace_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// The golden file shows the wording of the sentences that depend on an action's parameters. That every type of action
// has a sentence is checked by TestEveryFaultHasWords in fuzz/generate.
func TestDescribeAction(t *testing.T) {
	var transcript strings.Builder
	for _, line := range []string{
		"crash leader torn",
		"kill S1 S2",
		"restart",
		"resume",
		"transfer S2",
		"clock S3 rate +500000ppm",
		"clock S3 rate -200ppm",
		"clock S3 rate +0ppm",
		"clock S3 jump -200ms",
		"clock S3 wall +3600s",
		"disk S2 full 0B",
		"disk S2 full 4KiB",
		"disk S2 full unlimited",
		"disk S2 slow 20 snapshot",
		"disk S2 slow 1",
		"isolate S1 leader",
		"partition S1 > S2 S3",
		"partition S1 S2 | S3 | S4 S5",
		"heal",
		"heal S1",
		"bridge S3",
		"ring",
		"flap 500ms S1 | S2",
		"link S3 | S1 latency 1ms..5ms drop 50%",
		"link S3 > S1 latency 8ms duplicate 1% reorder 100% packet-loss 5% bandwidth 1MiB",
		"link latency 1ms..1s heavy-tail",
		"link S1 normal",
		"drop S1>S2 RequestVote 2.1",
		"duplicate S1>S2 AppendEntries 2.7 by 5ms",
		"delay response by 1s",
		"members add S6 remove S1",
		"members add-learner S6 S7 not-started",
		"snapshot save backup S1",
		"snapshot restore backup S1 S2 bump 1000",
		"force-new-cluster S1",
		"when becomes-leader at S1 crash leader",
		"when op-completed of put on k times 3 when disk-written drop response",
		"settle 5s drain-after 1s",
	} {
		a, err := scenario.ParseAction(line, 5)
		if err != nil {
			t.Errorf("%s: %v", line, err)
			continue
		}
		fmt.Fprintf(&transcript, "%s\n\t%s\n", line, trace.DescribeAction(a))
	}
	golden.Check(t, "testdata/actions.txt", transcript.String())
}
