package standalone

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
)

// ageTable knows roughly how old the revisions are, for Compaction.Age. It is saved, because a program may never run
// for that long. Without the file, the history just counts as new.
type ageTable struct {
	// marks is ordered by time and by revision. Only one goroutine replaces it.
	marks atomic.Pointer[[]ageMark]
}

// ageMark says that the store had reached a revision by some time.
type ageMark struct {
	Time     time.Time   `json:"time"`
	Revision kv.Revision `json:"revision"`
}

// agesFile holds the marks of a directory.
var agesFile = files.Optional{Name: "ages.json", IsOwn: func(data []byte) bool {
	var marks []ageMark
	_ = json.Unmarshal(data, &marks) // the comparison fails then
	encoded, _ := json.Marshal(marks)
	return len(marks) > 0 && bytes.Equal(encoded, data)
}}

func (t *ageTable) list() []ageMark { return *cmp.Or(t.marks.Load(), new([]ageMark)) }

// load reads the saved marks of a store that is at the given revision.
func (t *ageTable) load(dir string, revision kv.Revision) {
	var marks []ageMark
	isAhead := func(m ageMark) bool { return m.Revision > revision || m.Time.After(time.Now()) } // as after a repair
	data, _ := files.At(dir, osdisk.Disk{}).ReadOptional(agesFile)
	if agesFile.IsOwn(data) && json.Unmarshal(data, &marks) == nil && !slices.ContainsFunc(marks, isAhead) {
		t.marks.Store(&marks)
	}
}

// add notes the current revision.
func (t *ageTable) add(dir string, r *retention, revision kv.Revision) {
	const maxMarksPerAge = 100
	marks := slices.Clone(t.list())
	now := time.Now()
	switch n := len(marks); {
	case n > 0 && marks[n-1].Revision == revision:
		return
	case n > 1 && now.Sub(marks[n-2].Time) < r.Age/maxMarksPerAge:
		marks = marks[:n-1]
	}

	expired := t.revisionAt(now.Add(-r.scheduledAge()))
	marks = append(marks, ageMark{now, revision})
	marks = slices.DeleteFunc(marks, func(m ageMark) bool { return m.Revision < expired })
	t.marks.Store(&marks)
	if data, err := json.Marshal(marks); err == nil {
		_ = files.At(dir, osdisk.Disk{}).WriteOptional(agesFile, data) // the older file is still true
	}
}

// revisionAt returns a revision that the store had reached by the given time, or 0.
func (t *ageTable) revisionAt(when time.Time) kv.Revision {
	for _, m := range slices.Backward(t.list()) {
		if !m.Time.After(when) {
			return m.Revision
		}
	}
	return 0
}
