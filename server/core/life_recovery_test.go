package core

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/simdisk"
)

// Backups

// readHistory returns the values of the keys at each revision that a store has, oldest first.
func readHistory(state *machine.Machine) (history []string) {
	store := state.Store()
	for revision := max(1, store.Compacted()); revision <= store.Revision(); revision++ {
		response, _ := store.Range(kv.RangeRequest{Key: "a", End: "d", Revision: revision, Target: kv.SortByCreate})
		history = append(history, fmt.Sprint(lists.Map(response.KVs, func(pair kv.KeyValue) string {
			return fmt.Sprintf("%s=%.8q, version %d", pair.Key, pair.Value, pair.Version)
		})))
	}
	return history
}

func (l *life) export() {
	state := l.State()
	l.backups = append(l.backups, backup{
		l.host.export(), lists.Map(l.models, model.clone),
		historySetting{},
		readHistory(state),
		state.Store().ObsoleteBytes(),
	})
	b := &l.backups[len(l.backups)-1]
	b.setting = l.setting
	if l.isSettingUnknown || l.snapshot.imported != nil {
		l.backups = l.backups[:len(l.backups)-1]
	}
}

// forgetRevisions is for a restore that makes no promise about them.
func (l *life) forgetRevisions() {
	stream := l.client.stream
	l.client = newClient()
	l.client.stream = stream
}

// noteRollback is called before a store that has lost writes chooses its revision.
func (l *life) noteRollback() {
	if l.hasJumpedWrongly = l.hasJumpedWrongly || l.skew != 0; l.hasJumpedWrongly {
		l.forgetRevisions()
	}
	l.client.sinceRestore = len(l.client.pairs)
}

func (l *life) replace() {
	l.hasJumpedWrongly = l.hasJumpedWrongly || l.skew != 0
	l.importBackup(l.backups[pickRecent(l, "backup", l.backups)], ReplaceStore)
}

// importBackup reports whether the import has succeeded.
func (l *life) importBackup(b backup, mode ImportMode) bool {
	state := l.load(b.file)
	contents := modelOf(state)
	fits := contents.size() < l.Core.config.Limits.Quota || contents.size() <= l.checked.size()
	takesSetting := !l.setting.isChosen && l.history.Recent && (b.setting.isChosen || b.setting.KeepAll)
	wasSettingUnknown := l.isSettingUnknown
	l.isSettingUnknown = l.isSettingUnknown || takesSetting

	// A backup has several models if it was taken during a write.
	var restored []model
	for _, m := range lists.Map(b.models, model.clone) {
		if m.follow(contents) == nil {
			restored = append(restored, m)
		}
	}
	if len(restored) == 0 {
		l.t.Fatalf("contents: a backup has %s and %d leases, which the store never had", contents, len(contents.leases))
	}

	clear(l.salvageable)
	l.models = slices.Repeat(l.models, len(restored))
	next := 0
	_, err := l.change(func(id uint64) { l.Import(id, state, mode) }, func(m model, _ moment) {
		from := restored[next*len(restored)/len(l.models)]
		next++
		replaceMap(m.keys, from.keys)
		replaceMap(m.leases, from.leases)
		replaceMap(m.users, from.users)
		m.restart(l.now)
	})

	switch isRefused := err != nil && !MayHaveApplied(err); {
	case isRefused && fits && (!l.wasShort || !errors.Is(err, kv.ErrNoSpace)):
		l.t.Fatalf("space: a backup of %d bytes is refused: %v", contents.size(), err)
	case isRefused:
		return false
	case err == nil && takesSetting && !wasSettingUnknown:
		l.setting, l.isSettingUnknown = b.setting, false
	}

	l.noteRestore(b.garbage)
	if history := readHistory(l.machine); err == nil && !slices.Equal(lists.First(history, len(b.history)), b.history) {
		l.t.Fatalf("history: an import has %q instead of %q", history, b.history)
	}
	return err == nil
}

func replaceMap[K comparable, V any](to, from map[K]V) {
	clear(to)
	maps.Copy(to, from)
}

// noteRestore begins to keep track of the history of a store whose contents have been replaced.
func (l *life) noteRestore(garbage int64) {
	l.client.sinceRestore = len(l.client.pairs)
	l.oldestPromised = max(l.oldestPromised, l.Status().Compacted)
	l.garbage[l.Status().Revision] += garbage + l.machine.Store().ObsoleteBytes()
	l.checked = modelOf(l.machine)
}

