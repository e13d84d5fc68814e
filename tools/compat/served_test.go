package compat

import (
	"errors"
	"testing"
	"testing/synctest"

	"pgregory.net/rapid"
)

// compareServed runs a program on etcd and on `castaway serve`.
func compareServed(t *testing.T, p Program) (err error) {
	var ours *recording
	synctest.Test(t, func(t *testing.T) {
		s, startErr := NewServed()
		must(t, startErr)
		ours, err = record(p, s)
		err = errors.Join(err, s.Close())
	})
	if err != nil {
		return err
	}
	return ours.compareWithEtcd(t)
}

// TestServedCases runs the programs in testdata over the network.
func TestServedCases(t *testing.T) {
	eachCase(t, func(t *testing.T, p Program) { must(t, compareServed(t, p)) })
}

// TestServedPrograms runs random programs over the network.
func TestServedPrograms(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) { must(rt, compareServed(t, Generate(rt))) })
}
