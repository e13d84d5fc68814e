package figure

import "slices"

// Lanes shows leases, keys and clients over time. All times are in milliseconds.
type Lanes struct {
	// Start is the time at the left edge. What lies before it is cut off.
	Start int64 `json:"start"`
	// End is the time at the right edge.
	End int64 `json:"end"`
	// Lanes lists the lanes from top to bottom.
	Lanes  []Lane  `json:"lanes,omitempty"`
	Arrows []Arrow `json:"arrows,omitempty"`
	// Ticks lists the times to label. A label that would overlap an earlier one is skipped.
	Ticks []int64 `json:"ticks,omitempty"`
	// Description says in words what the figure shows, for screen readers.
	Description string `json:"description"`
}

// Index returns the index of the lane with a name, or -1.
func (f *Lanes) Index(name string) int {
	return slices.IndexFunc(f.Lanes, func(l Lane) bool { return l.Name == name })
}

// Lane is a row of Lanes.
type Lane struct {
	Name string `json:"name"`
	// Dotted draws a dotted line behind the bars, as for a client or a member.
	Dotted bool        `json:"dotted,omitempty"`
	Bars   []Bar       `json:"bars,omitempty"`
	Leases []LeaseSpan `json:"leases,omitempty"`
}

// Bar is a state that lasts for some time.
type Bar struct {
	Kind BarKind `json:"kind"`
	From int64   `json:"from"`
	To   int64   `json:"to"`
	// Labels lists alternative texts, the longest first. The first one that fits is shown.
	Labels []string `json:"labels,omitempty"`
	// Revision is shown before the label, unless it is 0.
	Revision int64 `json:"revision,omitempty"`
	Tone     Tone  `json:"tone,omitempty"`
}

// BarKind says how a bar is drawn.
type BarKind string

// The kinds of bars.
const (
	// ValueBar is a value of a key.
	ValueBar BarKind = "value"
	// DeletedBar is the time after a key's deletion: a cross, and no box.
	DeletedBar BarKind = "deleted"
	// ActiveBar is a client that acts in some role, such as holding a lock.
	ActiveBar BarKind = "active"
	// PausedBar is a client or member that is paused or unreachable. It is hatched.
	PausedBar BarKind = "paused"
	// WaitingBar is a label without a box.
	WaitingBar BarKind = "waiting"
)

// LeaseSpan is a lease over time. Its height is the remaining time, which each renewal refills.
type LeaseSpan struct {
	// Labels is as in Bar.
	Labels []string `json:"labels,omitempty"`
	TTL    int64    `json:"ttl"`
	// Renewals lists the times of the grant and of each keep-alive, in order.
	Renewals []int64 `json:"renewals,omitempty"`
	// To is when the lease ended, or the present.
	To      int64 `json:"to"`
	Expired bool  `json:"expired,omitempty"`
}

// Arrow is a request or a response between two lanes.
type Arrow struct {
	At int64 `json:"at"`
	// From is the index of the lane at the arrow's tail.
	From int `json:"from"`
	// To is the index of the lane at the arrow's head.
	To int `json:"to"`
	// Labels is as in Bar.
	Labels []string `json:"labels,omitempty"`
	// Tone is Muted for a read, and Stale for a request that was rejected, whose arrow ends at a stop.
	Tone Tone `json:"tone,omitempty"`
}
