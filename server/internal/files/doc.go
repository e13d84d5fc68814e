// Package files stores the durable state of one member in a directory on a real disk:
//
//	lock                         held while the member runs
//	ballast                      reserved space, which a start on a full disk uses (Linux)
//	synced.json                  what the log must contain; see Marker
//	identity.json                the member's IDs
//	log/00000000000000000001/    a volume: records from number 1 on
//	log/00000000000000000042/    … and from 42 on
//	snapshot/…                   complete snapshots
//	snapshot/….part              a snapshot that is being written
//
// A volume is a log of github.com/tidwall/wal, whose index is the number of the record. That library does not survive
// every crash: it can't open a log with a torn tail, it returns flipped bits, it does not sync its directory, and after
// an error its memory and its file differ. So it is used only for writing. Each start of the member, each Base record
// and each gap in the numbers begins a new volume. For reading, replica/wal searches the bytes of the files for
// records. So no damage can make the library fail, and trimming the log means removing volumes.
//
// On Linux, the newest file is extended with zeros to its final size, which makes syncs faster. They remain after a
// crash, and the next start removes them like a torn tail.
//
// After a failed write or sync, the content of the disk is unknown. So the error is permanent: all other methods return
// it too, until the directory is opened again. After a failed sync, the operating system may still return data that is
// not on the disk, and never write it. So Load writes it once more.
package files
