package covered

import (
	"context"
	"flag"
	"testing"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
)

func Test(t *testing.T) {
	if goruntime.HasDurableMutexes() {
		one()
		return
	}

	program, err := gotest.Rebuild(t.Context(), "mutexes", t.TempDir(), func(ctx context.Context, b *gotest.Build) error {
		return b.UseDurableMutexes(ctx)
	})
	if err != nil {
		t.Fatal(err)
	}

	child := gotest.Reexec(t.Name(), 0, "-test.gocoverdir="+flag.Lookup("test.gocoverdir").Value.String())
	child.Path = program
	if output, err := child.CombinedOutput(); err != nil {
		t.Fatalf("%v:\n%s", err, output)
	}
}
