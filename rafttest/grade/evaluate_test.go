//go:build unix

package main

import (
	"context"
	"os"
	"testing"
	"time"
)

// A timeout in the runs after a violation loses neither that, nor what earlier tests have exercised.
func TestTimeoutAfterViolation(t *testing.T) {
	const script = `#!/bin/sh
echo '{"Runs":9,"Coverage":{"Commits":1}}
{"Runs":1,"FailedRuns":1,"Failure":{"Finding":{"Property":"Liveness"}}}
{"Runs":1,"FailedRuns":1,"Coverage":{"Elections":1}}' > ../result.json
touch ../written
sleep 600
`
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/program", []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
			if _, err := os.Stat(dir + "/written"); err == nil {
				cancel()
			}
		}
	}()

	o, err := new(grader).runTest(ctx, dir+"/program", dir)
	want := "failed: Liveness (failed runs: 2 of 11; exercised: elections, log)"
	if got := o.formatResult(); err != nil || got != want {
		t.Errorf("got %q and the error %v, want %q", got, err, want)
	}
}

func TestInvalidResult(t *testing.T) {
	for _, result := range []string{
		`{"Failure":{}}`, `{"Runs":1,"Warnings":[{}]}`, `{"Failure":{"Finding":{"Events":[null]}}}`,
	} {
		dir := t.TempDir()
		script := "#!/bin/sh\necho '" + result + "' > ../result.json\n"
		if err := os.WriteFile(dir+"/program", []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
		if o, err := new(grader).runTest(t.Context(), dir+"/program", dir); err != nil || o.Result != resultUntestable {
			t.Errorf("%s: got %q and the error %v", result, o.formatResult(), err)
		}
	}
}
