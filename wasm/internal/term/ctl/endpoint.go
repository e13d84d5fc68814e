package ctl

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strings"
	"sync"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
)

// What the node says about itself. The version is the one that is imitated, and the rest are etcd's defaults.
const (
	version, apiVersion, storageVersion = "3.7.5", "3.7", "3.7.0"
	memberName                          = "default"
	defaultEndpoint                     = "127.0.0.1:2379"
	clientURL, peerURL                  = "http://localhost:2379", "http://localhost:2380"
)

func (c *call) runVersion(context.Context) error {
	c.Printf("etcdctl version: %s\nAPI version: %s\n", version, apiVersion)
	c.NoteOutput(shell.Note{Text: "this is Castaway's imitation of that version"})
	return nil
}

// endpoint is a call that goes to one member, which the user knows by the address.
type endpoint struct {
	*call
	address string
}

// endpoints returns the members that a command such as endpoint status is about.
func (c *call) endpoints(ctx context.Context) []endpoint {
	switch given := c.global("endpoints"); {
	case c.client.Cluster != nil:
		return c.clusterEndpoints(ctx)
	case c.isSet("cluster"):
		return []endpoint{{c, clientURL}}
	case strings.Contains(given, ","):
		c.hint("there is only one node here")
		return []endpoint{{c, defaultEndpoint}}
	default:
		return []endpoint{{c, cmp.Or(given, defaultEndpoint)}}
	}
}

func (c *call) runAlarm(ctx context.Context) error {
	name := c.command.name
	if len(c.args) > 0 {
		return fail(exitBadArguments, "alarm %s command accepts no arguments", name)
	}

	// The zero request lists the alarms.
	response, err := do[kv.AlarmResponse](ctx, c, kv.AlarmRequest{})
	if name == "disarm" {
		for _, a := range response.Alarms {
			disarm := kv.AlarmRequest{Action: kv.DisarmAlarm, Member: a.Member, Alarm: a.Alarm}
			if _, err := do[kv.Response](ctx, c, disarm); err != nil {
				return err
			}
		}
		// etcdctl prints no header for several requests.
		c.node = Status{}
		response.Header = kv.Header{}
	}
	if err != nil {
		return err
	}
	return c.print(response)
}

func (c *call) runDefrag(ctx context.Context) (exit error) {
	ctx, cancel := c.withTimeout(ctx)
	defer cancel()
	for _, e := range c.endpoints(ctx) {
		start := c.client.now()
		err := e.backend.Defragment(ctx)
		took := c.client.now().Sub(start)
		if err != nil {
			c.Errorf("Failed to defragment etcd member[%s]. took %v. (%v)\n", e.address, took, err)
			exit = silentExit(exitFailure)
		} else {
			c.Printf("Finished defragmenting etcd member[%s]. took %v\n", e.address, took)
		}
	}
	return exit
}

func (c *call) runAuthStatus(context.Context) error {
	switch c.format() {
	case "simple":
		c.Printf("Authentication Status: false\nAuthRevision: 1\n")
	case "json":
		c.Printf("%s", marshal(object{{"header", jsonHeader(c.node, c.node.Revision)}, {"authRevision", 1}}))
	default:
		return errUnsupportedFormat(c.format())
	}
	return nil
}

// checkHealth returns why the node is unhealthy, or "".
func (c *call) checkHealth(ctx context.Context) (problem string) {
	if _, err := do[kv.Response](ctx, c, kv.Get("health")); err != nil {
		return err.Error()
	}

	node, err := c.fullStatus(ctx)
	if err != nil {
		return "Unable to fetch the alarm list"
	}
	for _, a := range node.Alarms {
		problem += a.Alarm.String() + " "
	}
	if problem == "" {
		return ""
	}
	return "Active Alarm(s): " + problem
}

func (c *call) runHealth(ctx context.Context) (exit error) {
	// As in etcdctl, all are checked at once, so that their timeouts don't add up.
	endpoints := c.endpoints(ctx)
	start := c.client.now()
	problems := make([]string, len(endpoints))
	times := make([]string, len(endpoints))
	var checks sync.WaitGroup
	for i, e := range endpoints {
		checks.Go(func() {
			problems[i] = e.checkHealth(ctx)
			times[i] = c.client.now().Sub(start).String()
		})
	}
	checks.Wait()

	var l listing
	for i, e := range endpoints {
		problem := problems[i]
		took := times[i]
		isHealthy := problem == ""
		report := object{{"endpoint", e.address}, {"health", isHealthy}, {"took", took}}
		l.add([]string{e.address, fmt.Sprint(isHealthy), took, problem}, report.unlessZero("error", problem))
		l.fields.textField("Endpoint", e.address)
		l.fields.field("Health", isHealthy)
		l.fields.field("Took", took)
		l.fields.field("Error", problem+"\n")

		if !isHealthy {
			exit = fail(exitFailure, "unhealthy cluster")
		}
		if c.format() == "simple" && isHealthy {
			c.Printf("%s is healthy: successfully committed proposal: took = %s\n", e.address, took)
		} else if c.format() == "simple" {
			c.Errorf("%s is unhealthy: failed to commit proposal: %s\n", e.address, problem)
		}
	}

	if c.format() != "simple" {
		c.printListing(&l, []string{"ENDPOINT", "HEALTH", "TOOK", "ERROR"}, l.objects)
	}
	return exit
}

