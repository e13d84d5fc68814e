package minimize

import "testing"

func TestList(t *testing.T) {
	var list []int
	for i := range 100 {
		list = append(list, i)
	}

	got := List(list, func(l []int) bool {
		sum := 0
		for _, x := range l {
			if x == 7 || x == 50 || x == 99 {
				sum++
			}
		}
		return sum == 3
	})
	if len(got) != 3 {
		t.Errorf("%v", got)
	}
}
