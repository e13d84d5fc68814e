//go:build !js

package fuzz

// FullChecks is false in the browser. The playground searches only for injected bugs, so the compiler can drop what
// campaigns use only without one: the monitor, the audit, the check of clones, their cases, and the report's counts.
const FullChecks = true
