package timeline

import "github.com/castaway-kv/castaway/raftsim"

// Fault is a lasting fault of one member, or of the link from Member to Peer.
type Fault struct {
	Kind         FaultKind
	Member, Peer uint8
}

// FaultKind says whether a member is down or paused, or a link is blocked.
type FaultKind uint8

// The kinds of lasting faults.
const (
	MemberDown FaultKind = iota
	MemberPaused
	LinkBlocked
)

// currentFaults returns the faults that are in effect in w.
func currentFaults(w *raftsim.World) (faults []Fault) {
	in, ids := w.Inspector(), w.MemberIDs()
	for _, id := range ids {
		switch {
		case in.IsResponsive(id): // the usual case, and cheaper than w.Member
		case !w.Member(id).Up:
			faults = append(faults, Fault{MemberDown, uint8(id), 0})
		case w.Member(id).Paused:
			faults = append(faults, Fault{MemberPaused, uint8(id), 0})
		}

		for _, peer := range ids {
			if in.IsBlocked(id, peer) {
				faults = append(faults, Fault{LinkBlocked, uint8(id), uint8(peer)})
			}
		}
	}
	return faults
}
