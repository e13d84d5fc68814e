package core

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/internal/files/simdisk"
)

// TestLife takes a store through everything that can happen to it, and checks these promises after each step. A
// failure begins with the name of the broken one.
//
// Revisions:
//   - The revision never falls. One that a client has seen reads the same forever, or is gone.
//   - A remembered compare-and-swap succeeds only against the write that it saw, and must unless there was a restore.
//   - An open or resumed watch reports every change in order, or ends because its revision is gone.
//
// Expiry:
//   - A lease ends at its deadline, or once it has run for its TTL, and not before. Then no read returns its keys.
//
// Space and history:
//   - A write is refused only if the current keys, the promised history, and the write don't fit, and changes nothing.
//   - The promised history stays readable, and an import replaces no setting that was chosen.
//   - A store that was emptied has no leases, is as small as a new one, and is writable.
//   - A backup loads wherever its keys fit, and a refused import changes nothing.
//
// Shortage:
//   - Without space, inodes, or descriptors, the store serves reads, and it recovers by itself. It opens on a full disk.
//
// Damage:
//   - A repair returns only values that were committed. A salvage keeps the plain writes that followed the damage.
//
// Errors:
//   - No other error occurs.
//
// A store that has lost writes can only avoid their revisions with a correct clock, and an exact copy doesn't try.
func TestLife(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := &life{host: newHost(t, Config{}), rapid: t, client: newClient(), committed: map[modelWrite]bool{}}
		defer l.abandon()
		l.onWatch = l.receive
		l.create()

		actions := actionsOf([]action{
			{5, "put", l.put},
			{3, "put with a ttl", l.putWithTTL},
			{2, "delete", l.delete},
			{3, "swap", l.swap},
			{2, "grant", l.grant},
			{2, "renew", l.renew},
			{1, "revoke", l.revoke},
			{1, "change a user", l.changeUser},
			{1, "fill the quota", l.fillQuota},
			{1, "empty", l.empty},
			{1, "compact", l.compact},
			{1, "defragment", l.defragment},
			{1, "toggle the watch", l.toggleWatch},
			{2, "export", l.export},
			{2, "replace", l.replace},
			{2, "lose the store", l.loseStore},
			{3, "reopen", l.reopen},
			{2, "damage", l.damage},
			{3, "interrupt", l.planInterruption},
			{2, "toggle a shortage", l.toggleShortage},
			{2, "wait", l.wait},
			{2, "set the clock", l.setClock},
			{1, "", l.check},
		})
		for range 3 { // some promises only break after several restarts, and one call takes 30 steps on average
			t.Repeat(actions)
		}
		l.empty()
	})
}

// action is a step of the test. weight says how likely it is.
type action struct {
	weight int
	name   string
	do     func()
}

func actionsOf(list []action) map[string]func(*rapid.T) {
	actions := map[string]func(*rapid.T){}
	for _, a := range list {
		for i := range a.weight {
			actions[a.name+strings.Repeat(" ", i)] = func(*rapid.T) { a.do() }
		}
	}
	return actions
}

// tick is the time between two steps.
const tick = time.Millisecond

// life is a store with everything that the test knows about it.
type life struct {
	*host
	rapid  *rapid.T
	client client

	// models are the states that the store may be in, of which there are several after an unknown outcome. limbo adds
	// those that a restart may still bring, and checked is what the last check has found.
	models, limbo []model
	checked       model
	// numWrites makes the values and the IDs of leases unique.
	numWrites int

	// garbage is the size of the history that each revision has added.
	garbage        map[kv.Revision]int64
	oldestPromised kv.Revision
	// unsureGrowth is that of the writes with an unknown outcome, whose keys may come and expire between two checks.
	unsureGrowth int64
	setting      historySetting
	// isSettingUnknown is set after an import that may have saved a setting without its data.
	isSettingUnknown bool
	// mayHaveAlarm is set once a stand-in for etcd has exceeded its quota.
	mayHaveAlarm bool

	backups []backup
	// hasJumpedWrongly is set once the revision has jumped by a wrong clock.
	hasJumpedWrongly bool

	// shortage names what the store lacks, or is empty. wasShort is set if it has lacked anything since the last check.
	shortage string
	wasShort bool
	// interruption, unless it is nil, happens during the next write, after some operations on the disk.
	interruption      func()
	interruptionDelay int

	isDamaged bool
	committed map[modelWrite]bool
	// salvageable has the keys and users whose last change came after the damage, and depends on nothing.
	salvageable map[string]bool
}

type modelWrite struct{ key, value string }

// historySetting is what a store remembers. It's zero if the store has no setting.
type historySetting struct {
	Compaction
	isChosen bool
}

type backup struct {
	file    []byte
	models  []model
	setting historySetting
	// history has the values of the keys at each revision, oldest first, and garbage is at least its size.
	history []string
	garbage int64
}

func pick[T any](l *life, name string, choices ...T) T {
	return rapid.SampledFrom(choices).Draw(l.rapid, name)
}

