package standalone

import (
	"bytes"
	"os"
	"testing"
)

// fixtureDir is a directory in the format of the first release. Its snapshot and its log each have keys, history, a
// lease, a user and a role. Never regenerate it: a change that fails here also fails on users' data.
const fixtureDir = "../testdata/directory"

func TestDirectoryFormat(t *testing.T) {
	dir := t.TempDir()
	readImage(t, fixtureDir).write(t, dir)
	want, err := os.ReadFile(fixtureDir + ".export")
	if err != nil {
		t.Fatal(err)
	}

	if r, err := Verify(dir); err != nil || r.Revision != 9 || r.Keys != 4 || !r.AuthEnabled {
		t.Errorf("Verify: %+v, %v", r, err)
	}
	var got bytes.Buffer
	if err := stateOf(t, open(t, Config{Dir: dir})).Save(&got); err != nil || !bytes.Equal(got.Bytes(), want) {
		t.Errorf("the state is\n%q, want\n%q (%v)", &got, want, err)
	}
}

// tryCommands returns the errors of everything that reads a directory, by name. All of it is expected to fail.
func tryCommands(dir string) map[string]error {
	errs := map[string]error{}
	_, errs["Verify"] = Verify(dir)
	_, errs["PlanRepair"] = PlanRepair(dir)
	_, errs["Open"] = Open(Config{Dir: dir})
	return errs
}
