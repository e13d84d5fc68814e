package core

// A Lane is a sequence of jobs. The host runs one job of each lane at a time, so that a snapshot doesn't delay writes.
type Lane int

const (
	// LogLane has the commits and other short jobs.
	LogLane Lane = iota
	// SnapshotLane writes snapshots, and deletes the files that they replace.
	SnapshotLane
	numLanes
)

// A Job reads or writes files.
type Job struct {
	lane Lane
	run  func() error
	done func(error)
	err  error
	// storage, unless it is nil, is asked for its free space at the end of the job.
	storage Storage
	free    int64
}

// Run carries out the job. It waits for Config.Disk, and may run beside any call of the core.
func (j *Job) Run() {
	j.err = j.run()
	if j.storage != nil {
		j.free = j.storage.Free()
	}
}

type jobQueue struct {
	queued []*Job
	// isBusy is set from NextJob until Finish.
	isBusy bool
}

// queue adds a job. Finish passes its error to done.
func (c *Core) queue(lane Lane, run func() error, done func(error)) {
	c.lanes[lane].queued = append(c.lanes[lane].queued, &Job{lane: lane, run: run, done: done})
}

func (c *Core) hasBusyLane() bool { return c.lanes[LogLane].isBusy || c.lanes[SnapshotLane].isBusy }

// HasJob reports whether NextJob would return a job.
func (c *Core) HasJob(lane Lane) bool {
	hasCommit := lane == LogLane && !c.IsStopping() && c.log.hasUnwritten()
	return !c.lanes[lane].isBusy && (hasCommit || len(c.lanes[lane].queued) > 0)
}

// NextJob returns a job that the host must run and then pass to Finish, or nil. A commit has all the writes up to this
// call, so the later the host asks, the fewer syncs it needs.
func (c *Core) NextJob(lane Lane) *Job {
	if !c.HasJob(lane) {
		return nil
	}

	q := &c.lanes[lane]
	if len(q.queued) == 0 { // the other jobs come first, so that no marker is older than the last commit
		c.queueCommit()
	}
	job := q.queued[0]
	q.queued[0] = nil
	q.queued, q.isBusy = q.queued[1:], true

	// With a single lane, no measurement can replace a newer one.
	if lane == LogLane && c.storage != nil && !c.IsStopping() {
		job.storage = c.storage
		c.disk.started++
	}
	return job
}

// Finish takes back a job that has run.
func (c *Core) Finish(job *Job) {
	c.readClock()
	c.lanes[job.lane].isBusy = false
	if job.storage != nil {
		c.setFreeSpace(job.free)
	}
	job.done(job.err)
	c.advance()
}
