package ctl

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

func (c *call) format() string { return cmp.Or(c.global("write-out"), "simple") }

func (c *call) isHex() bool {
	isHex, _ := strconv.ParseBool(c.global("hex"))
	return isHex
}

// prepareOutput checks --write-out, and fetches what response headers need.
func (c *call) prepareOutput(ctx context.Context) (err error) {
	switch format := c.format(); {
	case format == "protobuf":
		return fail(exitBadFeature, "%w: this terminal can't print binary data: use -w json", ErrUnlikeEtcd)
	case !slices.Contains([]string{"simple", "table", "json", "fields"}, format):
		f := fail(exitBadFeature, "unsupported output format").explain(formatsNote)
		f.refused = format
		return f
	case format == "json" || format == "fields":
		c.node, err = c.status(ctx)
	}
	return err
}

// print prints a kv.Response or a watch.Response.
func (c *call) print(response any) error {
	text, err := c.render(c.node, response)
	if err == nil {
		c.Printf("%s", text)
	}
	return err
}

// render formats a response whose header has the IDs of node.
func (c *call) render(node Status, response any) (string, error) {
	p := printer{isHex: c.isHex(), valueOnly: c.isSet("print-value-only"), withKeys: c.isSet("keys"), lease: c.lease}
	switch c.format() {
	case "simple":
		p.simple(response)
	case "fields":
		p.fields(node, response)
	case "json":
		return marshal(jsonResponse(node, response)), nil
	// prepareOutput has rejected all other formats but table.
	default:
		f := errUnsupportedFormat("table").explain("tables are only for member list and endpoint")
		if r, ok := response.(kv.Response); ok && kv.Wrote(r) {
			f.note.Text += "; the change was still made"
		}
		return "", f
	}
	return p.String(), nil
}

func errUnsupportedFormat(format string) *exitError {
	return fail(exitBadFeature, "%s not supported as output format", format)
}

// printer writes the formats simple and fields.
type printer struct {
	strings.Builder
	isHex, valueOnly bool
	// withKeys is the flag --keys, and lease the ID that the command names.
	withKeys bool
	lease    kv.LeaseID
}

func (p *printer) line(format string, args ...any) { fmt.Fprintf(&p.Builder, format+"\n", args...) }

func eventType(e kv.Event) string {
	if e.Kind == kv.EventDelete {
		return "DELETE"
	}
	return "PUT"
}

func optional(pair *kv.KeyValue) []kv.KeyValue {
	if pair == nil {
		return nil
	}
	return []kv.KeyValue{*pair}
}

func formatAlarm(a kv.MemberAlarm) string {
	return fmt.Sprintf("memberID:%d alarm:%v", a.Member, a.Alarm)
}

func (p *printer) simple(response any) {
	switch r := response.(type) {
	case kv.RangeResponse:
		p.simplePairs(r.KVs...)
	case kv.PutResponse:
		p.line("OK")
		p.simplePairs(optional(r.PrevKV)...)
	case kv.DeleteRangeResponse:
		p.line("%d", r.Deleted)
		p.simplePairs(r.PrevKVs...)
	case kv.TxnResponse:
		p.line("%s", map[bool]string{true: "SUCCESS", false: "FAILURE"}[r.Succeeded])
		for _, part := range r.Responses {
			p.line("")
			p.simple(part)
		}
	case watch.Response:
		for _, e := range r.Events {
			p.line("%s", eventType(e))
			p.simplePairs(append(optional(e.Prev), e.KV)...)
		}
	case kv.AlarmResponse:
		for _, a := range r.Alarms {
			p.line("%s", formatAlarm(a))
		}
	case kv.LeaseGrantResponse:
		p.line("lease %s granted with TTL(%ds)", FormatLease(r.ID), r.TTL)
	case kv.LeaseRevokeResponse:
		p.line("lease %s revoked", FormatLease(p.lease))
	case kv.LeaseKeepAliveResponse:
		p.line("lease %s keepalived with TTL(%d)", FormatLease(r.ID), r.TTL)
	case kv.LeaseTimeToLiveResponse:
		if !r.Exists() {
			p.line("lease %s already expired", FormatLease(r.ID))
			return
		}
		keys := ""
		if p.withKeys {
			keys = fmt.Sprintf(", attached keys(%v)", r.Keys)
		}
		p.line("lease %s granted with TTL(%ds), remaining(%ds)%s", FormatLease(r.ID), r.Granted, r.TTL, keys)
	case kv.LeaseListResponse:
		p.line("found %d leases", len(r.Leases))
		for _, id := range r.Leases {
			p.line("%s", FormatLease(id))
		}
	default:
		panic(fmt.Sprintf("ctl: no command has the response %T", r))
	}
}

