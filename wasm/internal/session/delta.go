package session

// DeltaEncoder removes from each frame what the page already has from the previous one. It does
// this for the longest lists, which lose some of their oldest elements and gain a few new ones.
type DeltaEncoder struct {
	story []Line
	logs  map[int][]Entry
}

// Encode replaces lists in the next frame by patches, if these are shorter.
func (t *DeltaEncoder) Encode(f *Frame) {
	if len(f.Members) == 0 {
		return // the page keeps the previous frame
	}
	logs := make(map[int][]Entry, len(f.Members))
	for i := range f.Members {
		m := &f.Members[i]
		logs[m.ID] = m.Log
		if gone, added := diff(t.logs[m.ID], m.Log); len(added) < len(m.Log) {
			m.LogPatch, m.Log = &LogPatch{gone, added}, nil
		}
	}
	story := f.Story
	if gone, added := diff(t.story, story); len(added) < len(story) {
		f.StoryPatch, f.Story = &StoryPatch{gone, added}, nil
	}
	t.story, t.logs = story, logs
}

// diff returns the edit from old to list: the indices to delete and the elements to append.
func diff[T comparable](old, list []T) (gone []int, added []T) {
	for i := range old {
		if len(list) > 0 && old[i] == list[0] {
			list = list[1:]
		} else {
			gone = append(gone, i)
		}
	}
	return gone, list
}
