package standalone

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"time"

	"github.com/castaway-kv/castaway/server/internal/files"
)

// savedCompaction is the content of files.HistoryFile, in which a directory remembers its Compaction.
type savedCompaction struct {
	Age       time.Duration `json:"age_ns,omitzero"`
	Revisions int64         `json:"revisions,omitzero"`
	KeepAll   bool          `json:"keep_all,omitzero"`
	Recent    bool          `json:"recent,omitzero"`
}

// readCompaction returns what the directory remembers, or the zero value if it has no record.
func readCompaction(dir string) (Compaction, error) {
	if dir == "" {
		return Compaction{}, nil
	}
	data, err := files.ReadFile(dir, files.HistoryFile)
	if errors.Is(err, fs.ErrNotExist) {
		return Compaction{}, nil
	}
	if err != nil {
		return Compaction{}, err
	}

	var saved savedCompaction
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields() // a newer version's setting might keep more
	if err := decoder.Decode(&saved); err != nil {
		return Compaction{}, err
	}
	return Compaction(saved), Compaction(saved).validate()
}

// chooseCompaction replaces the zero Compaction in the node's configuration with the one that applies. An explicit
// setting is saved right away, but the server's default of keeping everything is only saved by the first write, since
// looking at a program's store through castaway serve shouldn't change how that store works.
func (n *Node) chooseCompaction() {
	c := &n.config
	remembered, err := readCompaction(c.Dir)

	switch {
	case c.Compaction != Compaction{}:
		c.EtcdSchedule = c.EtcdSchedule && !c.Compaction.Recent // etcd has no such setting
		n.isCompactionUnsaved = c.Compaction != remembered
		n.saveCompaction()
	case c.EtcdSchedule:
		c.Compaction = Compaction{KeepAll: true}
		n.isCompactionUnsaved = c.Compaction != remembered
	case err != nil:
		c.Compaction = Compaction{KeepAll: true}
		c.Log.Warn("keeping all history because "+files.HistoryFile+" is unreadable; choose a setting to replace it",
			"data-dir", c.Dir, "error", err)
	case remembered != Compaction{}:
		c.Compaction = remembered
	default:
		c.Compaction = Compaction{Recent: true}
	}
}

// saveCompaction makes the directory remember the node's Compaction. A failure doesn't stop the node, because a store
// on a full disk must still open so that keys can be deleted.
func (n *Node) saveCompaction() {
	if !n.isCompactionUnsaved || n.config.Dir == "" {
		return
	}

	data, _ := json.Marshal(savedCompaction(n.config.Compaction)) // can't fail
	if err := files.WriteFile(n.config.Dir, files.HistoryFile, append(data, '\n')); err != nil {
		n.config.Log.Warn("the directory can't remember how much history to keep", "error", err)
		return
	}
	n.isCompactionUnsaved = false
}
