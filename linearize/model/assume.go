package model

import (
	"cmp"
	"math"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// noteAck records an assumption if the model takes e's response to say only whether e took effect, although it could
// also describe the state, such as a counter's new value or a queue's length.
func (n Named) noteAck(e *history.Entry, assumptions *linearize.Assumptions) {
	line := cmp.Or(e.ReturnLine, e.Line)
	switch e.F {
	case "dequeue", "pop":
		if e.Outcome == linearize.Refused {
			assumptions.Add("failed-removal", line,
				"a "+e.F+" that failed says nothing about the "+n.Name+"; if that was empty, record the result nil")
		}
	case "add", "increment", "decrement", "remove", "append", "enqueue", "push":
		if e.HasResultField && toScalar(e.Result) == toScalar(e.Value) {
			text := "the result of " + e.F + " only repeats its value"
			if n.Name == "counter" {
				text += "; if it's the counter's new value, call the operation add-and-get"
			}
			assumptions.Add("echoed-result", line, text)
		}
	}
}

// overflowDetector notices when the numbers in a history are large enough for a sum to wrap around.
type overflowDetector struct {
	// amounts is the sum of all changes, and largest is the largest result. Both ignore signs.
	amounts, largest uint64
}

// observe takes an amount that e adds and a number that it returns, either of which may be 0.
func (d *overflowDetector) observe(e *history.Entry, amount, result int64, assumptions *linearize.Assumptions) {
	magnitude := func(n int64) uint64 { return min(uint64(n), -uint64(n)) }
	d.amounts = min(d.amounts, math.MaxInt64) + magnitude(amount)
	d.largest = max(d.largest, magnitude(result))
	if d.amounts > math.MaxInt64 || d.amounts+d.largest > math.MaxInt64 {
		assumptions.Add("overflow", e.Line, "numbers are signed 64-bit integers, which wrap around when they overflow")
	}
}
