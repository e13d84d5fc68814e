package files

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// namePadding turns one digit into the name of a snapshot.
const namePadding = "0000000000000000-0000000000000000-000000000000000"

func saveFunc(name, contents string) func(io.Writer) (string, error) {
	return func(w io.Writer) (string, error) {
		_, err := io.WriteString(w, contents)
		return name, err
	}
}

// openLoaded returns a directory that is ready for writes.
func openLoaded(path string, o Options) (*Dir, error) {
	d, err := OpenWith(path, o)
	if err != nil {
		return nil, err
	}
	if _, err := load(d); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

func TestSnapshots(t *testing.T) {
	path := t.TempDir()
	d, err := openLoaded(path, Options{Disk: RealDisk})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(
		d.SaveSnapshot(saveFunc(namePadding+"1", "one")), d.SaveSnapshot(saveFunc(namePadding+"2", "two")),
		d.SaveSnapshot(saveFunc(namePadding+"2", "TWO")),
		d.SaveSnapshot(saveFunc(namePadding+"3", "three")), d.SaveSnapshot(saveFunc(TrialName, "not kept")),
		os.WriteFile(d.join(snapshotDir, ownPart), []byte("fo"), FileMode),
	); err != nil {
		t.Fatal(err)
	}
	if got, want := snapshots(t, d), "1=one 2=TWO 3=three own.part=fo"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if err := d.RemoveSnapshots(namePadding + "2"); err != nil {
		t.Fatal(err)
	}
	if got, want := snapshots(t, d), "2=TWO 3=three own.part=fo"; got != want { // 3 came later
		t.Errorf("%s, want %s", got, want)
	}

	f, err := d.OpenSnapshot(namePadding + "2")
	if err != nil {
		t.Fatal(err)
	}
	if data, err := io.ReadAll(f); err != nil || string(data) != "TWO" {
		t.Errorf("%q, %v", data, err)
	}

	_ = f.Close()
	if _, err := d.OpenSnapshot(namePadding + "1"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a snapshot that was removed: %v", err)
	}
	if _, err := d.OpenSnapshot("../lock"); err == nil {
		t.Error("a snapshot outside its directory")
	}
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	if d, err = openLoaded(path, Options{Disk: RealDisk}); err != nil {
		t.Fatal(err)
	}
	if got, want := snapshots(t, d), "2=TWO 3=three"; got != want {
		t.Errorf("opened again: %s, want %s", got, want)
	}
	if err := d.SaveSnapshot(saveFunc("../up", "")); err == nil {
		t.Error("a snapshot is saved outside its directory")
	}
	_ = d.Close()
}

// Without the lock, a snapshot could overwrite the one that the directory's next opener is writing.
func TestSnapshotWithoutLock(t *testing.T) {
	if RealDisk.Traits().KeepsOpenFiles {
		t.Skip("nobody can remove the lock file")
	}
	path := t.TempDir()
	d, err := openLoaded(path, Options{Disk: RealDisk})
	if err := errors.Join(err, os.Remove(filepath.Join(path, "lock"))); err != nil {
		t.Fatal(err)
	}
	if err := d.SaveSnapshot(saveFunc(namePadding+"1", "one")); err == nil || snapshots(t, d) != "" {
		t.Errorf("the error is %v, and the snapshots are %q", err, snapshots(t, d))
	}
	_ = d.Close()
}