func (p *printer) simplePairs(pairs ...kv.KeyValue) {
	for _, pair := range pairs {
		if !p.valueOnly {
			p.bytes(pair.Key)
		}
		p.bytes(pair.Value)
	}
}

func (p *printer) bytes(text string) {
	const digits = "0123456789abcdef"
	if !p.isHex {
		p.line("%s", text)
		return
	}
	for _, b := range []byte(text) {
		p.Write([]byte{'\\', 'x', digits[b>>4], digits[b&0xf]})
	}
	p.line("")
}

func (p *printer) field(name string, value any) { p.line("%q : %v", name, value) }

func (p *printer) textField(name, value string) { p.line("%q : %q", name, value) }

func (p *printer) memberField(name string, id uint64) {
	if p.isHex {
		p.line("%q : %x", name, id)
	} else {
		p.field(name, id)
	}
}

func (p *printer) leaseField(name string, id kv.LeaseID) {
	if p.isHex {
		p.field(name, FormatLease(id))
	} else {
		p.field(name, int64(id))
	}
}

func (p *printer) header(node Status, revision kv.Revision) {
	p.memberField("ClusterID", node.Cluster)
	p.memberField("MemberID", node.Member)
	// 0 stands for a header without a revision.
	if revision > 0 {
		p.field("Revision", revision)
	}
	p.field("RaftTerm", node.Term)
}

func (p *printer) pairFields(prefix string, pairs ...kv.KeyValue) {
	for _, pair := range pairs {
		p.textField(prefix+"Key", pair.Key)
		p.field(prefix+"CreateRevision", pair.CreateRevision)
		p.field(prefix+"ModRevision", pair.ModRevision)
		p.field(prefix+"Version", pair.Version)
		p.textField(prefix+"Value", pair.Value)
		p.leaseField(prefix+"Lease", pair.Lease)
	}
}

func (p *printer) fields(node Status, response any) {
	if r, ok := response.(kv.Response); ok {
		p.header(node, r.At())
	}
	switch r := response.(type) {
	case kv.RangeResponse:
		p.pairFields("", r.KVs...)
		p.field("More", r.More)
		p.field("Count", r.Count)
	case kv.PutResponse:
		p.pairFields("Prev", optional(r.PrevKV)...)
	case kv.DeleteRangeResponse:
		p.field("Deleted", r.Deleted)
		p.pairFields("Prev", r.PrevKVs...)
	case kv.TxnResponse:
		p.field("Succeeded", r.Succeeded)
		for _, part := range r.Responses {
			p.fields(Status{}, part) // their headers have only a revision
		}
	case watch.Response:
		p.header(node, r.Revision)
		for _, e := range r.Events {
			p.field("Type", eventType(e))
			p.pairFields("Prev", optional(e.Prev)...)
			p.pairFields("", e.KV)
		}
	case kv.AlarmResponse:
		for _, a := range r.Alarms {
			p.memberField("MemberID", a.Member)
			p.field("AlarmType", a.Alarm)
			p.line("")
		}
	case kv.LeaseGrantResponse:
		p.leaseField("ID", r.ID)
		p.field("TTL", r.TTL)
	case kv.LeaseKeepAliveResponse:
		p.leaseField("ID", r.ID)
		p.field("TTL", r.TTL)
	case kv.LeaseTimeToLiveResponse:
		p.leaseField("ID", r.ID)
		p.field("TTL", r.TTL)
		p.field("GrantedTTL", r.Granted)
		for _, key := range r.Keys {
			p.textField("Key", key)
		}
	case kv.LeaseListResponse:
		for _, id := range r.Leases {
			p.leaseField("ID", id)
		}
	}
}

// table draws a header and rows in a box.
func (p *printer) table(header []string, rows ...[]string) {
	var rules, names []string
	lines := make([]string, len(rows))
	for i, name := range header {
		width := len(name)
		for _, row := range rows {
			width = max(width, len(row[i]))
		}
		left := strings.Repeat(" ", (width-len(name))/2)
		rules = append(rules, strings.Repeat("─", width+2))
		names = append(names, fmt.Sprintf(" %-*s ", width, left+name))
		for k, row := range rows {
			lines[k] += fmt.Sprintf("│ %*s ", width, row[i])
		}
	}

	p.line("┌%s┐\n│%s│\n├%s┤", strings.Join(rules, "┬"), strings.Join(names, "│"), strings.Join(rules, "┼"))
	for _, line := range lines {
		p.line("%s│", line)
	}
	p.line("└%s┘", strings.Join(rules, "┴"))
}
