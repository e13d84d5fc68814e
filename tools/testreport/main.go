// Command testreport runs go test with its arguments. It prints a line for each package, the output of the tests that
// fail, and finally what has passed and what was skipped. It fails if no test has passed.
//
// With COMPLETE set, a skipped test is a failure, unless its reason says where else it runs. For the pattern ./..., it
// also compares the tests in the module's source with those that ran, so that no build constraint or filter hides one.
package main

import (
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"slices"

	"github.com/castaway-kv/castaway/internal/depth"
)

func main() {
	log.SetFlags(0)
	if err := run(os.Args[1:], os.Stdout); err != nil {
		log.Fatal(err)
	}
}

func run(args []string, out io.Writer) error {
	cmd := exec.Command("go", append([]string{"test", "-json"}, args...)...)
	cmd.Stderr = os.Stderr
	events, err := cmd.StdoutPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		return err
	}

	r := newReport(log.New(out, "", 0))
	r.verbose = slices.Contains(args, "-v")
	r.read(events)
	err = cmd.Wait()
	if len(r.failures) > 0 { // even if a TestMain has hidden them from go test
		return errors.Join(r.failures...)
	}
	if err != nil {
		return fmt.Errorf("go test: %w", err)
	}

	var declared []testID
	if depth.Complete() && slices.Contains(args, "./...") {
		if declared, err = declaredTests(os.DirFS(".")); err != nil {
			return err
		}
	}
	return r.conclude(declared, depth.Complete())
}
