package lists

import (
	"slices"
	"testing"
)

func TestOperations(t *testing.T) {
	list := []int{1, 2, 3}
	isOdd := func(n int) bool { return n%2 == 1 }
	for _, test := range []struct {
		name      string
		got, want []int
	}{
		{"Map", Map(list, func(n int) int { return -n }), []int{-1, -2, -3}},
		{"Filter", Filter(list, isOdd), []int{1, 3}},
		{"Without", Without(list, isOdd), []int{2}},
		{"First", First(list, 2), []int{1, 2}},
		{"First of too many", First(list, 4), list},
		{"Last", Last(list, 2), []int{2, 3}},
		{"Last of too many", Last(list, 4), list},
		{"the argument", list, []int{1, 2, 3}},
	} {
		if !slices.Equal(test.got, test.want) {
			t.Errorf("%s is %v, want %v", test.name, test.got, test.want)
		}
	}
}
