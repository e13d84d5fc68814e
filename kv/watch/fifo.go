package watch

// fifo is a first-in, first-out queue. The zero value is empty.
type fifo[T any] struct {
	items []T
	// head is the index of the oldest item.
	head int
}

// maxIdleCapacity is the largest array that an empty fifo keeps, so that a burst does not occupy memory forever.
const maxIdleCapacity = 64

// all returns the items, the oldest first. The slice is valid until the queue changes.
func (q *fifo[T]) all() []T { return q.items[q.head:] }

// len returns the number of items.
func (q *fifo[T]) len() int { return len(q.items) - q.head }

// front returns the oldest item. The queue must not be empty.
func (q *fifo[T]) front() T { return q.items[q.head] }

// push adds the newest item.
func (q *fifo[T]) push(item T) {
	// If more than half of a full array has been popped, move the items to its start instead of growing it.
	if len(q.items) == cap(q.items) && q.head > q.len() {
		n := copy(q.items, q.all())
		clear(q.items[n:])
		q.items = q.items[:n]
		q.head = 0
	}
	q.items = append(q.items, item)
}

// pop removes and returns the oldest item. The queue must not be empty.
func (q *fifo[T]) pop() (item T) {
	item, q.items[q.head] = q.items[q.head], item // item is zero, so this also clears the slot
	q.head++
	if q.len() > 0 {
		return item
	}

	q.items = q.items[:0]
	q.head = 0
	if cap(q.items) > maxIdleCapacity {
		q.items = nil
	}
	return item
}

// clone returns a copy of the queue that shares no array with it.
func (q *fifo[T]) clone() fifo[T] { return fifo[T]{items: append([]T(nil), q.all()...)} }
