package server_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
)

// Each time, the store is reopened with the other setting, because only the grant decides.
func TestLeasesHaveDeadlinesByDefault(t *testing.T) {
	for _, noDeadlines := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			do := func(config server.Config, request kv.Request) kv.Response {
				node, err := server.Open(config)
				if err != nil {
					t.Fatal(err)
				}
				response, err := node.Do(t.Context(), request)
				if err := errors.Join(err, node.Close()); err != nil {
					t.Fatal(err)
				}
				return response
			}

			do(server.Config{Dir: dir, NoDeadlines: noDeadlines}, kv.LeaseGrantRequest{ID: 1, TTL: 60})
			time.Sleep(time.Hour)
			response := do(server.Config{Dir: dir, NoDeadlines: !noDeadlines}, kv.LeaseKeepAliveRequest{ID: 1})
			if isAlive := response.(kv.LeaseKeepAliveResponse).TTL > 0; isAlive != noDeadlines {
				t.Errorf("NoDeadlines is %t, and a renewal after an hour returns %v", noDeadlines, response)
			}
		})
	}
}
