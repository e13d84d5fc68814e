// Package unit defines the quantities of a simulation and their text form: virtual time, ranges of durations,
// probabilities, sizes and clock rates.
//
// A run must be identical on every machine, and a scenario must print back exactly as it was parsed. So all quantities
// are integers, never floating-point numbers: a [Time] counts nanoseconds, and a [PerMillion] millionths. Formatting
// picks a convenient unit and never rounds: 1500*Microsecond is "1.5ms", and 1000 bytes are "1000B".
package unit
