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
	return err == nil && (string(data) == c.Encode() || string(data) == recentByDefault)
}}

// recentByDefault is the setting of a store that was created without a choice, and the only one that an import
// replaces.
const recentByDefault = `{"recent":true}` + "\n"

// Encode returns a valid setting that was chosen, as a directory or a backup stores it.
func (c Compaction) Encode() string {
	field := `"recent":true,"revisions":0`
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
	// saved is the setting as the directory and backups store it. It is empty if the store has no setting, so that the
	// node's default stands in for one.
	saved string
	// isUnsaved is set while the directory has yet to remember the setting.
	isUnsaved bool
}

// chooseHistory sets the history setting of a node that is opening its store, given the result of reading historyFile.
func (c *Core) chooseHistory(isNew bool, data []byte, readErr error) {
	saved := string(data)
	switch explicit := c.config.Compaction; {
	case explicit != Compaction{}:
		saved = explicit.Encode()
	case isNew:
		saved = c.defaultHistory()
	case !errors.Is(readErr, fs.ErrNotExist):
		if setting, err := decodeCompaction(saved); err != nil {
			c.note(warnLevel, "keeping all history because "+files.HistoryFile+" is unreadable: choose a setting",
				"data-dir", c.config.Dir, "error", cmp.Or(readErr, err))
			c.setHistory(setting.Encode())
			return
		}
	}

	c.setHistory(saved)
	c.history.isUnsaved = saved != string(data)
	c.compactor.mayCompact = c.config.Compaction != Compaction{} && c.history.etcdSchedule
}

func (c *Core) defaultHistory() string {
	if c.config.EtcdSchedule {
		return Compaction{KeepAll: true}.Encode()
	}
	return recentByDefault
}

func (c *Core) setHistory(saved string) {
	setting, _ := decodeCompaction(cmp.Or(saved, c.defaultHistory()))
	c.history = retention{Compaction: setting, etcdSchedule: c.config.EtcdSchedule && !setting.Recent, saved: saved}
}

// saveHistory writes the history setting if that is due. A failure doesn't stop the node, because a store on a full
// disk must still open so that keys can be deleted.
func (c *Core) saveHistory(t *task) {
	if !c.history.isUnsaved {
		return
	}

	c.history.isUnsaved = false
	if err := c.writeHistory(t, c.history.saved); err != nil && !errors.Is(err, ErrStopped) {
		c.note(warnLevel, "the directory can't remember how much history to keep", "error", err)
		c.history.isUnsaved = true
	}
}

func (c *Core) writeHistory(t *task, saved string) error {
	storage := c.storage
	return t.do(LogLane, func() error { return storage.WriteOptional(historyFile, []byte(saved)) })
}

// takesHistory reports whether the store would take over the history setting of a backup.
func (c *Core) takesHistory(saved string) bool {
	return saved != "" && saved != recentByDefault && cmp.Or(c.history.saved, c.defaultHistory()) == recentByDefault
}
