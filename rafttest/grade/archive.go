package main

import (
	"archive/tar"
	"archive/zip"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
)

// maxUnpackedBytes limits the total size of the files in an archive.
const maxUnpackedBytes = 1 << 30

// archiveSuffix returns the archive extension of path, such as ".zip", or "" if path is not a supported archive.
func archiveSuffix(path string) string {
	for _, ending := range []string{".zip", ".tar.gz", ".tgz"} {
		if start := len(path) - len(ending); start >= 0 && strings.EqualFold(path[start:], ending) {
			return path[start:]
		}
	}
	return ""
}

// unpack extracts the regular files of the archive at archivePath into dir. It skips links and special files.
func unpack(archivePath, dir string) error {
	root, err := os.OpenRoot(dir) // prevents path traversal
	if err != nil {
		return err
	}
	defer root.Close() //nolint:errcheck // nothing to flush
	u := unpacker{root, maxUnpackedBytes}
	if strings.EqualFold(archiveSuffix(archivePath), ".zip") {
		return u.extractZip(archivePath)
	}
	return u.extractTar(archivePath)
}

// unpacker extracts an archive below root, and fails once the files exceed remainingBytes.
type unpacker struct {
	root           *os.Root
	remainingBytes int64
}

// extractZip extracts the regular files of the named zip archive below u.root.
func (u *unpacker) extractZip(name string) error {
	z, err := zip.OpenReader(name)
	if err != nil {
		return err
	}
	defer z.Close() //nolint:errcheck // it is only read

	for _, f := range z.File {
		if !f.Mode().IsRegular() {
			continue
		}
		content, err := f.Open()
		if err != nil {
			return err
		}
		if err := errors.Join(u.writeFile(f.Name, content), content.Close()); err != nil {
			return err
		}
	}
	return nil
}

// extractTar extracts the regular files of the named gzipped tar archive below u.root.
func (u *unpacker) extractTar(name string) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // it is only read
	content, err := gzip.NewReader(file)
	if err != nil {
		return err
	}

	for files := tar.NewReader(content); ; {
		header, err := files.Next()
		if err == io.EOF { //nolint:errorlint // Next does not wrap it
			return nil
		}
		if err == nil && header.FileInfo().Mode().IsRegular() {
			err = u.writeFile(header.Name, files)
		}
		if err != nil {
			return err
		}
	}
}

// writeFile writes content to the named file below u.root, and deducts its size from u.remainingBytes.
func (u *unpacker) writeFile(name string, content io.Reader) error {
	name = path.Clean(name)
	if err := u.root.MkdirAll(path.Dir(name), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	file, err := u.root.Create(name)
	if err != nil {
		return err
	}

	// The extra byte shows whether the limit is exceeded.
	n, err := io.Copy(file, io.LimitReader(content, u.remainingBytes+1))
	u.remainingBytes -= n
	if u.remainingBytes < 0 {
		err = errors.New("the archive contains more than 1 GB")
	}
	return errors.Join(err, file.Close())
}
