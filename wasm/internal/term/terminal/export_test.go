package terminal

// Close ends all commands and jobs. A page never needs to: it terminates the worker.
func (e *Engine) Close() { e.session.Close() }
