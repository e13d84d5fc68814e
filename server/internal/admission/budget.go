package admission

import (
	"cmp"
	"container/list"
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"
)

const (
	// CheckInterval is how often a Budget with waiters measures the progress of its connections.
	CheckInterval = 3 * time.Second
	// maxDrainChecks is the number of check intervals in which a client must be on course to transfer all that it
	// holds. A slower client counts as stalled.
	maxDrainChecks = 20
	// MaxStalledChecks is the number of check intervals for which the requests of a stalled connection keep waiting.
	MaxStalledChecks = 10
)

var (
	// ErrExhausted reports that too many requests are waiting, or that their connection has stalled.
	ErrExhausted = errors.New("admission: the budget is exhausted")
	// ErrStopping reports that a request would have had to wait while the server is stopping.
	ErrStopping = errors.New("admission: the server is stopping")
)

// Limits are the amounts of a resource that a Budget grants.
type Limits struct {
	// Total is the amount at which further requests must wait. The last grant may exceed it, so no request is too
	// large.
	Total int64
	// Share is the most that one connection holds, unless it is all in one grant.
	Share int64
	// Guaranteed is the amount that each connection may hold even if Total is exhausted.
	Guaranteed int64
	// WaiterHolds is how much of its amount a request can take up while it still waits, and AllWaitersHold limits the
	// sum of that. Beyond it, each connection may only have one waiter.
	WaiterHolds, AllWaitersHold int64
}

// Budget shares a resource among connections. The requests of one connection are granted in order, and the connection
// that wants the least goes first. A nil Budget grants everything, and so does any Budget to a nil connection.
type Budget struct {
	limits Limits

	mu       sync.Mutex
	used     int64
	accounts map[*Conn]*account
	// waiting holds the accounts that have waiters, in order of arrival.
	waiting []*account
	// waitersHold is the amount that the waiters can take up; see Limits.WaiterHolds.
	waitersHold int64
	// timer is not nil while a progress check is due.
	timer    *time.Timer
	stopping bool
}

// account is one connection's part of a Budget. The Budget's mutex protects it.
type account struct {
	budget *Budget
	conn   *Conn
	closed bool
	// held is the sum of the connection's grants, and wanted that of its waiters in queue.
	held, wanted int64
	queue        list.List
	// pending is the part of held that is only released once the client reads or sends. lastPending is its value at
	// the last check, and progress is the amount that the client has transferred since.
	pending, lastPending, progress int64
	// stalledChecks is the number of consecutive checks that found too little progress.
	stalledChecks int
}

// waiter is a request for an amount. result receives nil when it is granted.
type waiter struct {
	amount int64
	// committed is set if the request has taken effect, so that it must not fail while the connection is open.
	committed bool
	result    chan error
}

// Grant is an amount taken from a Budget. The zero Grant holds nothing. Of the copies of a Grant, only one may be used.
type Grant struct {
	account *account
	amount  int64
	pending bool
}

// NewBudget returns a Budget with the given limits.
func NewBudget(l Limits) *Budget { return &Budget{limits: l, accounts: map[*Conn]*account{}} }

