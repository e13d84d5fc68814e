package throttle

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
)

// Floods with ever new values take few lines, hide no other event, and are counted completely.
func TestFlood(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		l := New(slog.New(slog.NewTextHandler(&out, nil)))
		const n = 1000
		for i := range n {
			l.Warn("login", "user", "guest", "from", i)
		}
		for i := range n {
			l.Warn("login", "user", "root", "from", 7)
			l.Warn("login", "user", fmt.Sprint(i, strings.Repeat("x", 5*maxValueLength)), "from", 8)
		}
		l.Info("other")
		synctest.Sleep(Interval)

		lines, total := 0, 0
		for line := range strings.Lines(out.String()) {
			var count int
			if _, err := fmt.Sscan(line[strings.LastIndex(line, "=")+1:], &count); err != nil || len(line) > 2*maxValueLength {
				t.Errorf("%v: %s", err, line)
			}
			lines++
			total += count
		}
		if lines > 3*maxGroups || total != 3*n+1 || len(l.groups)+len(l.tiers) > 0 {
			t.Errorf("%d lines count %d events, and %d groups remain", lines, total, len(l.groups))
		}
		for _, want := range []string{"user=root from=7 count=1\n", "user=root last-from=7 count=999\n", "INFO msg=other"} {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%q is missing in %s", want, &out)
			}
		}
	})
}
