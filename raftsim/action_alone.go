package raftsim

import "github.com/castaway-kv/castaway/replica"

// ForceNewCluster restarts a member as the only one of a new cluster, with its own data, like
// etcd's flag --force-new-cluster. It is the last resort of an operator whose cluster has lost its
// majority for good. What only the other members had is gone, and they must never come back.
type ForceNewCluster struct{ Member Target }

func (a ForceNewCluster) String() string { return "force-new-cluster " + a.Member.String() }

func (a ForceNewCluster) validate(c *Config) error { return a.Member.validate(c) }

func (a ForceNewCluster) do(w *World) Cause {
	return w.onMember(a.Member, func(h *host) Cause {
		if h.dead != nil {
			return CauseDead
		}
		w.done(ForceNewCluster{Target(h.id)})
		if h.replica != nil {
			w.stop(h)
		}
		if err := w.separate(h); err != nil {
			w.refuse(h, err)
			return NoCause
		}
		h.offline = w.readOffline(h)
		before := h.cluster
		w.foundCluster(h.offline.Members(), w.commonWith(h))
		w.disown(before, h.offline.Last().Index)
		w.start(h)
		return NoCause
	})
}

func (a ForceNewCluster) retarget(rename func(Target) Target) Action {
	a.Member = a.Member.rename(rename)
	return a
}

// separate rewrites the disk of a stopped member for a cluster of its own.
func (w *World) separate(h *host) error {
	_, opening, err := w.openAsIs(h)
	if err != nil {
		return err
	}
	if opening.SnapshotErr != nil {
		return opening.SnapshotErr
	}
	found, err := h.storage.found()
	if err != nil {
		return err
	}
	log, err := replica.ForceNewCluster(w.replicaConfig(h), found)
	if err != nil {
		return err
	}
	return h.storage.replaceLog(log)
}
