package raftsim

import (
	"errors"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/replica"
)

// CorruptValue flips a bit in the value of a key, only in the store of one member. The member then
// saves a snapshot, so that the wrong value is still there after a restart. No replication survives
// that; Config.CorruptCheckTime makes members find it.
type CorruptValue struct {
	Member Target
	Key    string
}

func (a CorruptValue) String() string {
	return "disk " + a.Member.String() + " corrupt-value " + kv.Quote(a.Key)
}

func (a CorruptValue) validate(c *Config) error {
	if a.Key == "" {
		return errors.New("disk: corrupt-value needs a key")
	}
	return a.Member.validate(c)
}

func (a CorruptValue) do(w *World) Cause {
	return w.onMember(a.Member, func(h *host) Cause {
		switch {
		case h.replica == nil:
			return CauseDown
		case !h.up():
			return CausePaused
		case !w.config.BeyondModel:
			return CauseModel
		case !h.replica.Store().Corrupt(a.Key):
			return CauseEmpty
		}
		w.emit(Event{Kind: ActionDone, Member: h.id, Action: CorruptValue{Target(h.id), a.Key}})
		w.allowBeyondModel(h, "a value in its store has changed by itself")
		w.checks.corrupted = true
		w.drive(h, replica.TakeSnapshot{})
		return NoCause
	})
}

func (a CorruptValue) retarget(rename func(Target) Target) Action {
	a.Member = a.Member.rename(rename)
	return a
}