// pickRecent prefers the end of a list, because rapid prefers small numbers.
func pickRecent[T any](l *life, name string, list []T) (index int) {
	if len(list) == 0 {
		l.rapid.Skip()
	}
	return len(list) - 1 - rapid.IntRange(0, len(list)-1).Draw(l.rapid, name)
}

func (l *life) moment() moment { return moment{l.now, l.now.Add(l.skew)} }

func (l *life) hostDefault() Compaction {
	return Compaction{KeepAll: l.config.EtcdSchedule, Recent: !l.config.EtcdSchedule}
}

// Time and calls

// advanceUntil takes one step: an operation on the disk, a timer, or else a wait for the next timer or for end.
func (l *life) advanceUntil(end time.Time) bool {
	hasLog, hasSnapshot := l.step(LogLane), l.step(SnapshotLane)
	if hasLog || hasSnapshot || l.wakeIfDue() {
		return true
	}

	left := end.Sub(l.now)
	l.now = l.now.Add(max(0, min(left, l.wakeAt.Sub(l.now))))
	return left > 0
}

// pass lets time pass, and the store do all that it wants to do.
func (l *life) pass(d time.Duration) {
	for end, steps := l.now.Add(d), 0; l.advanceUntil(end); steps++ {
		if steps > 100_000 {
			l.t.Fatalf("errors: the store never rests")
		}
	}
}

// await makes a call and returns its outcome.
func (l *life) await(start func(id uint64)) (kv.Response, error) {
	return l.awaitInterrupted(start, nil)
}

// awaitInterrupted is like await, and calls interrupt after interruptionDelay operations, or else at the end.
func (l *life) awaitInterrupted(start func(id uint64), interrupt func()) (response kv.Response, result error) {
	core, at, end := l.Core, len(l.operations)+l.interruptionDelay, l.now.Add(time.Minute)
	result = ErrStopped // if the store crashes
	l.call(start, func(r kv.Response, err error) { response, result = r, err })

	for l.Core == core && (len(l.pending) > 0 || interrupt != nil) {
		switch {
		case interrupt != nil && (len(l.operations) >= at || len(l.pending) == 0):
			interrupt()
			interrupt = nil
		case l.advanceUntil(end):
		case l.shortage == "descriptors" && l.snapshot.isRunning && l.lacking != nil:
			// A snapshot that can't be undone any more has to wait for them.
			l.lacking, end = nil, end.Add(time.Minute)
		default:
			l.t.Fatalf("shortage: a call gets no reply")
		}
	}
	return response, result
}

// change makes a call that may be interrupted, and updates the models. apply gets the time at which the call began.
func (l *life) change(start func(id uint64), apply func(m model, began moment)) (kv.Response, error) {
	began, core, before, backups := l.moment(), l.Core, l.models, len(l.backups)
	interrupt := l.interruption
	l.interruption = nil
	response, err := l.awaitInterrupted(start, interrupt)

	after := lists.Map(before, model.clone)
	for _, m := range after {
		apply(m, began)
		m.endUnusedLeases()
	}
	if len(l.backups) > backups { // it was taken during the call
		b := &l.backups[backups]
		b.models = append(b.models, lists.Map(after, model.clone)...)
	}

	hasCrashed := l.Core != core
	switch {
	case err == nil:
		l.models = after
	case !MayHaveApplied(err):
		after = nil
	case !hasCrashed && !l.wasShort:
		l.t.Fatalf("errors: without a fault, a write returns %v", err)
	default:
		l.models, l.limbo = slices.Concat(before, after), slices.Concat(l.limbo, lists.Map(after, model.clone))
	}

	for _, m := range after {
		for key, k := range m.keys {
			l.committed[modelWrite{key, k.value}] = true
		}
	}
	if hasCrashed {
		l.finishOpening()
	}
	return response, err
}

// write is change for a request that adds at most growth bytes. It reports whether the request has succeeded.
func (l *life) write(request kv.Request, growth int64, apply func(model, moment), expected ...error) (kv.Response, bool) {
	needed, isStandIn := l.neededSize()+growth, l.config.EtcdSchedule
	exceedsQuota := growth > 0 && needed >= l.Core.config.Limits.Quota
	l.mayHaveAlarm = l.mayHaveAlarm || (exceedsQuota && isStandIn)
	isUnderAlarm := growth > 0 && l.mayHaveAlarm && isStandIn && l.history.KeepAll

	response, err := l.change(func(id uint64) { l.Submit(id, FullAccess, request) }, apply)
	switch {
	case MayHaveApplied(err):
		l.unsureGrowth += 2 * growth // with the deletions
	case err == nil, slices.Contains(expected, err):
	case !errors.Is(err, kv.ErrNoSpace):
		l.t.Fatalf("errors: %.80v returns %v", request, err)
	case !exceedsQuota && !isUnderAlarm && !l.wasShort:
		l.t.Fatalf("space: a write is refused although only %d of %d bytes are needed; the status is %+v",
			needed, l.Core.config.Limits.Quota, l.Status())
	}
	return response, err == nil
}

// The surroundings

func (l *life) wait() { l.pass(pick(l, "time", 3*time.Second, 700*time.Millisecond, 6*time.Second)) }

