//go:build unix

package compat

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// etcdTick is etcd's default heartbeat interval, and the unit in which it counts election timeouts.
	etcdTick = 100 * time.Millisecond
	// leaderPollInterval is the resolution of a measured failover.
	leaderPollInterval = 5 * time.Millisecond
)

// BenchmarkFailover kills the leader of three idle etcd processes, and measures the time until another member leads.
// docs/reference/accuracy.md compares that with the simulator's no-leader. Percentiles need -benchtime 100x or more.
func BenchmarkFailover(b *testing.B) {
	cluster := startEtcdCluster(b, buildEtcd(b))
	var failovers []time.Duration
	for b.Loop() {
		failovers = append(failovers, measureFailover(b, cluster))
	}

	b.ReportMetric(0, "ns/op") // it would include the restarts
	slices.Sort(failovers)
	for _, percent := range []int{10, 50, 90} {
		reportPercentile(b, failovers, percent)
	}
}

// measureFailover kills the leader, and restarts it once it has a successor.
func measureFailover(b *testing.B, cluster *etcdCluster) time.Duration {
	// The clients are new each time, because an old one would back off before it reconnects.
	var members []pb.MaintenanceClient
	for member := range 3 {
		for !(process{plain: cluster.path("client", member)}).responds("/health", "true") {
			time.Sleep(etcdTick)
		}
		client, err := clientv3.New(cluster.clientConfig(member))
		must(b, err)
		defer func() { _ = client.Close() }()
		members = append(members, pb.NewMaintenanceClient(client.ActiveConnection()))
	}

	// Let the followers connect to each other, and choose a random moment between two heartbeats.
	time.Sleep(3*etcdTick + rand.N(etcdTick))
	leader := awaitLeader(b, members)
	start := time.Now()
	cluster.inject(kill, leader)
	awaitLeader(b, slices.Delete(members, leader, leader+1))
	failover := time.Since(start)

	time.Sleep(rand.N(etcdTick)) // or the restarted member would tick in step with the new leader
	cluster.inject(restart, leader)
	return failover
}

// awaitLeader returns the index of the first member to report that it leads.
func awaitLeader(b *testing.B, members []pb.MaintenanceClient) int {
	ctx, cancel := context.WithTimeout(b.Context(), time.Minute) // -timeout does not apply to benchmarks
	defer cancel()

	for ; ; time.Sleep(leaderPollInterval) {
		for i, member := range members {
			status, err := member.Status(ctx, &pb.StatusRequest{})
			must(b, err)
			if status.Leader == status.Header.MemberId {
				return i
			}
		}
	}
}

// reportPercentile reports a percentile by nearest rank, and logs its 95% confidence interval if there are enough
// samples. The interval assumes nothing about their distribution: the number of samples below a percentile is binomial.
func reportPercentile(b *testing.B, sorted []time.Duration, percent int) {
	millisecondsAt := func(rank float64) int64 { return sorted[int(math.Ceil(rank))-1].Milliseconds() }
	rank := float64(len(sorted)*percent) / 100
	b.ReportMetric(float64(millisecondsAt(rank)), fmt.Sprintf("p%d-ms", percent))

	margin := 1.96 * math.Sqrt(rank*float64(100-percent)/100)
	low, high := math.Floor(rank-margin), rank+margin+1
	if low >= 1 && high <= float64(len(sorted)) {
		b.Logf("p%d is between %d and %d ms, with 95%% confidence", percent, millisecondsAt(low), millisecondsAt(high))
	}
}
