package display

import (
	"fmt"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Faults lists the faults from which member v of w suffers now, such as "disk full" or "clock 50% fast". Both the marks
// beside a member and the remark below its log show this list, so each text must be short and name its subject.
func Faults(w *raftsim.World, v *raftsim.MemberView) (list []string) {
	// Every clock may be off by half of the cluster's drift without any fault.
	hasWrongRate := 2*max(v.ClockRate, -v.ClockRate) > w.Config().Clocks.Drift
	disk := &v.Disk

	for _, fault := range []struct {
		applies bool
		text    string
	}{
		{v.Paused, "paused"},
		{v.Dead, "can’t start"},
		{hasWrongRate, "clock " + trace.FormatClockRate(v.ClockRate)},
		{v.ClockJumps != 0, "clock " + trace.FormatClockJump(v.ClockJumps)},
		{disk.Limited && disk.Free == 0, "disk full"},
		{disk.Limited && disk.Free > 0, "disk has " + unit.FormatSize(disk.Free) + " free"},
		{disk.Slow > 1, fmt.Sprintf("disk %d× slower", disk.Slow)},
		{disk.NextSyncFails, "next fsync fails"},
		{disk.NextSyncLost, "next fsync is lost"},
		{disk.Unreadable > 0, english.Count(disk.Unreadable, "sector") + " unreadable"},
		{disk.Differing > 0, english.Count(disk.Differing, "sector") + " damaged"},
	} {
		if fault.applies {
			list = append(list, fault.text)
		}
	}
	return list
}
