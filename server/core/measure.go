package core

import (
	"math"
	"time"
)

// unknownSpace is the free space of a disk that doesn't tell.
const unknownSpace = math.MaxInt64

// measurementInterval is how often the node measures the free space, because other programs can fill the disk too.
const measurementInterval = 250 * time.Millisecond

// diskSpace is what the node knows about the free space. Each job of LogLane ends with a measurement.
type diskSpace struct {
	free       int64
	measuredAt time.Duration
	// started and finished count the measurements.
	started, finished int
	// refusesGrowth is set while no put fits, except if a snapshot has only borrowed the space.
	refusesGrowth bool
}

// setFreeSpace takes the result of a measurement.
func (c *Core) setFreeSpace(free int64) {
	if free > c.disk.free && c.snapshot.isRunning { // a write may be waiting for the files that it is deleting
		c.progressAt = c.clock.now
	}
	c.disk.free, c.disk.measuredAt = free, c.clock.now
	c.disk.finished++

	wasFull := c.disk.refusesGrowth
	c.disk.refusesGrowth = c.isDiskFull() || (free < minFreeToGrow && (wasFull || !c.snapshot.isRunning))
	switch isFull := c.disk.refusesGrowth; {
	case isFull && !wasFull:
		c.note(errorLevel, "the disk is full: puts fail until there is space again",
			"data-dir", c.config.Dir, "free-bytes", free)
	case wasFull && !isFull:
		c.note(infoLevel, "the disk has space again", "data-dir", c.config.Dir, "free-bytes", free)
	}
}

// isMeasurementOld reports whether a write must wait for a new measurement, as after an idle time in WebAssembly.
func (c *Core) isMeasurementOld() bool {
	isBusy := c.disk.started > c.disk.finished // behind a slow job, the write would wait anyway
	return c.config.Dir != "" && !isBusy && c.clock.now-c.disk.measuredAt > 2*measurementInterval
}

// measureSpace makes sure that another measurement starts.
func (c *Core) measureSpace() {
	if len(c.lanes[LogLane].queued) == 0 && !c.log.hasUnwritten() {
		c.queue(LogLane, func() error { return nil }, func(error) {})
	}
}

// awaitMeasurement returns after a new measurement.
func (c *Core) awaitMeasurement(t *task) error { return t.do(LogLane, func() error { return nil }) }

// measureRegularly is the task that notices what other programs do to the disk. In WebAssembly, it rests unless the
// node is waiting for space.
func (c *Core) measureRegularly(t *task) {
	isNeeded := func() bool { return !c.config.InWasm || c.disk.free < minFreeToGrow || c.snapshot.isRunning }
	for t.until(isNeeded) == nil && t.sleep(measurementInterval) == nil {
		c.measureSpace()
	}
}
