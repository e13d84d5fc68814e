package raftsim

import "github.com/castaway-kv/castaway/internal/cow"

// OpList is a compressed list of operations that is cheap to clone.
type OpList = cow.Packed[Op, opCodec]

// Recording gives access to the lists in which a world records what its clients observe.
type Recording struct {
	Ops        *OpList
	LeaseEnds  *cow.List[LeaseEnd]
	Holdings   *cow.List[Holding]
	Streams    *cow.List[WatchStream]
	Deliveries *cow.List[Delivery]
}

// Recording returns the world's lists. The caller must not change them.
func (w *World) Recording() Recording {
	return Recording{&w.ops, &w.leaseEnds, &w.holdings, &w.streams, &w.deliveries}
}

// AppliedStamp returns the logical time at which record i of the applied log was first applied.
func (w *World) AppliedStamp(i int) int64 { return w.log.At(i).stamp }
