// Package generate creates random test cases for package fuzz.
//
// This package is not a supported API, and may change in any release.
//
// Uniformly random faults find few bugs, for two reasons. First, faults mask each other: a cluster that crashes all
// the time never gets far enough to send a snapshot. [Case] therefore enables only a random subset of a [Profile]'s
// features in each run (Groce et al., "Swarm Testing", ISSTA 2012).
//
// Second, many consensus bugs need a fault within a window of a few milliseconds, such as between a vote and its
// sync to disk. An [Adversary] observes the run and executes fault sequences. Each step of a sequence waits for a
// trigger, and then schedules injections relative to the members that the trigger matched. This sequence looks for
// stale reads:
//
//	{when: isElected, do: isolate(self)},
//	{when: isElected, member: otherMember, do: together(writeAt(self), after(50*ms, readAt(first)))},
//
// An attack is a hand-written family of such sequences with random parameters. All injections become ordinary
// actions in the schedule, so the case can be replayed and shrunk without the adversary.
//
// Every choice comes from a [Source]. Changing the order or range of its calls, or the order of a table that it
// indexes, changes the runs of all existing seeds.
//
// # What is never generated
//
// You can write the following in a scenario, but a campaign doesn't test them:
//
//   - More than 32 clients with a workload, which would make a run and its check too expensive. Bursts of up to 512
//     single requests test concurrency instead.
//   - A client that never pauses between requests. If they were refused at once, it would spend the whole run retrying.
//   - More than about a megabyte of data, so a larger quota is never reached. Slow links and small chunks imitate long
//     transfers instead.
//   - Targeted faults that scale with long timeouts. The adversary's delays are fixed, so it forces elections if the
//     timeouts are long. Only random faults are stretched to match, in a few runs. The lower bound of the election
//     timeout is at most 3 s.
//   - A nested "when", or one that triggers anything but a crash, kill, pause, isolation, timeout, transfer, slow disk,
//     or failed sync.
//   - A client whose fixed endpoint is an added member. Only clients with the endpoint "any" or "leader" reach those.
package generate
