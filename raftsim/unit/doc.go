// Package unit defines the quantities used in a simulation and how they're written: virtual time, duration ranges,
// probabilities, sizes, and clock rates.
//
// Because a run must be identical on every machine and a scenario must print back exactly as it was parsed, all
// quantities are integers. A [Time] counts nanoseconds, and a [PerMillion] counts millionths. Formatting picks a
// convenient unit but never rounds, so 1500*Microsecond is "1.5ms" and 1000 bytes is "1000B".
package unit
