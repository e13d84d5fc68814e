package compat

import (
	"errors"
	"flag"
	"strconv"
	"testing"
	"testing/synctest"

	"pgregory.net/rapid"
)

// compareServed runs a program on etcd and on `castaway serve`.
func compareServed(t *testing.T, p Program) (err error) {
	var ours *recording
	synctest.Test(t, func(t *testing.T) {
		s, startErr := NewServed(p)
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
	eachCase(t, "testdata", func(t *testing.T, p Program) { must(t, compareServed(t, p)) })
}

// TestAuthCases runs the programs with users and tokens, which only a whole server can execute.
func TestAuthCases(t *testing.T) {
	eachCase(t, "testdata/auth", func(t *testing.T, p Program) { must(t, compareServed(t, p)) })
}

// TestAuthPrograms runs random programs with users, roles and tokens. They are slower than the others, so it runs only
// a fifth of -rapid.checks.
func TestAuthPrograms(t *testing.T) {
	checks := flag.Lookup("rapid.checks").Value
	all := checks.(flag.Getter).Get().(int)
	must(t, checks.Set(strconv.Itoa(max(all/5, 5))))
	defer func() { must(t, checks.Set(strconv.Itoa(all))) }()
	rapid.Check(t, func(rt *rapid.T) { must(rt, compareServed(t, GenerateAuth(rt))) })
}

// TestServedPrograms runs random programs over the network.
func TestServedPrograms(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) { must(rt, compareServed(t, Generate(rt))) })
}