// listing collects something about each member, in all output formats.
type listing struct {
	rows    [][]string
	objects []object
	fields  printer
}

func (l *listing) add(row []string, o object) {
	l.rows = append(l.rows, row)
	l.objects = append(l.objects, o)
}

// printListing prints l in the format of the call. asJSON is what contains l.objects.
func (c *call) printListing(l *listing, columns []string, asJSON any) {
	var p printer
	switch c.format() {
	case "simple":
		for _, row := range l.rows {
			p.line("%s", strings.Join(row, ", "))
		}
	case "table":
		p.table(columns, l.rows...)
	case "json":
		p.WriteString(marshal(asJSON))
	default:
		p.WriteString(l.fields.String())
	}
	c.Printf("%s", &p)
}

var statusColumns = []string{
	"ENDPOINT", "ID", "VERSION", "STORAGE VERSION", "DB SIZE", "IN USE", "PERCENTAGE NOT IN USE", "QUOTA", "IS LEADER",
	"IS LEARNER", "RAFT TERM", "RAFT INDEX", "RAFT APPLIED INDEX", "ERRORS", "DOWNGRADE TARGET VERSION",
	"DOWNGRADE ENABLED",
}

// fullStatus returns the status with all its fields set, also for a single node.
func (c *call) fullStatus(ctx context.Context) (Status, error) {
	node, err := c.status(ctx)
	if err != nil || c.client.Cluster != nil {
		return node, err
	}
	response, err := do[kv.AlarmResponse](ctx, c, kv.AlarmRequest{})
	node.Leader = node.Member
	node.Applied = node.Index
	node.Alarms = response.Alarms
	return node, err
}

func (c *call) runStatus(ctx context.Context) (exit error) {
	l := listing{fields: printer{isHex: c.isHex()}}
	for _, e := range c.endpoints(ctx) {
		if node, err := e.fullStatus(ctx); err != nil {
			c.Errorf("Failed to get the status of endpoint %s (%v)\n", e.address, err)
			exit = silentExit(exitFailure)
		} else {
			l.addStatus(e.address, node)
		}
	}

	if len(l.rows) > 0 {
		c.printListing(&l, statusColumns, l.objects)
	}
	return exit
}

func (l *listing) addStatus(endpoint string, node Status) {
	problems := lists.Map(node.Alarms, formatAlarm)
	if node.Leader == 0 {
		problems = append(problems, kv.ErrNoLeader.Error())
	}
	// As in the server's own status, the size is never 0.
	size := max(node.Size, 1)
	row := []string{
		endpoint, fmt.Sprintf("%x", node.Member), version, storageVersion, formatBytes(size), formatBytes(size), "0%",
		formatBytes(node.Quota), fmt.Sprint(node.Leader == node.Member), fmt.Sprint(node.IsLearner),
		fmt.Sprint(node.Term), fmt.Sprint(node.Index), fmt.Sprint(node.Applied),
		strings.Join(problems, ", "), "", "false",
	}

	status := object{
		{"header", jsonHeader(node, node.Revision)},
		{"version", version},
		{"dbSize", size},
		{"leader", node.Leader},
		{"raftIndex", node.Index},
		{"raftTerm", node.Term},
		{"raftAppliedIndex", node.Applied},
	}.unlessZero("errors", problems).with("dbSizeInUse", size).with("storageVersion", storageVersion).
		unlessZero("dbSizeQuota", node.Quota).with("downgradeInfo", object{})
	l.add(row, object{{"Endpoint", endpoint}, {"Status", status}})

	p := &l.fields
	p.header(node, node.Revision)
	p.textField("Version", version)
	p.textField("StorageVersion", storageVersion)
	p.field("DBSize", size)
	p.field("DBSizeInUse", size)
	p.field("DBSizeQuota", node.Quota)
	p.field("Leader", node.Leader)
	p.field("IsLearner", node.IsLearner)
	p.field("RaftIndex", node.Index)
	p.field("RaftAppliedIndex", node.Applied)
	p.field("Errors", problems)
	p.textField("Endpoint", endpoint)
	p.line("\"DowngradeTargetVersion\" : \"\"\n\"DowngradeEnabled\" : false\n")
}

// formatBytes formats a size in powers of 1000, with two or three digits.
func formatBytes(n int64) string {
	if n < 10 {
		// A quota below 0, which means none, is shown as 0.
		return fmt.Sprintf("%d B", max(n, 0))
	}

	value := float64(n)
	units := []string{"B", "kB", "MB", "GB", "TB", "PB", "EB"}
	for ; value >= 1000; units = units[1:] {
		value /= 1000
	}
	// Round first, so that 9.96 is printed as 10.
	value = math.Round(value*10) / 10
	if value < 10 {
		return fmt.Sprintf("%.1f %s", value, units[0])
	}
	return fmt.Sprintf("%.0f %s", value, units[0])
}
