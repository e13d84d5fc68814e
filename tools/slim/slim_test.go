package main

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"
)

// Modules that Go's linker has not written are refused.
func TestForeignModulesAreRejected(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		body := rapid.SliceOf(rapid.Byte()).Draw(t, "bytes")
		if rapid.Bool().Draw(t, "table") {
			body = append(append(body, tableMagic...), rapid.SliceOf(rapid.Byte()).Draw(t, "rest")...)
		}

		m := append(make(memory, 8), body...)
		section := m.encode()
		module := append([]byte(preamble), dataSection, byte(len(section)&0x7f|0x80), byte(len(section)>>7))
		if _, err := shrink(append(module, section...)); err == nil {
			t.Fatal("it was accepted")
		}
		if _, err := shrink(body); err == nil {
			t.Fatal("it was accepted as a module")
		}
	})
}

// Data is the same after writing and reading it.
func TestDataRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := make(memory, rapid.IntRange(0, 1<<20).Draw(t, "first"))
		for range rapid.IntRange(1, 5).Draw(t, "pieces") {
			m = append(m, rapid.SliceOfN(rapid.Byte(), 1, 50).Draw(t, "piece")...)
			m = append(m, make([]byte, rapid.IntRange(0, 3*minZeroGap).Draw(t, "zeros"))...)
		}

		m = append(m, 1)
		again, err := readData(m.encode())
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(again, m) {
			t.Fatalf("%d bytes came back as %d other ones", len(m), len(again))
		}
	})
}
