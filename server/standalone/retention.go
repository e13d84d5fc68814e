package standalone

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
)

// A store's history setting is chosen when the store is created or imported, and afterward only by an explicit
// Config.Compaction. The data directory remembers it, and so do backups.

// historyFile holds the history setting of a directory.
var historyFile = files.Optional{Name: files.HistoryFile, IsOwn: func(data []byte) bool {
	c, err := decodeCompaction(string(data))
	return err == nil && string(data) == c.encode()
}}

// savedCompaction is a Compaction in historyFile or in a backup.
type savedCompaction struct {
	Age       time.Duration `json:"age_ns,omitzero"`
	Revisions int64         `json:"revisions,omitzero"`
	KeepAll   bool          `json:"keep_all,omitzero"`
	Recent    bool          `json:"recent,omitzero"`
}

func (c Compaction) encode() string {
	data, _ := json.Marshal(savedCompaction(c)) // can't fail
	return string(data) + "\n"
}

// decodeCompaction is the inverse of encode. With an error it returns KeepAll, because a setting that is damaged or
// from a newer version might keep more than any other.
func decodeCompaction(text string) (Compaction, error) {
	var saved savedCompaction
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := cmp.Or(decoder.Decode(&saved), Compaction(saved).validate()); err != nil {
		return Compaction{KeepAll: true}, err
	}
	if saved == (savedCompaction{}) {
		return Compaction{KeepAll: true}, errors.New("it contains no setting")
	}
	return Compaction(saved), nil
}

// retention is the history setting that a node applies. It is never modified.
type retention struct {
	Compaction
	// etcdSchedule is Config.EtcdSchedule, except with Compaction.Recent, which etcd doesn't have.
	etcdSchedule bool
	// isChosen is false if the store has no setting, so that the node's default stands in for one.
	isChosen bool
}

// history returns the node's history setting, which an import can replace.
func (n *Node) history() *retention { return n.retention.Load() }

// KeepsAllHistory reports whether the node never compacts by itself.
func (n *Node) KeepsAllHistory() bool { return n.history().KeepAll }

// chooseHistory sets the history setting of a node that is opening its store.
func (n *Node) chooseHistory(isNew bool) {
	c := &n.config
	isExplicit := c.Compaction != Compaction{}
	ownDefault := Compaction{KeepAll: c.EtcdSchedule, Recent: !c.EtcdSchedule}

	var remembered Compaction
	data, readErr := files.At(c.Dir, osdisk.Disk{}).ReadOptional(historyFile)
	if !isNew && !errors.Is(readErr, fs.ErrNotExist) {
		var err error
		if remembered, err = decodeCompaction(string(data)); err != nil && !isExplicit {
			c.Log.Warn("keeping all history because "+files.HistoryFile+" is unreadable: choose a setting",
				"data-dir", c.Dir, "error", cmp.Or(readErr, err))
		}
	}

	setting := cmp.Or(c.Compaction, remembered, ownDefault)
	n.setHistory(setting, isNew || isExplicit || remembered != Compaction{})
	n.compactor.mayCompact.Store(isExplicit && n.history().etcdSchedule)
	n.isHistoryUnsaved.Store(isNew || (isExplicit && string(data) != setting.encode()))
	n.saveHistory()
}

func (n *Node) setHistory(c Compaction, isChosen bool) {
	n.retention.Store(&retention{c, n.config.EtcdSchedule && !c.Recent, isChosen})
}

// saveHistory writes the history setting if that is due. A failure doesn't stop the node, because a store on a full
// disk must still open so that keys can be deleted.
func (n *Node) saveHistory() {
	if !n.isHistoryUnsaved.Swap(false) {
		return
	}
	if err := files.At(n.config.Dir, osdisk.Disk{}).WriteOptional(historyFile, []byte(n.history().encode())); err != nil {
		n.config.Log.Warn("the directory can't remember how much history to keep", "error", err)
		n.isHistoryUnsaved.Store(true)
	}
}

// prepareHistory saves the history setting of a backup that is being imported, so that a crash can't leave its data
// with another one. The result must be called when the import has ended. Only the default gives way to a backup's
// setting.
func (n *Node) prepareHistory(setting string) (finish func(isImported bool)) {
	if setting == "" || !n.history().Recent || n.config.Compaction.Recent {
		return func(bool) {}
	}

	c, _ := decodeCompaction(setting)
	err := files.At(n.config.Dir, osdisk.Disk{}).WriteOptional(historyFile, []byte(c.encode()))
	return func(isImported bool) {
		if isImported {
			n.setHistory(c, true)
			n.startCompactionTimer()
		}
		n.isHistoryUnsaved.Store(err != nil || !isImported)
		n.saveHistory()
	}
}
