package history_test

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/linearize/history"
)

// Read detects the format, here Jepsen's operations as JSON.
func Example() {
	file, err := history.Read(strings.NewReader(`
{"process": 0, "type": "invoke", "f": "write", "value": 3}
{"process": 1, "type": "invoke", "f": "read"}
{"process": 0, "type": "ok", "f": "write", "value": 3}
{"process": 1, "type": "ok", "f": "read", "value": 3}
`), history.Options{})
	if err != nil {
		panic(err)
	}
	for _, entry := range file.Entries {
		fmt.Println(entry.Line, entry.Name, entry.DescribeCall(), "->", entry.DescribeResult())
	}
	// Output:
	// 2 0 write 3 -> 3
	// 3 1 read -> 3
}
