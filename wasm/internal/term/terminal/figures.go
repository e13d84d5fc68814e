package terminal

import (
	"context"
	"errors"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/wasm/internal/term/board"
)

// figuresTimeout is long, because a node that takes over from another tab first replays its log.
const figuresTimeout = 20 * time.Second

// refresher reads the figures in the background, so that a slow node neither blocks commands nor piles up reads.
type refresher struct {
	board *board.Board
	post  func(Message)

	// isWanted is set if a refresh was requested after the last read began.
	isWanted atomic.Bool

	// mu is held during a read.
	mu sync.Mutex
	// shown is what the page has, or nil after an error.
	shown *board.Figures
}

func (r *refresher) request() {
	if !r.isWanted.Swap(true) {
		go r.refresh()
	}
}

func (r *refresher) refresh() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isWanted.Store(false)

	ctx, cancel := context.WithTimeout(context.Background(), figuresTimeout)
	defer cancel()
	switch figures, err := r.board.Figures(ctx); {
	case errors.Is(err, board.ErrChanged): // the page asks again soon
	case err != nil:
		r.shown = nil
		r.post(Message{Problem: err.Error()})
	case !reflect.DeepEqual(r.shown, &figures):
		r.shown = &figures
		r.post(Message{Figures: &figures})
	}
}