// TryAcquire takes an amount for c if that is possible without waiting.
func (b *Budget) TryAcquire(c *Conn, amount int64) (Grant, bool) {
	if b == nil || c == nil {
		return Grant{}, true
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	a := b.account(c)
	if a.queue.Len() > 0 || !a.fits(amount) {
		return Grant{}, false
	}

	a.add(amount)
	return Grant{account: a, amount: amount}, true
}

// Acquire waits for an amount. It fails with ErrExhausted, ErrStopping, net.ErrClosed or the context's error.
func (b *Budget) Acquire(ctx context.Context, c *Conn, amount int64) (Grant, error) {
	return b.acquire(ctx, c, amount, false)
}

// AcquireCommitted is Acquire for the response to a request that has taken effect. An error would tell the client
// otherwise, so it only fails if the context or the connection ends.
func (b *Budget) AcquireCommitted(ctx context.Context, c *Conn, amount int64) (Grant, error) {
	return b.acquire(ctx, c, amount, true)
}

func (b *Budget) acquire(ctx context.Context, c *Conn, amount int64, committed bool) (Grant, error) {
	if g, ok := b.TryAcquire(c, amount); ok {
		return g, nil
	}

	w := &waiter{amount, committed, make(chan error, 1)}
	b.mu.Lock()
	a := b.account(c)
	place := a.enqueue(w)
	b.mu.Unlock()

	var err error
	select {
	case err = <-w.result:
	case <-ctx.Done():
		b.mu.Lock()
		if len(w.result) == 0 { // otherwise it was resolved in the meantime, and that result stands
			a.resolve(place, ctx.Err())
			b.wake()
		}
		b.mu.Unlock()
		err = <-w.result
	}

	if err != nil {
		return Grant{}, err
	}
	return Grant{account: a, amount: amount}, nil
}

// Stop ends all waiting, now and in the future: AcquireCommitted succeeds, and Acquire fails with ErrStopping.
func (b *Budget) Stop() {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()

	b.stopping = true
	if b.timer != nil {
		b.timer.Stop()
	}
	b.wake()
}

// account returns c's account, which it opens if necessary.
func (b *Budget) account(c *Conn) *account {
	a := b.accounts[c]
	if a == nil {
		a = &account{budget: b, conn: c}
		b.accounts[c] = a
		context.AfterFunc(c.closed, func() {
			b.mu.Lock()
			defer b.mu.Unlock()
			delete(b.accounts, c)
			a.close()
			b.wake()
		})
	}
	return a
}

// close fails the account's waiters, and releases its pending grants, because gRPC abandons the buffers of a closed
// connection. The other grants stand for work that is still going on.
func (a *account) close() {
	a.closed = true
	a.add(-a.pending)
	a.pending = 0
	for a.queue.Len() > 0 {
		a.resolve(a.queue.Front(), net.ErrClosed)
	}
}

func (a *account) add(amount int64) {
	a.held += amount
	a.budget.used += amount
}

// fits reports whether the limits allow a further amount.
func (a *account) fits(amount int64) bool {
	l := a.budget.limits
	isGuaranteed := a.held+amount <= l.Guaranteed
	isWithinShare := a.held == 0 || a.held+amount <= l.Share
	return isGuaranteed || (isWithinShare && a.budget.used < l.Total)
}

// enqueue adds a waiter, which may be resolved at once.
func (a *account) enqueue(w *waiter) *list.Element {
	b := a.budget
	place := a.queue.PushBack(w)
	a.wanted += w.amount
	b.waitersHold += min(w.amount, b.limits.WaiterHolds)

	switch {
	// A connection's first waiter is exempt from AllWaitersHold.
	case a.queue.Len() == 1:
		b.waiting = append(b.waiting, a)
	case b.waitersHold > b.limits.AllWaitersHold && !w.committed:
		a.resolve(place, ErrExhausted)
	}
	if a.closed {
		// Closing again fails the new waiter.
		a.close()
	}

	b.wake()
	if b.timer == nil && len(b.waiting) > 0 {
		b.startInterval()
	}
	return place
}

// resolve removes a waiter, and grants its amount if err is nil.
func (a *account) resolve(place *list.Element, err error) {
	b := a.budget
	w := a.queue.Remove(place).(*waiter)
	a.wanted -= w.amount
	b.waitersHold -= min(w.amount, b.limits.WaiterHolds)

	if a.queue.Len() == 0 {
		i := slices.Index(b.waiting, a)
		b.waiting = slices.Delete(b.waiting, i, i+1)
	}
	if err == nil {
		a.add(w.amount)
	}
	w.result <- err
}

// wake resolves all waiters that need not wait any longer.
func (b *Budget) wake() {
	for {
		// Of the accounts whose first waiter is ready, take the one that wants the least.
		var next *account
		for _, a := range b.waiting {
			ready := b.stopping || a.fits(a.queue.Front().Value.(*waiter).amount)
			if ready && (next == nil || a.held+a.wanted < next.held+next.wanted) {
				next = a
			}
		}
		if next == nil {
			return
		}

		first := next.queue.Front()
		if w := first.Value.(*waiter); w.committed || next.fits(w.amount) {
			next.resolve(first, nil)
		} else {
			// A waiter that does not fit is only ready because the Budget is stopping.
			next.resolve(first, ErrStopping)
		}
	}
}

// startInterval begins a measurement of progress.
func (b *Budget) startInterval() {
	for _, a := range b.accounts {
		a.lastPending = a.pending
		a.progress = 0
		// Without a timer there was a gap in the checks, so earlier stalls don't count.
		if b.timer == nil {
			a.stalledChecks = 0
		}
	}

	b.timer = time.AfterFunc(CheckInterval, func() {
		b.mu.Lock()
		victims := b.check()
		if len(b.waiting) > 0 {
			b.startInterval()
		} else {
			b.timer = nil
		}
		b.mu.Unlock()

		for _, c := range victims {
			c.gate.warn("closed a connection that had stalled in the middle of large requests or responses", c)
		}
	})
}

// check ends a measurement of progress. It closes and returns some of the stalled connections: the largest ones, until
// there is room for the waiters of other connections, and those whose own waiters can't be failed.
func (b *Budget) check() (victims []*Conn) {
	var stalled []*account
	for _, a := range b.accounts {
		// An amount only counts if it was pending at both ends of the interval.
		if a.progress*maxDrainChecks < min(a.pending, a.lastPending) {
			a.stalledChecks++
			stalled = append(stalled, a)
		} else {
			a.stalledChecks = 0
		}
	}

	var needed int64 // by connections that have not stalled
	for _, a := range b.waiting {
		if a.stalledChecks == 0 && b.used >= b.limits.Total {
			needed += min(a.wanted, b.limits.Share)
		}
	}

	slices.SortFunc(stalled, func(x, y *account) int { return cmp.Compare(y.pending, x.pending) })
	for _, a := range stalled {
		inTheWay := needed > 0 && b.used+needed > b.limits.Total
		hasTimedOut := a.stalledChecks >= MaxStalledChecks
		if inTheWay || (hasTimedOut && !a.failWaiters()) {
			a.conn.abort() // first, so that its grants are out of use before a waiter gets them
			a.close()
			victims = append(victims, a.conn)
		}
	}

	b.wake()
	return victims
}

// failWaiters fails the account's waiters with ErrExhausted. It returns false if it meets a committed one.
func (a *account) failWaiters() bool {
	for a.queue.Len() > 0 {
		if a.queue.Front().Value.(*waiter).committed {
			return false
		}
		a.resolve(a.queue.Front(), ErrExhausted)
	}
	return true
}

// SetPending says whether the grant is waiting for the client to read or send, rather than for the server. Only such
// grants make a connection count as stalled.
func (g *Grant) SetPending(pending bool) {
	a := g.account
	if a == nil {
		return
	}

	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()

	switch {
	case g.pending == pending:
	case !a.closed && pending:
		a.pending += g.amount
	case !a.closed:
		a.pending -= g.amount
	case pending: // as if the account had been closed afterwards
		a.add(-g.amount)
		a.budget.wake()
	default: // closing the account has released it
		g.amount = 0
	}
	g.pending = pending
}

// Progress reports that the client has read or sent an amount.
func (g *Grant) Progress(amount int64) {
	if a := g.account; a != nil {
		a.budget.mu.Lock()
		defer a.budget.mu.Unlock()
		a.progress += amount
	}
}

// Release returns the amount to the Budget. A pending grant counts as progress. Further calls have no effect.
func (g *Grant) Release() {
	a := g.account
	if a == nil {
		return
	}

	a.budget.mu.Lock()
	defer a.budget.mu.Unlock()

	// A pending grant of a closed account was released by the closing.
	if !g.pending || !a.closed {
		a.add(-g.amount)
		if g.pending {
			a.pending -= g.amount
			a.progress += g.amount
		}
		a.budget.wake()
	}
	g.amount = 0
}
