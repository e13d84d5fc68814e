package gotest

import "testing"

func TestFirstError(t *testing.T) {
	output := "# lab/raft\n/tmp/2e38.go:5:4: wrong type\n\thave a\n\twant b\n/tmp/2e38.go:9:1: more\n"
	got := firstError(output, map[string]string{"/lab/raft/clock.go": "/tmp/2e38.go"})
	if want := "/lab/raft/clock.go:5:4: wrong type have a want b"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
