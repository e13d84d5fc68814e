package sourcetest

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path"
	"testing"
)

// releasedSamples pins each released folder of testdata/stored. Never change a digest: the samples stand in for data on
// users' disks, which we can't edit either.
var releasedSamples = map[string]string{
	"0.1": "9f0f0ab61bafc1f2b0447daea1e5c0b6043cd71457c304ed3694a813d87fe1f3",
	"0.2": "7ae55997cb1fdf551a0a684b07c80cde1ed76985a0d01bbab55138f6b5d5a73e",
	"0.3": "b9a77a86848928552cc9cc6455f92ef0cae4f7bf8b39bbba46c5d7056b767298",
	"0.4": "d7b29a70631e61cfd1154f23962decde209d1c68efd48db8197b303f2c5ea121",
	"0.5": "a2dabb98140c2ba39a48e0417cc2e7ceb16b7ef2fab7eb4751ee4a00851d2cf8",
}

func TestReleasedSamplesAreUnchanged(t *testing.T) {
	for release, want := range releasedSamples {
		folder := path.Join("testdata/stored", release)
		digest := sha256.New()
		err := fs.WalkDir(os.DirFS(root), folder, func(name string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() && d.Name() != ".DS_Store" {
				_, err = fmt.Fprintf(digest, "%s %x\n", name, sha256.Sum256([]byte(read(t, name))))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}

		if got := fmt.Sprintf("%x", digest.Sum(nil)); got != want {
			t.Errorf("%s has changed (its digest is %s); restore it and put new samples in a new folder", folder, got)
		}
	}
}
