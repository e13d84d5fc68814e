// Package play implements castaway play, which serves the browser UI (playground) as static files. The simulation runs
// in the browser. castaway cluster --page serves the same files.
package play