func (l *life) setClock() {
	const day = 24 * time.Hour
	l.skew = pick(l, "skew", 0, -4*time.Second, 0, 4*time.Second, -60*day, 0, 60*day)
}

// planInterruption makes something happen in the middle of the next write.
func (l *life) planInterruption() {
	l.interruptionDelay = rapid.IntRange(0, 70).Draw(l.rapid, "operations")
	l.interruption = map[string]func(){"crash": l.crash, "export": l.export, "shortage": l.beginShortage}[pick(
		l, "interruption", "shortage", "crash", "export")]
}

func (l *life) toggleShortage() {
	if l.shortage == "" {
		l.beginShortage()
	} else {
		l.endShortage()
	}
}

func (l *life) beginShortage() {
	l.endShortage()
	l.wasShort = true
	lack := func(err error, operations ...string) {
		l.lacking = map[string]error{}
		for _, operation := range operations {
			l.lacking[operation] = err
		}
	}

	switch l.shortage = pick(l, "shortage", "space", "descriptors", "inodes", "disk quota"); l.shortage {
	case "space":
		l.fill(pick[int64](l, "free", 0, 1000, minFreeToShrink+20_000, minFreeToGrow+20_000))
	case "descriptors":
		lack(syscall.EMFILE, "create", "open", "read", "list", "syncdir", "reserve")
	case "inodes":
		lack(syscall.ENOSPC, "create", "mkdir", "reserve")
	default: // which doesn't show in the free space
		lack(syscall.EDQUOT, "write", "allocate", "mkdir", "reserve")
	}
}

func (l *life) endShortage() { l.shortage, l.lacking, l.disk.Capacity = "", nil, 0 }

// Opening

// create starts a new store on a new disk.
func (l *life) create() {
	l.useNewDisk()
	l.configure()
	l.setting.Compaction = cmp.Or(l.setting.Compaction, l.hostDefault())
	l.start()
	l.finishOpening()
}

func (l *life) useNewDisk() {
	l.abandon()
	l.disk = simdisk.New()
	l.endShortage()
	l.models, l.limbo, l.checked, l.salvageable = []model{newModel()}, nil, newModel(), map[string]bool{}
	l.garbage, l.oldestPromised, l.setting = map[kv.Revision]int64{}, 0, historySetting{}
	l.isDamaged, l.isSettingUnknown, l.mayHaveAlarm = false, false, false
}

// configure chooses the host that opens the store next, and its options.
func (l *life) configure() {
	c := Config{Dir: l.config.Dir, Now: l.config.Now, Random: l.config.Random, ElectionTimeout: time.Second}
	switch pick(l, "host", "npm", "server.Open", "serve") {
	case "npm":
		c.KeepDeadlines, c.InOrder, c.InWasm, c.Ballast, c.RequestTimeout = true, true, true, true, time.Hour
	case "server.Open":
		c.KeepDeadlines = true
	default:
		c.EtcdSchedule, c.Ballast = true, true
	}
	c.Limits.Quota = pick[int64](l, "quota", 40_000, 0, 300_000)
	c.SnapshotBytes = pick[int64](l, "SnapshotBytes", 0, 2000)

	settings := []Compaction{{Recent: true}, {KeepAll: true}, {Revisions: 3}}
	if l.shortage == "" && (l.isSettingUnknown || pick(l, "chooses the history", false, true)) {
		c.Compaction = pick(l, "history", settings...)
		l.setting, l.isSettingUnknown = historySetting{c.Compaction, true}, false
	}
	l.config = c
}

// reopen closes the store or cuts its power, and opens it again later.
func (l *life) reopen() {
	if pick(l, "cleanly", true, false) {
		l.Close()
		l.drain()
		l.settle()
		if l.Err() != nil {
			l.t.Fatalf("shortage: closing returns %v", l.Err())
		}
	} else {
		l.cutPower()
	}

	l.now = l.now.Add(pick(l, "downtime", 0, 3*time.Second, 2*time.Hour))
	l.configure()
	l.restart()
	l.finishOpening()
}

func (l *life) crash() {
	l.cutPower()
	l.restart()
}

func (l *life) cutPower() {
	l.losePower(func(n int) int { return rapid.IntRange(0, n-1).Draw(l.rapid, "survives") })
}

func (l *life) restart() {
	if l.shortage == "descriptors" || l.shortage == "disk quota" { // no store can open then
		l.lacking = nil
	}
	l.start()
}

// finishOpening waits until the store is open, and repairs it if necessary.
func (l *life) finishOpening() {
	isWatching := l.client.stream != nil
	l.client.stream = nil
	l.models, l.limbo = append(l.models, l.limbo...), nil
	for _, m := range l.models {
		m.restart(l.now)
	}

	l.settle()
	if _, isDamaged := errors.AsType[*DamagedError](l.Err()); isDamaged && l.isDamaged {
		l.repair()
	}
	if !l.IsOpen() {
		l.t.Fatalf("shortage: the store doesn't open: %v", l.Err())
	}
	if isWatching {
		l.resumeWatch()
	}
}
