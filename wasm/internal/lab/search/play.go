package search

import (
	"reflect"

	"github.com/castaway-kv/castaway/teach/level"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// play makes a learner's moves. It is in this module so that the course needs only one with a simulator.
func (e *Engine) play(p *protocol.Play) (*level.View, error) {
	if e.game == nil || !reflect.DeepEqual(p.Level, e.level) {
		game, err := level.New(p.Level)
		if err != nil {
			return nil, err
		}
		e.game = game
		e.level = p.Level
	}
	return e.game.View(p.Query)
}
