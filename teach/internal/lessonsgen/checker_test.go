package main

import (
	"slices"
	"testing"
)

func TestAnOrderFitsIfPorcupineSaysSo(t *testing.T) {
	page, err := buildCheckerPage("../../../" + puzzleDir)
	if err != nil {
		t.Fatal(err)
	}
	fits := func(order []Effect) bool {
		return !slices.ContainsFunc(order, func(e Effect) bool { return e.Mismatch != "" })
	}

	var verdicts []bool
	for i, p := range page.Puzzles {
		verdicts = append(verdicts, p.Linearizable)
		if slices.ContainsFunc(p.Orders, fits) != p.Linearizable {
			t.Errorf("puzzle %d: the orders contradict porcupine: %+v", i+1, p)
		}
	}
	if want := []bool{true, false, false, true, true, false}; !slices.Equal(verdicts, want) {
		t.Errorf("porcupine says %v, but the lesson's text assumes %v", verdicts, want)
	}
}
