// Package explain describes a failed run, as text and as an HTML page: the violation, its steps, and diagrams.
//
//	trace.Run ─► replay: the members at any moment ─► figures, diagrams, tables ─► one HTML file
//
// The page loads nothing and runs no script. All text from the run is escaped: see package markup.
package explain
