// Package report writes an HTML report on a failed run: the violation, the steps that led to it, and diagrams.
//
//	trace.Run ─► replay: the members at any moment ─► figures, diagrams, tables ─► one HTML file
//
// The page loads nothing and runs no script. All text from the run is escaped: see package markup.
package report
