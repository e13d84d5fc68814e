package markdown_test

import (
	"fmt"
	"log"

	"github.com/castaway-kv/castaway/web/markdown"
)

func Example() {
	n, err := markdown.ParseNarrative([]byte(`# A vote forgotten in a crash

Two leaders in one term. They can commit different writes.

<!-- Events of steps 1 and 2:
S2 sends S1 RequestVoteReply
S2 crashes
-->

1. **S2 votes for S1.** The vote is not yet on disk.
2. **S2 crashes.** It forgets its vote.
3. **S2 votes for S3.** S1 and S3 both lead term 1.
`))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(n.Violation)
	fmt.Printf("%q\n%q\n", n.Events, n.Steps[1])
	// Output:
	// Two leaders in one term.
	// ["S2 sends S1 RequestVoteReply" "S2 crashes"]
	// {"S2 crashes" "It forgets its vote."}
}
