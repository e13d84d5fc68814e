package etcdtest_test

import (
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/etcdtest"
)

// When the cluster violates a safety property, the run ends, and requests fail immediately.
func TestRequestsFailAfterViolation(t *testing.T) {
	text, err := os.ReadFile("../examples/bugs/vote-not-persisted.scenario")
	if err != nil {
		t.Fatal(err)
	}

	synctest.Test(t, func(t *testing.T) {
		client := etcdtest.New(t, etcdtest.Scenario(string(text))).Client()
		time.Sleep(time.Second)
		for range 3 {
			sent := time.Now()
			_, err := client.Put(t.Context(), "k", "v")
			if err == nil || !strings.Contains(err.Error(), "the run has ended") || time.Since(sent) > time.Second {
				t.Fatalf("after %v: %v", time.Since(sent), err)
			}
		}
	})
}
