package raftsim

import "github.com/castaway-kv/castaway/raftsim/internal/disk"

// CopyDisk copies the files of a member, as a backup of its data directory does. Only the newest
// copy is kept.
type CopyDisk struct{ Member Target }

func (a CopyDisk) String() string { return "disk " + a.Member.String() + " copy" }

func (a CopyDisk) validate(c *Config) error { return a.Member.validate(c) }

func (a CopyDisk) do(w *World) Cause {
	return w.onDisk(a.Member, a, func(h *host) { h.storage.copied = h.storage.copy() })
}

func (a CopyDisk) retarget(rename func(Target) Target) Action {
	a.Member = a.Member.rename(rename)
	return a
}

// RevertDisk replaces the files of a member by their copy, and ends its process first if it is
// running. At its next start, the member has forgotten everything since then, and does not know it.
type RevertDisk struct{ Member Target }

func (a RevertDisk) String() string { return "disk " + a.Member.String() + " revert" }

func (a RevertDisk) validate(c *Config) error { return a.Member.validate(c) }

func (a RevertDisk) do(w *World) Cause {
	return w.onMember(a.Member, func(h *host) Cause {
		switch {
		case h.storage.copied == nil:
			return CauseNoCopy
		case h.dead != nil:
			return CauseDead
		}
		w.emit(Event{Kind: ActionDone, Member: h.id, Action: RevertDisk{Target(h.id)}})
		if h.replica != nil {
			w.stop(h)
		}
		h.storage.revert()
		h.offline = w.readOffline(h)
		return NoCause
	})
}

func (a RevertDisk) retarget(rename func(Target) Target) Action {
	a.Member = a.Member.rename(rename)
	return a
}

// copy returns a disk with the files as a process reads them. Unreadable sectors become zeros.
func (s *storage) copy() *disk.Disk {
	var c disk.Disk
	for _, name := range s.disk.List("") {
		data, _ := s.disk.Read(name)
		_ = c.Append(name, data) // it has no limit
	}
	c.BeginSync("")
	c.EndSync("")
	return &c
}

// revert puts the copy in the place of the disk.
func (s *storage) revert() {
	if s.replaced == nil {
		before := s.disk.Clone()
		before.ClearFaults() // repair must not bring back a fault that has ended since
		s.replaced = &before
	}
	s.harmed = true
	s.disk.ReplaceFiles(s.copied)
}

// repair gives the member back what its disk has lost.
func (s *storage) repair() {
	if s.replaced != nil {
		s.disk.ReplaceFiles(s.replaced)
	}
	s.disk.Repair()
}
