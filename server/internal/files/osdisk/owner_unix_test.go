//go:build unix

package osdisk

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/server/internal/files"
)

// Root leaves nothing in, or in place of, what belongs to the service's user.
func TestRootRefusesOtherOwners(t *testing.T) {
	defer func(was bool) { isRoot = was }(isRoot)
	isRoot = true
	serviceUser := cmp.Or(os.Getuid(), 65534)

	for _, c := range []struct{ owned, dataDir string }{
		{"data", "data"},
		{"home", "home/absent/data"},
		{"volume/log", "volume"},
	} {
		t.Chdir(t.TempDir())
		if err := cmp.Or(os.MkdirAll(c.owned, 0o700), os.Chown(c.owned, serviceUser, -1)); err != nil {
			t.Fatal(err)
		}
		dir, err := files.OpenOffline(c.dataDir, Disk{}, nil)
		if err != nil {
			t.Fatal(err)
		}

		err = cmp.Or(dir.Replace(func(*files.Dir) error { return nil }), dir.Close())
		if want := fmt.Sprint(c.owned, " belongs to user ", serviceUser); !strings.HasPrefix(fmt.Sprint(err), want) {
			t.Errorf("%+v: %v", c, err)
		}
		if left, _ := filepath.Glob("*/*"); len(left) != strings.Count(c.owned, "/") {
			t.Errorf("%+v: %v is left", c, left)
		}
	}
}
