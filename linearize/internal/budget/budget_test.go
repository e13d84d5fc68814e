package budget

import "testing"

func TestSpend(t *testing.T) {
	for name, test := range map[string]struct {
		budget Budget
		want   int64
	}{
		"limit": {Budget{Limit: 3}, 3},
		"poll":  {Budget{Limit: 1 << 20, Poll: func(n int64) bool { return n == YieldInterval }}, 2 * YieldInterval},
	} {
		b := test.budget
		for range 10 * YieldInterval {
			b.Spend()
		}
		if b.Spend() || !b.Exhausted || b.Steps != test.want {
			t.Errorf("%s: %+v, want it exhausted after %d steps", name, b, test.want)
		}
	}
}