// loseStore continues from a backup on another disk.
func (l *life) loseStore() {
	b := l.backups[pickRecent(l, "backup", l.backups)]
	isExact := pick(l, "exact copy", false, false, false, true)
	l.client.stream, l.interruption = nil, nil
	l.noteRollback()
	if isExact {
		l.forgetRevisions()
	}

	if pick(l, "how", "import", "restore") == "import" {
		l.create()
		mode := pick(l, "mode", FillNewStore, ReplaceStore)
		if isExact {
			mode = CopyExactly
		}
		if !l.importBackup(b, mode) {
			l.forgetRevisions()
		}
		l.resumeWatch()
		return
	}

	l.useNewDisk()
	state, _ := machine.LoadExport(machine.DefaultConfig(0), bytes.NewReader(b.file))
	if b.setting.Recent && !b.setting.isChosen && pick(l, "without a setting", false, true) { // as from etcd
		state.HistorySetting, b.setting = "", historySetting{}
	}
	bump := SafeRestart
	if isExact {
		bump = 0
	}
	l.offline(func(dir *files.Offline) error { return Restore(dir, state, bump, l.config.Random) })

	l.models, l.setting = lists.Map(b.models, model.clone), b.setting
	l.configure()
	l.start()
	l.finishOpening()
	l.noteRestore(b.garbage)
	l.resumeWatch()
}

// offlineDisk is the store's disk, with the host's clock.
type offlineDisk struct {
	*simdisk.Disk
	host *host
}

func (d offlineDisk) Now() time.Time           { return d.host.systemTime() }
func (d offlineDisk) Sleep(wait time.Duration) { d.host.now = d.host.now.Add(wait) }

// offline runs a command on the directory of the stopped store.
func (l *life) offline(command func(*files.Offline) error) {
	l.disk.Hook = nil
	dir, err := files.OpenOffline(l.config.Dir, offlineDisk{l.disk, l.host}, nil)
	if err == nil {
		err = cmp.Or(command(dir), dir.Close())
	}
	if err != nil {
		l.t.Fatalf("errors: %v", err)
	}
}

// Damage

// damage zeroes a page or changes a byte of the log or the snapshot. The store only notices that when it's next opened.
func (l *life) damage() {
	l.endShortage()
	for l.pass(time.Second); l.log.marked != l.log.synced; { // damage beyond the marker can go unnoticed
		l.pass(time.Second)
	}

	hook := l.disk.Hook
	l.disk.Hook = nil
	paths := listFiles(l.disk, l.config.Dir+"/snapshot")
	paths = append(paths, listFiles(l.disk, l.config.Dir+"/log")...)
	path := pick(l, "file", paths...)
	data, _ := l.disk.ReadFile(path, nil)
	if data = bytes.TrimRight(data, "\x00"); len(data) > 0 {
		at := rapid.IntRange(0, len(data)-1).Draw(l.rapid, "offset")
		if pick(l, "damage", "byte", "page") == "byte" {
			overwrite(l.disk, path, at, []byte{^data[at]})
		} else {
			at -= at % pageSize
			overwrite(l.disk, path, at, make([]byte, min(pageSize, len(data)-at)))
		}
	}
	l.disk.Hook, l.isDamaged = hook, true
	clear(l.salvageable)
}

const pageSize = 4096

func listFiles(disk *simdisk.Disk, path string) (paths []string) {
	names, err := disk.List(path)
	if err != nil {
		return []string{path}
	}
	for _, name := range names {
		paths = append(paths, listFiles(disk, path+"/"+name)...)
	}
	return paths
}

func overwrite(disk *simdisk.Disk, path string, at int, data []byte) {
	file, _ := disk.OpenWriter(path, false)
	_, _ = file.WriteAt(data, int64(at))
	_ = file.SyncAndClose()
}

// repair repairs and opens a damaged store, and continues with what it contains.
func (l *life) repair() {
	l.endShortage()
	l.noteRollback()
	salvages := pick(l, "salvage", true, false)
	l.offline(func(dir *files.Offline) error {
		plan, err := PlanRepair(dir, l.config.Random)
		if err != nil {
			return err
		}
		plan.UseSalvage = salvages
		return plan.Apply()
	})
	l.start()
	l.settle()
	if !l.IsOpen() {
		l.t.Fatalf("damage: the repaired store doesn't open: %v", l.Err())
	}

	store := modelOf(l.machine)
	for key, k := range store.keys {
		if !l.committed[modelWrite{key, k.value}] {
			l.t.Fatalf("damage: %s has the value %.20q, which was never committed", key, k.value)
		}
	}
	for name, isKept := range l.salvageable {
		if want := l.models[0]; salvages && isKept && (store.keys[name] != want.keys[name] || store.users[name] != want.users[name]) {
			l.t.Fatalf("damage: the last change of %s is lost: the store has %s and the users %v", name, store, store.users)
		}
	}

	for id, lease := range store.leases {
		terms := l.machine.Leases().Terms(id)
		lease.isImplicit = terms.IsImplicit
		if terms.RenewedAt != 0 {
			lease.deadline = time.Unix(0, int64(terms.RenewedAt)).Add(lease.ttl)
		}
		store.leases[id] = lease
	}
	store.restart(l.now)
	store.endUnusedLeases()
	l.models, l.isDamaged, l.mayHaveAlarm = []model{store}, false, len(l.Status().Alarms) > 0
	clear(l.salvageable)
	l.noteRestore(0)
}
