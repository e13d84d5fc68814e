package core

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// ageTable knows roughly how old the revisions are, for Compaction.Age. It is saved, because a program may never run
// for that long. Without the file, the history just counts as new. The marks are ordered by time and by revision.
type ageTable []ageMark

// ageMark says that the store had reached a revision by some time.
type ageMark struct {
	Time     time.Time
	Revision kv.Revision
}

// agesFile holds the marks of a directory.
var agesFile = files.Optional{Name: "ages.json", IsOwn: func(data []byte) bool { return decodeAges(data) != nil }}

func (t ageTable) encode() []byte {
	marks := make([]string, len(t))
	for i, m := range t {
		marks[i] = say.Sprintf(`{"time":%q,"revision":%d}`, m.Time.Format(time.RFC3339Nano), m.Revision)
	}
	return []byte("[" + strings.Join(marks, ",") + "]")
}

// decodeAges returns nil unless data is a result of encode.
func decodeAges(data []byte) (t ageTable) {
	for _, saved := range files.ParseObjects(data) {
		at, _ := time.Parse(time.RFC3339, saved.Text("time")) // after an error, the comparison fails
		t = append(t, ageMark{at, kv.Revision(saved.Int("revision"))})
	}
	if !bytes.Equal(t.encode(), data) {
		return nil
	}
	return t
}

// loadAges takes the marks from the contents of agesFile.
func (c *Core) loadAges(data []byte) {
	isAhead := func(m ageMark) bool { // as after a repair
		return m.Revision > c.machine.Store().Revision() || m.Time.After(c.clock.wall)
	}
	if marks := decodeAges(data); !slices.ContainsFunc(marks, isAhead) {
		c.ages = marks
	}
}

// noteAge adds a mark for the current revision, and returns the job that saves it, or nil if no mark is needed.
func (c *Core) noteAge() func() error {
	const maxMarksPerAge = 100
	now, revision := c.clock.wall, c.machine.Store().Revision()
	expired := c.ages.revisionAt(now.Add(-c.history.scheduledAge()))
	switch n := len(c.ages); {
	case c.history.Age == 0, n > 0 && c.ages[n-1].Revision == revision:
		return nil
	case n > 1 && now.Sub(c.ages[n-2].Time) < c.history.Age/maxMarksPerAge:
		c.ages = c.ages[:n-1]
	}

	c.ages = append(c.ages, ageMark{now, revision})
	c.ages = slices.DeleteFunc(c.ages, func(m ageMark) bool { return m.Revision < expired })
	storage, data := c.storage, c.ages.encode()
	return func() error { return storage.WriteOptional(agesFile, data) }
}

// revisionAt returns a revision that the store had reached by the given time, or 0.
func (t ageTable) revisionAt(when time.Time) kv.Revision {
	for _, m := range slices.Backward(t) {
		if !m.Time.After(when) {
			return m.Revision
		}
	}
	return 0
}
