package simtest_test

import "testing"

// exampleT is the test that is running an example. go test passes no *testing.T to examples, so a test calls each one.
// It is not declared beside the examples, because pkg.go.dev would then offer to run them with a nil *testing.T.
var exampleT *testing.T

func TestExamples(t *testing.T) {
	exampleT = t
	ExampleScenario()
	ExampleNew()
	ExampleRun()
}
