package deep

import (
	"reflect"
	"testing"
)

type tree struct {
	Numbers, Empty, Nil []int
	Pointer             *int
	Children            []any
	hidden              string
}

func TestCopy(t *testing.T) {
	newTree := func() tree {
		return tree{[]int{1}, []int{}, nil, new(2), []any{nil, tree{Numbers: []int{3}}, &tree{Pointer: new(4)}}, "kept"}
	}
	original := newTree()
	copied := Copy[any](original)

	original.Numbers[0], *original.Pointer = 0, 0
	original.Children[0] = 0
	original.Children[1].(tree).Numbers[0] = 0
	*original.Children[2].(*tree).Pointer = 0
	if !reflect.DeepEqual(copied, newTree()) {
		t.Errorf("the copy is %+v", copied)
	}
}
