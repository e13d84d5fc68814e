package compat

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// Program is a sequence of etcd requests and waits (steps) to run on an empty store. Its text form has one line per
// step; empty lines and lines that begin with "#" are ignored.
type Program []Step

// Step is one etcd request in a test program, or a wait. Its text form is a verb followed by the request in protobuf
// text format:
//
//	put key:"a" value:"1"
//	watch 0 create_request:{key:"a" start_revision:1}
//	wait seconds:3
//	login name:"ann" password:"1"
//	as ann range key:"a"
type Step struct {
	// Request is the etcd request to send, or a *durationpb.Duration if the step only waits for that long. In the
	// first step, a *wrapperspb.StringValue gives the servers' --auth-token.
	Request proto.Message
	// User selects the token of the last login with that name. There is none if that login has failed. A watch stream
	// keeps the token of its first request.
	User string
	// Stream selects the watch stream, numbered from 0, on which a *pb.WatchRequest is sent.
	Stream int
}

// verbs maps the first word of a Step's text form to the type of its request.
var verbs = map[string]proto.Message{
	"range":      &pb.RangeRequest{},
	"put":        &pb.PutRequest{},
	"delete":     &pb.DeleteRangeRequest{},
	"txn":        &pb.TxnRequest{},
	"compact":    &pb.CompactionRequest{},
	"grant":      &pb.LeaseGrantRequest{},
	"revoke":     &pb.LeaseRevokeRequest{},
	"keepalive":  &pb.LeaseKeepAliveRequest{},
	"timetolive": &pb.LeaseTimeToLiveRequest{},
	"leases":     &pb.LeaseLeasesRequest{},
	"alarm":      &pb.AlarmRequest{},
	"watch":      &pb.WatchRequest{},
	"login":      &pb.AuthenticateRequest{},
	"status":     &pb.AuthStatusRequest{},
	"enable":     &pb.AuthEnableRequest{},
	"disable":    &pb.AuthDisableRequest{},
	"useradd":    &pb.AuthUserAddRequest{},
	"userget":    &pb.AuthUserGetRequest{},
	"users":      &pb.AuthUserListRequest{},
	"userdelete": &pb.AuthUserDeleteRequest{},
	"passwd":     &pb.AuthUserChangePasswordRequest{},
	"grantrole":  &pb.AuthUserGrantRoleRequest{},
	"revokerole": &pb.AuthUserRevokeRoleRequest{},
	"roleadd":    &pb.AuthRoleAddRequest{},
	"roleget":    &pb.AuthRoleGetRequest{},
	"roles":      &pb.AuthRoleListRequest{},
	"roledelete": &pb.AuthRoleDeleteRequest{},
	"permit":     &pb.AuthRoleGrantPermissionRequest{},
	"forbid":     &pb.AuthRoleRevokePermissionRequest{},
	"wait":       &durationpb.Duration{},
	"tokens":     &wrapperspb.StringValue{},
}

// String formats the step as one line that Parse accepts.
func (s Step) String() string {
	text := s.verb()
	if text == "watch" {
		text += " " + strconv.Itoa(s.Stream)
	}
	if s.User != "" {
		text = "as " + s.User + " " + text
	}
	if fields := formatProto(s.Request); fields != "" {
		text += " " + fields
	}
	return text
}

// verb returns the word that names the step's request type in text form, such as "put".
func (s Step) verb() string {
	for word, request := range verbs {
		if proto.MessageName(s.Request) == proto.MessageName(request) {
			return word
		}
	}
	panic(fmt.Sprintf("compat: a step of type %T", s.Request))
}

// stringOrSpaces matches a quoted string (group 1), or else several spaces (group 2 is the first).
var stringOrSpaces = regexp.MustCompile(`("(?:[^"\\]|\\.)*")|( ) +`)

// formatProto formats m as a single line of protobuf text. It removes the extra spaces that prototext inserts at
// random, so that the result is stable.
func formatProto(m proto.Message) string {
	return strings.TrimSpace(stringOrSpaces.ReplaceAllString(prototext.MarshalOptions{}.Format(m), "$1$2"))
}

// String formats the program with one step per line, as Parse expects.
func (p Program) String() string {
	var b strings.Builder
	for _, step := range p {
		fmt.Fprintln(&b, step)
	}
	return b.String()
}

// authToken returns the kind of token that the servers must issue for p, in the syntax of --auth-token.
func (p Program) authToken() string {
	if len(p) > 0 {
		if kind, ok := p[0].Request.(*wrapperspb.StringValue); ok {
			return kind.Value
		}
	}
	return "simple"
}

// Parse parses the format of Program.String. Errors include the line number.
func Parse(text string) (Program, error) {
	var p Program
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}

		step, err := parseStep(line)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
		p = append(p, step)
	}
	return p, nil
}

// parseStep parses one line of a test program, such as `put key:"a" value:"1"`.
func parseStep(line string) (Step, error) {
	word, fields, _ := strings.Cut(line, " ")
	if word == "as" {
		user, rest, _ := strings.Cut(fields, " ")
		step, err := parseStep(rest)
		step.User = user
		return step, err
	}

	if verbs[word] == nil {
		return Step{}, fmt.Errorf("%q is not the name of a request", word)
	}
	step := Step{Request: proto.Clone(verbs[word])}

	if word == "watch" {
		number, rest, _ := strings.Cut(fields, " ")
		stream, err := strconv.Atoi(number)
		if err != nil {
			return Step{}, fmt.Errorf("watch: %q is not a stream's number", number)
		}
		step.Stream = stream
		fields = rest
	}

	if err := prototext.Unmarshal([]byte(fields), step.Request); err != nil {
		return Step{}, fmt.Errorf("%s: %w", word, err)
	}
	return step, nil
}
