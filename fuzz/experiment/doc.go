// Package experiment measures runs of a scenario, so that many seeds and variants can be compared.
//
// This package is not a supported API, and may change in any release.
//
// [Execute] runs and checks one seed, and returns one number for each [Measure]. The numbers cover the time from the
// start of a [Period] to the end of the run. [Summarize] gives the percentiles of many runs. The caller decides which
// seeds run where: castaway run uses goroutines, and the playground uses workers.
//
// A run can end before the thing that is measured does, for example without a new leader. Dropping such runs would hide
// the worst cases, so they count with the time until the end, as a lower bound. Every percentile that might depend on
// one is then a lower bound too. For the same reason, there are no means.
package experiment
