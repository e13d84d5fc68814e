// Package throttle logs events that clients can cause at any rate. It bounds the lines and the memory, but counts every
// event.
//
// An event is logged at once. Its repeats are counted, and logged as one line at the end of the Interval. If a message
// comes with too many different values, the further events are grouped by fewer attributes, so that a flood of one
// kind hides no other. The line of such a group shows the other values of its last event:
//
//	msg="a login has failed" user=root last-remote-addr=10.0.0.99 count=83
package throttle

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"
)

const (
	// Interval is the longest time until an event is logged.
	Interval = 10 * time.Second
	// maxGroups bounds the groups of one tier in an Interval. Each group causes at most two lines.
	maxGroups = 16
	// maxValueLength bounds a value, which a client may have chosen, in characters.
	maxValueLength = 500
)

// Log is a log with a bounded rate. It is safe for concurrent use.
type Log struct {
	out *slog.Logger

	mu sync.Mutex
	// groups holds those of the current Interval, in order of creation, and tiers finds them by their shared values.
	groups []*group
	tiers  map[tier]map[string]*group
	// timer ends the Interval. It is nil if there are no groups.
	timer *time.Timer
}

// tier holds the groups of a message whose events agree on the same number of leading attributes.
type tier struct {
	message string
	shared  int
}

// group counts the events that have not been logged yet.
type group struct {
	tier
	level slog.Level
	count int
	last  []slog.Attr
}

// New returns a Log that writes to out. Call Flush after the last event.
func New(out *slog.Logger) *Log { return &Log{out: out, tiers: map[tier]map[string]*group{}} }

// Info is like slog.Info. message must be a constant, and args must begin with the attributes that matter most.
func (l *Log) Info(message string, args ...any) { l.Add(slog.LevelInfo, message, args) }

// Warn is Info for a warning.
func (l *Log) Warn(message string, args ...any) { l.Add(slog.LevelWarn, message, args) }

// Add is Info for any level.
func (l *Log) Add(level slog.Level, message string, args []any) {
	if !l.out.Enabled(context.Background(), level) {
		return
	}
	attrs := slog.Group("", args...).Value.Group()
	for i, a := range attrs {
		if kind := a.Value.Kind(); kind == slog.KindString || kind == slog.KindAny {
			attrs[i] = slog.String(a.Key, fmt.Sprintf("%.*s", maxValueLength, a.Value))
		}
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if l.timer == nil {
		l.timer = time.AfterFunc(Interval, l.Flush)
	}

	// The last tier always has room, because all its events are one group.
	for t := (tier{message, len(attrs)}); ; t.shared-- {
		if l.tiers[t] == nil {
			l.tiers[t] = map[string]*group{}
		}
		groups := l.tiers[t]
		values := fmt.Sprintf("%q", attrs[:t.shared])

		if g := groups[values]; g != nil {
			g.count++
			g.last = attrs
			return
		}
		if len(groups) < maxGroups {
			groups[values] = &group{tier: t, level: level}
			l.groups = append(l.groups, groups[values])
			l.write(level, message, attrs, 1)
			return
		}
	}
}

// Flush logs the events that have only been counted, and ends the Interval.
func (l *Log) Flush() {
	l.mu.Lock()
	defer l.mu.Unlock()

	for _, g := range l.groups {
		for i := g.shared; i < len(g.last); i++ {
			g.last[i].Key = "last-" + g.last[i].Key
		}
		if g.count > 0 {
			l.write(g.level, g.message, g.last, g.count)
		}
	}

	if l.timer != nil {
		l.timer.Stop()
	}
	l.groups = nil
	l.timer = nil
	clear(l.tiers)
}

func (l *Log) write(level slog.Level, message string, attrs []slog.Attr, count int) {
	l.out.LogAttrs(context.Background(), level, message, append(attrs, slog.Int("count", count))...)
}
