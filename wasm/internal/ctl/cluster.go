package ctl

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/wasm/internal/shell"
)

// What the node says about itself. The version is the one that is imitated, and the rest are etcd's defaults.
const (
	version, apiVersion, storageVersion = "3.7.1", "3.7", "3.7.0"
	memberName                          = "default"
	defaultEndpoint                     = "127.0.0.1:2379"
	clientURL, peerURL                  = "http://localhost:2379", "http://localhost:2380"
)

func (c *call) runVersion(context.Context) error {
	c.Printf("etcdctl version: %s\nAPI version: %s\n", version, apiVersion)
	c.NoteOutput(shell.Note{Text: "this is Castaway's imitation of that version"})
	return nil
}

// endpoint returns the address by which the user knows the node.
func (c *call) endpoint() string {
	switch given := c.global("endpoints"); {
	case c.isSet("cluster"):
		return clientURL
	case strings.Contains(given, ","):
		c.hint("there is only one node here")
		return defaultEndpoint
	default:
		return cmp.Or(given, defaultEndpoint)
	}
}

func (c *call) runAlarm(ctx context.Context) error {
	name := c.command.name
	if len(c.args) > 0 {
		return fail(exitBadArguments, "alarm %s command accepts no arguments", name)
	}
	// In the lab's console, the command goes to the simulator as text.
	if c.lab != nil {
		c.lab("alarm " + name)
		return nil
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
		c.node, response.Header = Status{}, kv.Header{} // etcdctl prints no header for several requests
	}
	if err != nil {
		return err
	}
	return c.print(response)
}

