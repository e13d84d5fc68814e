package core

import (
	"cmp"
	"errors"
	"io/fs"
	"time"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// A store's history setting is chosen when the store is created or imported, and afterward only by an explicit
// Config.Compaction. The data directory remembers it, and so do backups.

// historyFile holds the history setting of a directory.
var historyFile = files.Optional{Name: files.HistoryFile, IsOwn: func(data []byte) bool {
	c, err := decodeCompaction(string(data))
	return err == nil && string(data) == c.Encode()
}}

// Encode returns a valid setting as a directory or a backup stores it.
func (c Compaction) Encode() string {
	field := `"recent":true`
	switch {
	case c.Age > 0:
		field = say.Sprintf(`"age_ns":%d`, int64(c.Age))
	case c.Revisions > 0:
		field = say.Sprintf(`"revisions":%d`, c.Revisions)
	case c.KeepAll:
		field = `"keep_all":true`
	}
	return "{" + field + "}\n"
}

// decodeCompaction is the inverse of Encode. With an error it returns KeepAll, because a setting that is damaged or
// from a newer version might keep more than any other.
func decodeCompaction(text string) (Compaction, error) {
	saved := files.ParseObject([]byte(text))
	c := Compaction{
		Age: time.Duration(saved.Int("age_ns")), Revisions: saved.Int("revisions"),
		KeepAll: saved.Bool("keep_all"), Recent: saved.Bool("recent"),
	}
	if !saved.IsValid() || saved.HasUnread() || c == (Compaction{}) || c.Validate() != nil {
		return Compaction{KeepAll: true}, errors.New("it contains no setting that this version knows")
	}
	return c, nil
}

// retention is the history setting that a node applies.
type retention struct {
	Compaction
	// etcdSchedule is Config.EtcdSchedule, except with Compaction.Recent, which etcd doesn't have.
	etcdSchedule bool
	// isChosen is false if the store has no setting, so that the node's default stands in for one.
	isChosen bool
	// isUnsaved is set while the directory has yet to remember the setting.
	isUnsaved bool
}

// chooseHistory sets the history setting of a node that is opening its store, given the result of reading historyFile.
func (c *Core) chooseHistory(isNew bool, data []byte, readErr error) {
	explicit := c.config.Compaction
	isExplicit := explicit != Compaction{}
	ownDefault := Compaction{KeepAll: c.config.EtcdSchedule, Recent: !c.config.EtcdSchedule}

	var remembered Compaction
	if !isNew && !errors.Is(readErr, fs.ErrNotExist) {
		var err error
		if remembered, err = decodeCompaction(string(data)); err != nil && !isExplicit {
			c.note(warnLevel, "keeping all history because "+files.HistoryFile+" is unreadable: choose a setting",
				"data-dir", c.config.Dir, "error", cmp.Or(readErr, err))
		}
	}

	setting := cmp.Or(explicit, remembered, ownDefault)
	c.setHistory(setting, isNew || isExplicit || remembered != Compaction{})
	c.history.isUnsaved = isNew || (isExplicit && string(data) != setting.Encode())
	c.compactor.mayCompact = isExplicit && c.history.etcdSchedule
}

func (c *Core) setHistory(setting Compaction, isChosen bool) {
	c.history = retention{Compaction: setting, isChosen: isChosen}
	c.history.etcdSchedule = c.config.EtcdSchedule && !setting.Recent
}

// saveHistory writes the history setting if that is due. A failure doesn't stop the node, because a store on a full
// disk must still open so that keys can be deleted.
func (c *Core) saveHistory(t *task) {
	if !c.history.isUnsaved {
		return
	}

	c.history.isUnsaved = false
	if err := c.writeHistory(t, c.history.Compaction); err != nil && !errors.Is(err, ErrStopped) {
		c.note(warnLevel, "the directory can't remember how much history to keep", "error", err)
		c.history.isUnsaved = true
	}
}

func (c *Core) writeHistory(t *task, setting Compaction) error {
	storage := c.storage
	return t.do(LogLane, func() error { return storage.WriteOptional(historyFile, []byte(setting.Encode())) })
}

// prepareHistory saves the history setting of a backup that is being imported, so that a crash can't leave its data
// with another one. The result must be called when the import has ended. Only the default gives way to a backup's
// setting.
func (c *Core) prepareHistory(t *task, text string) (finish func(isImported bool)) {
	if text == "" || !c.history.Recent || c.config.Compaction.Recent {
		return func(bool) {}
	}

	setting, _ := decodeCompaction(text)
	err := c.writeHistory(t, setting)
	return func(isImported bool) {
		if isImported {
			c.setHistory(setting, true)
		}
		c.history.isUnsaved = err != nil || !isImported
		c.saveHistory(t)
	}
}
