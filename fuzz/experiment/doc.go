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
//
// If a run ends in the middle of its longest stretch without a leader or a write, Castaway can't tell how long the
// stretch would have lasted. It calls the run unfinished and uses the time measured so far. In the tables, > marks each
// percentile whose true value could be higher.
//
// Other metrics can be cut short by the end of a run too. In these cases, the CSV marks the value with >:
//
//   - latency, if no request has ended. It's then the time that the requests have waited.
//   - tail-latency, if the slowest requests are still waiting.
//   - outage, if the run ends during its longest outage.
//   - downtime, if the cluster is down at the end.
//   - failed-compares, if no transaction has succeeded.
//
// # Details of the measures
//
// The measures outage and downtime cover the outages shown on the lab's timeline, so they work without clients. An
// outage includes any time when the leader is cut off from the majority or hangs in an fsync for an election timeout or
// more. Slow or lossy links don't count, nor does the time that clients take to recover, so use write-gap to see those.
//
// When outage counts from the first action, it ignores a timeout at 0s, since that action only picks the first leader.
//
// The measure write-gap includes the clients' think time (their pause between requests), and a transaction whose
// comparison fails doesn't count as a write.
//
// The latency metrics treat a failed request as slower than any successful one. As a result, latency is shown as error
// if most requests fail, and so is tail-latency if more than 1% fail.
//
// Requests that are still waiting when the run ends don't count as errors, but they do show up in write-gap.
package experiment
