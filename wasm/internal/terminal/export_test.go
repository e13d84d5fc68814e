package terminal

// Close ends all commands and jobs. A page never needs to: it terminates the worker.
func (e *Engine) Close() {
	if e.session != nil {
		e.session.Close()
	}
	if e.lab != nil {
		e.lab.Close()
	}
	e.session, e.lab = nil, nil
}
