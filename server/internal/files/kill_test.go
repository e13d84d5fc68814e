package files

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica/wal"
)

var errKilled = errors.New("killed")

// durableSizes holds the size of each log file that is guaranteed to survive a power loss.
type durableSizes map[string]int64

func measureSizes(t *testing.T, path string) durableSizes {
	t.Helper()
	d := durableSizes{}
	for _, file := range logFiles(t, path) {
		info, err := os.Stat(file)
		if err != nil {
			t.Fatal(err)
		}
		d[file] = info.Size()
		if info.Size() == SegmentSize {
			d[file] = writtenBytes(t, file)
		}
	}
	return d
}

// writtenBytes returns where the records of an allocated file end, by following their length prefixes.
func writtenBytes(t *testing.T, path string) (end int64) {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close() //nolint:errcheck // read-only
	for r := bufio.NewReader(file); ; {
		length, _ := binary.ReadUvarint(r) // 0 at the end of the file
		if length == 0 {
			return end
		}
		n, _ := r.Discard(int(length))
		end += int64(len(binary.AppendUvarint(nil, length)) + n)
	}
}

// powerLoss takes from a log all that was not durable.
func (d durableSizes) powerLoss(t *testing.T, path string) {
	t.Helper()
	for _, file := range logFiles(t, path) {
		var err error
		if size, ok := d[file]; ok {
			err = os.Truncate(file, size)
		} else {
			err = os.RemoveAll(filepath.Dir(file))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// runIncarnation appends entries, writes a Base and trims the log, until a step fails.
func (m *member) runIncarnation(synced func()) error {
	sync := func() error {
		err := m.sync()
		if err == nil {
			synced()
		}
		return err
	}

	steps := []func() error{
		sync,
		func() error { return m.entries("a", "b") }, sync,
		func() error { return m.entries("c") },
		m.base,
		func() error { return m.entries("d") }, sync,
		func() error { return m.dir.Trim(m.writer.Number() - 1) },
		func() error { return m.entries("e") }, sync,
		func() error { return m.entries("f") },
	}

	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// A member is killed at every step of creating, truncating, appending to and trimming its log, with and without a
// power loss. Synced records survive, and the log can be continued.
func TestKilledAtEveryStep(t *testing.T) {
	withoutSync(t)
	for _, before := range []string{logWithLoss(t), logWithTornTail(t)} {
		for _, power := range []bool{false, true} {
			n := 0
			for done := false; !done; n++ {
				path := t.TempDir()
				if err := os.CopyFS(path, os.DirFS(before)); err != nil {
					t.Fatal(err)
				}
				done = killAt(t, path, n, power)
			}
			if n < 25 {
				t.Errorf("only %d steps", n)
			}
		}
	}
}

// logWithLoss returns a log that has lost a record.
func logWithLoss(t *testing.T) (path string) {
	t.Helper()
	path = t.TempDir()
	first := writeSampleLog(t, path)
	files := logFiles(t, path)
	damage(t, files[len(files)-1], first.records[7])
	return path
}

// logWithTornTail returns a log whose first incarnation ended with loss, and the second with a torn tail.
func logWithTornTail(t *testing.T) (path string) {
	t.Helper()
	path = logWithLoss(t)
	second, _, err := start(path, nil)
	if err := errors.Join(err, second.sync(), second.entries("x"), second.dir.Close()); err != nil {
		t.Fatal(err)
	}

	files := logFiles(t, path)
	info, err := os.Stat(files[len(files)-1])
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(files[len(files)-1], info.Size()-1); err != nil {
		t.Fatal(err)
	}
	return path
}

// killAt kills a new incarnation at its nth step. It returns true if the incarnation finished first.
func killAt(t *testing.T, path string, n int, power bool) (done bool) {
	t.Helper()
	kept := measureSizes(t, path)
	steps := 0
	m, r, err := start(path, func(string) error {
		if steps++; steps > n {
			return errKilled
		}
		return nil
	})

	var known uint64
	var incarnation raft.Incarnation
	var lost raft.Position
	if r != nil {
		known = r.Writer.Number()
		incarnation = r.Incarnation
		lost = r.Lost
	}
	if err == nil {
		err = m.runIncarnation(func() {
			kept = measureSizes(t, path)
			known = m.lastSynced
			incarnation = m.incarnation
		})
	}
	if m != nil {
		_ = m.dir.lock.Close() // the process is gone
	}
	if err != nil && !errors.Is(err, errKilled) {
		t.Fatal(err)
	}
	if power {
		kept.powerLoss(t, path)
	}

	next, r, openErr := start(path, nil)
	if openErr != nil || r.Writer.Number() < known || r.Incarnation < incarnation || (lost != (raft.Position{}) && r.Lost != lost && r.Base.Lost != lost) {
		t.Fatalf("killed at step %d, power loss: %v; of %d records in incarnation %d, lost %v, are left %+v, %v", n, power, known, incarnation, lost, r, openErr)
	}
	if err := next.dir.Close(); err != nil {
		t.Fatal(err)
	}
	checkContinues(t, path)
	return err == nil
}

// damage flips a bit of a record in a file.
func damage(t *testing.T, file string, r wal.Encoded) {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	data[strings.Index(string(data), string(r.Data))+50] ^= 1
	if err := os.WriteFile(file, data, FileMode); err != nil {
		t.Fatal(err)
	}
}

const childDir = "CASTAWAY_FILES_CHILD"

// TestMain runs the process that TestKill9 kills.
func TestMain(m *testing.M) {
	if path := os.Getenv(childDir); path != "" {
		writeForever(path)
	}
	os.Exit(m.Run())
}

// writeForever appends to a log, and prints the record number and incarnation after each sync.
func writeForever(path string) {
	m, r, err := start(path, nil)
	for i := 0; err == nil; i++ {
		if err = errors.Join(m.entries("x", "y"), m.sync()); err != nil {
			break
		}
		fmt.Println(m.lastSynced, r.Incarnation+1)
		if i%20 == 19 {
			base := m.writer.Number() + 1
			err = errors.Join(m.base(), m.sync(), m.dir.Trim(base))
		}
	}
	fmt.Println(err)
	os.Exit(1)
}

// A process killed at any moment by the operating system.
func TestKill9(t *testing.T) {
	path := t.TempDir()
	for round := range 12 {
		cmd := exec.Command(os.Args[0])
		cmd.Env = append(os.Environ(), childDir+"="+path)
		var stderr bytes.Buffer
		cmd.Stderr = &stderr
		out, err := cmd.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}

		timer := time.AfterFunc(time.Duration(30+17*round)*time.Millisecond, func() { _ = cmd.Process.Kill() })
		known, incarnation := uint64(0), uint64(0)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			words := strings.Fields(lines.Text())
			number, err := strconv.ParseUint(words[0], 10, 64)
			if err != nil {
				t.Fatal(lines.Text())
			}
			known = number
			incarnation, _ = strconv.ParseUint(words[1], 10, 64)
		}

		timer.Stop()
		_ = cmd.Wait() // it was killed

		if stderr.Len() > 0 { // a panic, or a report of the race detector
			t.Fatalf("the process wrote to its standard error:\n%s", &stderr)
		}
		m, r, err := start(path, nil)
		if err != nil || r.Loss != nil || r.Writer.Number() < known || uint64(r.Incarnation) < incarnation {
			t.Fatalf("of %d records in incarnation %d are left %+v, %v", known, incarnation, r, err)
		}
		if err := m.dir.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// Group commit: each sync covers a group of 100-byte entries.
func BenchmarkAppend(b *testing.B) {
	for _, group := range []int{1, 100} {
		b.Run(fmt.Sprint(group), func(b *testing.B) {
			m, _, err := start(b.TempDir(), nil)
			if err != nil {
				b.Fatal(err)
			}

			data := make([]string, group)
			for i := range data {
				data[i] = strings.Repeat("v", 100)
			}

			for b.Loop() {
				if err := errors.Join(m.entries(data...), m.sync()); err != nil {
					b.Fatal(err)
				}
				clear(m.records)
				m.segments = nil
			}
			_ = m.dir.Close()
		})
	}
}
