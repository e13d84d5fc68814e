// Package simulated lets etcdtest find the bugs in docs/findings.md. No test says which fault to inject.
//
// A test fails as long as its bug exists, while a test whose name ends in Control must pass.
package simulated
