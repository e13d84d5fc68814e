package replica

import (
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica/wal"
)

// ForceNewCluster makes a member that is not running the only member of a new cluster, with the data on its
// disk. This is for a cluster that has lost its majority permanently. Raft's guarantees end here:
// entries that only the other members had are gone.
//
// It returns the record that replaces the log. The driver must write it to a new segment, sync
// it, and delete the older segments. Then it starts the member with Open.
//
// The member keeps its whole log, because it can't know which entries are committed.
func ForceNewCluster(config Config, contents DiskContents) (wal.Encoded, error) {
	log, err := contents.recoverLog(config.Wal)
	if err != nil {
		return wal.Encoded{}, err
	}
	if log.Base == nil {
		return wal.Encoded{}, ErrWiped
	}

	r := &Replica{config: config, incarnation: log.Incarnation + 1}
	if err := r.restoreRaft(*log.Base, log.Tail); err != nil {
		return wal.Encoded{}, err
	}

	// Append an entry that makes this member the only voter. It is in force at once (thesis §4.1).
	base := r.node.Base()
	base.Lost = raft.Position{} // no member can supply the lost entries
	only := raft.Configuration{Voters: []raft.ID{config.Raft.ID}}
	base.Entries = append(slices.Clip(base.Entries), raft.Entry{
		Term: base.Term, Index: r.node.Last().Index + 1, Kind: raft.ConfigChange, Data: only.Encode(),
	})
	return log.Writer.Append(base), nil
}
