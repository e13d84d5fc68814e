package main

import (
	"bytes"
	"os"
	"testing"
)

func TestOutputIsCurrent(t *testing.T) {
	const path = "../../../web/src/lessons/texts.ts"
	want, err := generate()
	if err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s is out of date: run make generate and commit it (%v)", path, err)
	}
}
