package osdisk

import (
	"fmt"
	"io"
	"os"
)

// maxCredentialBytes leaves room for a large revocation list. A bundle of all public CAs takes about 200 kB.
const maxCredentialBytes = 16 << 20

// ReadCredentials returns the contents of a file with keys, certificates, or revocations. It doesn't decode them as
// text, because some of these formats are binary.
func ReadCredentials(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // read-only

	data, err := io.ReadAll(io.LimitReader(file, maxCredentialBytes+1))
	if len(data) > maxCredentialBytes {
		return nil, fmt.Errorf("%s is larger than the limit of %d MiB", path, maxCredentialBytes>>20)
	}
	return data, err
}
