package standalone

import (
	"runtime"
	"time"

	"github.com/castaway-kv/castaway/server/core"
)

// slowJobTime is the duration from which a job of the log is logged, as in etcd.
const slowJobTime = time.Second

// stallTime is how long a job of the log may take until the disk counts as stalled. It is shorter than the request
// timeout, so that health checks fail before requests do.
func (n *Node) stallTime() time.Duration { return n.config.RequestTimeout / 2 }

// runJobs runs the jobs of a lane until the core has stopped.
func (n *Node) runJobs(lane core.Lane) {
	watchdog := time.AfterFunc(core.Never, func() {
		n.config.Log.Error("the disk does not respond: writes will time out until it does",
			"data-dir", n.config.Dir, "waiting", n.stallTime().String())
	})
	defer watchdog.Stop()

	for {
		select {
		case <-n.stopped:
			return
		case <-n.hasJob[lane]:
		}

		n.mu.Lock()
		job := n.core.NextJob(lane)
		n.mu.Unlock()

		for job != nil {
			if lane == core.LogLane && isClosed(n.opened) {
				n.supervise(watchdog, job)
			} else {
				job.Run()
			}

			runtime.Gosched() // requests that only wait for a CPU can then share the next sync
			n.input(func(c *core.Core) {
				c.Finish(job)
				job = c.NextJob(lane)
			})
		}
	}
}

// supervise runs job. If that stalls, watchdog fires.
func (n *Node) supervise(watchdog *time.Timer, job *core.Job) {
	began := max(1, time.Since(n.startTime)) // 0 would mean idle
	n.busySince.Store(int64(began))
	watchdog.Reset(n.stallTime())

	job.Run()
	watchdog.Stop()
	n.busySince.Store(0)

	if took := time.Since(n.startTime) - began; took >= slowJobTime {
		n.config.Log.Warn("slow disk", "data-dir", n.config.Dir, "took", took.String())
	}
}

func (n *Node) openStorage() (_ core.Storage, err error) {
	if n.config.open != nil {
		n.storage, err = n.config.open(n.config.Dir)
	} else {
		n.storage, err = n.config.Open()
	}
	if err != nil {
		return nil, err
	}
	return nativeStorage{n.storage, n.config.OnSync}, nil
}

// nativeStorage adds what only this host can do to a storage.
type nativeStorage struct {
	core.Storage
	onSync func(seconds float64)
}

func (s nativeStorage) Sync() error {
	began := time.Now()
	err := s.Storage.Sync()
	if err == nil && s.onSync != nil {
		s.onSync(time.Since(began).Seconds())
	}
	return err
}
