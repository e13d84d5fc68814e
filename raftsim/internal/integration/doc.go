// Package integration has the tests of raftsim that need workloads, scenarios or generated runs.
//
// The packages that provide those import raftsim. For a test in raftsim's own folder, go test would compile all of them
// a second time, against the variant of raftsim that includes export_test.go.
package integration
