// Package logtable answers three questions about a table of Raft logs, such as Figure 7 of the Raft paper: can these
// logs occur, who can win the next election, and which entries are safe? It serves castaway logs and the playground's
// page for such tables.
//
// This package is not a supported API, and may change in any release.
//
// [Parse] reads a table, and [Solve] answers. Each "can" comes with a plan that has one [Step] for each term, which
// package enact performs on the simulator. Each "can't" has a reason that names the entries concerned.
//
// # The model
//
// The rules are those of the paper's Figure 2, for a fixed set of members. There are no snapshots, a leader need not
// write anything, and a message may carry any number of entries. A table shows neither the members' current terms nor
// their commit indexes, so those may be anything.
//
// By Log Matching (§5.3), an entry determines all entries before it. So this package names an entry by the [Log] that
// ends in it.
//
// Members ignore lower terms, so any run can be reordered term by term. In each term, at most one member wins, appends
// entries, and copies prefixes of its log to followers.
//
// These terms recur:
//
//   - A history is a run from empty logs to the table. A member's future is a run that continues from the table until
//     that member leads, and has copied its log to everybody.
//   - A winner is a member that can win the next election.
//   - A log is newer than another if it ends in a later term, or in the same term and is longer (§5.4.1).
//   - The marked leader is the member that the table names as the latest leader, as in "1 1 4 @4".
//   - A leader serves a follower if it sends all the entries that this follower ends up with.
//
// # Can the logs occur?
//
// Four direct checks explain most impossible tables; see reason.go and election.go. A search decides the rest. It
// undoes the terms, the last one first, and keeps what the members must have had before each.
//
// A follower whose log is a prefix of the leader's may have received all of it in that term. This is the best case,
// because the follower was then empty before, and could vote for anybody. So each member either is empty, or has its
// final log up to that term. That leaves at most 2^n states for n members. A state survives a term if the leader of
// that term gets a majority in it. The table is possible if a state survives all terms.
//
// Two things leave no trace in a table:
//
//   - A leader that only copies. In "1 2 | 1 2 | 1 3", a member with the log "1 2" must have won a term after 3. So the
//     search tries a leader for each term that has no entries. After the table's last term, each useful leader serves
//     at least one more member, which bounds their number.
//   - An entry that has vanished from all logs. Its only use is to let its writer win once more, and copy an old log
//     that could no longer win. That takes the writer, two others that end with the old log (a single one could
//     have been the writer itself), and ⌈n/2⌉ members with newer logs. So it is useless below six members. With six
//     or seven it takes all of them. A second use, for a newer or an older log, would need a fourth member that is not
//     newer than one of the two logs, which leaves too few newer ones. The search therefore guesses the earlier
//     logs of only one member.
//
// Eight members would need a new argument. The tests compare the search with an exhaustive exploration of small
// tables; for larger ones, the argument is not machine-checked.
//
// # Who can win?
//
// A member can win the next election if the logs of a majority are not newer than its own (§5.4.1). Its term does not
// matter, because it can time out until that is high enough. The logs count as drawn, although a marked leader could
// still change them before the election.
//
// # Which entries are safe?
//
// An entry is safe if every future leader has it, provided that no earlier leader is still at work. A table does not
// show such a leader, which could write a newer entry, and then win with it. Safe does not mean committed: a
// leader can't see the whole table, so it commits only up to an entry of its own term that a majority stores (§5.4.2).
//
// "The entries that all possible winners have" is the wrong rule. A leader can make a follower's log older, by sending
// only the first entry in which they differ. Then a member can win that could not win before:
//
//	S1  1 1 3 6      S1, S2 and S3 can win, and all have #2 of term 1. But S1 can replace
//	S2  1 1 5        the 5s of S2 and S3 by its 3. Then S4 has a newer log than S2, S3
//	S3  1 1 5 5      and S5, wins, and overwrites #2.
//	S4  1 4
//	S5  1
//
// So sort the members, newest log first, and take the winners. Add the next member as long as those taken differ in an
// entry that is not newer than its log. The common prefix of those taken is safe: whichever of them leads, their logs
// stay newer than the others, which are no majority.
package logtable
