// Package files stores the durable state of one member in a directory on a real disk:
//
//	lock                         held while the member runs
//	ballast, castaway-ballast    reserved space, which a start on a full disk uses (Linux and Node)
//	synced.json                  what the log must contain; see Marker
//	identity.json                the member's IDs
//	ages.json                    how old the revisions are, with compaction by age
//	history.json                 how much history to keep
//	peer-urls                    the URLs in the member list
//	log/00000000000000000001/    a volume: records from number 1 on
//	log/00000000000000000042/    … and from 42 on
//	snapshot/…                   complete snapshots
//	snapshot/….part              a snapshot that is being written
//	damaged-1/                   the store from before a repair
//
// The directory may also hold the user's files, so the package changes only what it recognizes by name or, if that is a
// common one, by its contents. See [Optional].
//
// The package reaches the files only through a [Disk]: package osdisk for the operating system's, package hostdisk for
// the npm module, and package simdisk for tests.
//
// A volume has the format of github.com/tidwall/wal, with which osdisk writes it. That library does not survive every
// crash: it can't open a log with a torn tail, it returns flipped bits, it does not sync its directory, and after an
// error its memory and its file differ. So it is used only for writing. Each start of the member, each Base or Split
// record, and each gap in the numbers begins a new volume. For reading, replica/wal searches the bytes of the files for
// records. So no damage can make the library fail, and trimming the log means removing volumes.
//
// Deleting whole volumes is safe to repeat and to do in any order, whereas the library's TruncateFront removes the old
// files before the new file's name is durable. The library also requires consecutive record numbers, but we leave a gap
// after detecting lost records. The scan is the same function that the simulator uses, which is tested against every
// truncation and bit flip.
//
// Each volume costs a directory and two extra syncs. The alternative, repairing the library's files, would require a
// second scanner as well as in-place rewrites that are themselves unsafe in a crash.
//
// Where the disk can, the newest file is extended with zeros ahead of its records, which makes syncs faster. They
// remain after a crash, and the next start removes them like a torn tail.
//
// After a failed write or sync, the content of the disk is unknown. So the error is permanent: all other methods return
// it too, until the directory is opened again. After a failed sync, the operating system may still return data that is
// not on the disk, and never write it. So Load writes it once more. A refused rename or removal is different,
// because it leaves the disk as it was; see ErrRefused. So is a lack of space, inodes, or descriptors, after which
// [Dir.CutBack] makes the end of the log known again; see [IsShortage].
//
// # Replacing the store
//
// A restore and a repair both use [Offline.Replace]. The data directory may be a mount point, or have a parent that its
// user can't write, so it can't be renamed, and all steps happen within it:
//
//  1. The new store is written to restore.part/new, and synced. The old store is still the valid one. If there is none,
//     restore.part keeps a member from starting empty.
//  2. restore.part is renamed to restore.swap. From now on the new store is the valid one, and whoever opens the
//     directory after a crash does the remaining steps.
//  3. The old store's files move into restore.swap, and the new ones take their places.
//  4. restore.swap is renamed to damaged-N, or removed if it is empty.
//
// No file of the old store is ever written or removed.
package files
