package admission

const (
	// maxFiles caps the limit on open files, which containers often set to a billion. Connections also take memory.
	maxFiles = 1 << 16
	// minReservedFiles is the number of file descriptors that etcd keeps for itself.
	minReservedFiles = 150
)

// DefaultMaxConns returns the number of connections that leaves enough file descriptors for the rest of the process:
// a tenth of its limit, or 150 if that is more, but at most half.
func DefaultMaxConns() int {
	files := openFileLimit()
	return files - min(max(minReservedFiles, files/10), files/2)
}
