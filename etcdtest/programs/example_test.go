package programs_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/programs"
)

func ExampleBook() {
	var t *testing.T // the parameter of your test function

	etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		for seat := range 30 {
			if booked, err := programs.Book(t.Context(), client, fmt.Sprint("seat/", seat), "ann"); !booked {
				t.Errorf("a free seat was not booked: %v", err)
			}
			time.Sleep(time.Second) // virtual time, in which faults happen
		}
	})
}