func (c *call) runDefrag(ctx context.Context) error {
	start := time.Now()
	ctx, cancel := c.withTimeout(ctx)
	defer cancel()
	if err := c.client.Backend.Defragment(ctx); err != nil {
		c.Errorf("Failed to defragment etcd member[%s]. took %v. (%v)\n", c.endpoint(), time.Since(start), err)
		return silentExit(exitFailure)
	}
	c.Printf("Finished defragmenting etcd member[%s]. took %v\n", c.endpoint(), time.Since(start))
	return nil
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

func (c *call) runMemberList(ctx context.Context) error {
	node, err := c.status(ctx)
	if err != nil {
		return err
	}

	p := printer{isHex: c.isHex()}
	hexID := fmt.Sprintf("%x", node.Member)
	row := []string{hexID, "started", memberName, peerURL, clientURL, "false"}
	switch c.format() {
	case "simple":
		p.line("%s", strings.Join(row, ", "))
	case "table":
		p.table([]string{"ID", "STATUS", "NAME", "PEER ADDRS", "CLIENT ADDRS", "IS LEARNER"}, row)
	case "json":
		// A member list's header has no revision, and 0 omits it.
		header := jsonHeader(node, 0)
		id := any(node.Member)
		if p.isHex {
			id = hexID
			header = object{{"cluster_id", fmt.Sprintf("%x", node.Cluster)}, {"member_id", id}}.
				with("raft_term", node.Term)
		}
		self := object{{"ID", id}, {"name", memberName}}.
			with("peerURLs", []string{peerURL}).with("clientURLs", []string{clientURL})
		p.WriteString(marshal(object{{"header", header}, {"members", []object{self}}}))
	default:
		p.header(node, 0)
		p.memberField("ID", node.Member)
		p.textField("Name", memberName)
		p.textField("PeerURL", peerURL)
		p.textField("ClientURL", clientURL)
		p.line("\"IsLearner\" : false\n")
	}
	c.Printf("%s", &p)
	return nil
}

// checkHealth returns why the node is unhealthy, or "".
func (c *call) checkHealth(ctx context.Context) (problem string) {
	if _, err := do[kv.Response](ctx, c, kv.Get("health")); err != nil {
		return err.Error()
	}

	response, err := do[kv.AlarmResponse](ctx, c, kv.AlarmRequest{})
	if err != nil {
		return "Unable to fetch the alarm list"
	}
	for _, a := range response.Alarms {
		problem += a.Alarm.String() + " "
	}
	if problem == "" {
		return ""
	}
	return "Active Alarm(s): " + problem
}

func (c *call) runHealth(ctx context.Context) error {
	var p printer
	start := time.Now()
	endpoint := c.endpoint()
	problem := c.checkHealth(ctx)
	took := time.Since(start).String()
	isHealthy := problem == ""

	switch format := c.format(); {
	case format == "table":
		row := []string{endpoint, fmt.Sprint(isHealthy), took, problem}
		p.table([]string{"ENDPOINT", "HEALTH", "TOOK", "ERROR"}, row)
	case format == "json":
		report := object{{"endpoint", endpoint}, {"health", isHealthy}, {"took", took}}
		p.WriteString(marshal([]object{report.unlessZero("error", problem)}))
	case format == "fields":
		p.textField("Endpoint", endpoint)
		p.field("Health", isHealthy)
		p.field("Took", took)
		p.field("Error", problem+"\n")
	case isHealthy:
		p.line("%s is healthy: successfully committed proposal: took = %s", endpoint, took)
	default:
		c.Errorf("%s is unhealthy: failed to commit proposal: %s\n", endpoint, problem)
	}

	c.Printf("%s", &p)
	if !isHealthy {
		return fail(exitFailure, "unhealthy cluster")
	}
	return nil
}

var statusColumns = []string{
	"ENDPOINT", "ID", "VERSION", "STORAGE VERSION", "DB SIZE", "IN USE", "PERCENTAGE NOT IN USE", "QUOTA", "IS LEADER",
	"IS LEARNER", "RAFT TERM", "RAFT INDEX", "RAFT APPLIED INDEX", "ERRORS", "DOWNGRADE TARGET VERSION",
	"DOWNGRADE ENABLED",
}

func (c *call) runStatus(ctx context.Context) error {
	endpoint := c.endpoint()
	node, err := c.status(ctx)
	var alarms kv.AlarmResponse
	if err == nil {
		alarms, err = do[kv.AlarmResponse](ctx, c, kv.AlarmRequest{})
	}
	if err != nil {
		c.Errorf("Failed to get the status of endpoint %s (%v)\n", endpoint, err)
		return silentExit(exitFailure)
	}

	p := printer{isHex: c.isHex()}
	problems := jsonList(alarms.Alarms, formatAlarm)
	// As in the server's own status, the size is never 0.
	size := max(node.Size, 1)
	row := []string{
		endpoint, fmt.Sprintf("%x", node.Member), version, storageVersion, formatBytes(size), formatBytes(size), "0%",
		formatBytes(node.Quota), "true", "false", fmt.Sprint(node.Term), fmt.Sprint(node.Index), fmt.Sprint(node.Index),
		strings.Join(problems, ", "), "", "false",
	}

	switch c.format() {
	case "simple":
		p.line("%s", strings.Join(row, ", "))
	case "table":
		p.table(statusColumns, row)
	case "json":
		status := object{
			{"header", jsonHeader(node, node.Revision)},
			{"version", version},
			{"dbSize", size},
			{"leader", node.Member},
			{"raftIndex", node.Index},
			{"raftTerm", node.Term},
			{"raftAppliedIndex", node.Index},
		}.unlessZero("errors", problems).with("dbSizeInUse", size).with("storageVersion", storageVersion).
			unlessZero("dbSizeQuota", node.Quota).with("downgradeInfo", object{})
		p.WriteString(marshal([]object{{{"Endpoint", endpoint}, {"Status", status}}}))
	default:
		p.header(node, node.Revision)
		p.textField("Version", version)
		p.textField("StorageVersion", storageVersion)
		p.field("DBSize", size)
		p.field("DBSizeInUse", size)
		p.field("DBSizeQuota", node.Quota)
		p.field("Leader", node.Member)
		p.field("IsLearner", false)
		p.field("RaftIndex", node.Index)
		p.field("RaftTerm", node.Term)
		p.field("RaftAppliedIndex", node.Index)
		p.field("Errors", problems)
		p.textField("Endpoint", endpoint)
		p.line("\"DowngradeTargetVersion\" : \"\"\n\"DowngradeEnabled\" : false\n")
	}
	c.Printf("%s", &p)
	return nil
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
