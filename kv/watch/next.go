package watch

// FragmentBytes is the size from which a response is split if its watcher allows it. It is
// etcd's limit for a request plus 512 KiB for the rest of the message.
const FragmentBytes = 2 * 1024 * 1024

// Next removes and returns the next response. It returns false if there is none at the
// moment.
func (s *Stream) Next() (Response, bool) {
	for s.queue.len() == 0 {
		if len(s.lagging) == 0 {
			return Response{}, false
		}
		s.catchUp()
	}
	d := s.queue.front()
	if d.watcher == nil {
		defer s.queue.pop()
		return d.response, true
	}
	d.watcher.notifyOnTick = false
	if part, ok := d.split(); ok {
		return part, true
	}
	defer s.queue.pop()
	return d.response, true
}

// split removes and returns the first part of a response that is too long. It returns false
// if the response is short enough or must not be split.
func (d *queuedResponse) split() (Response, bool) {
	if !d.watcher.fragment {
		return Response{}, false
	}
	size := overhead
	for i := range d.response.Events {
		size += eventSize(&d.response.Events[i])
		if i > 0 && size > FragmentBytes {
			part := d.response
			part.Fragment = true
			part.Events, d.response.Events = part.Events[:i:i], part.Events[i:]
			return part, true
		}
	}
	return Response{}, false
}
