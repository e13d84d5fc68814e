package coordination

import pb "go.etcd.io/etcd/api/v3/etcdserverpb"

// These are the messages of etcd's v3lock.proto and v3election.proto, whose generated code is only available in etcd's
// server module. Package proto derives their binary and JSON forms from the tags. They register no names, so a program
// can also contain etcd's.

// message makes a struct with a Reset method a protoadapt.MessageV1, which gRPC accepts.
type message struct{}

// ProtoMessage marks a protobuf message.
func (message) ProtoMessage() {}

// String is required by the interface. To see the fields, use package prototext.
func (message) String() string { return "a message of a lock or an election" }

// LockRequest asks for the lock Name. A Lease of 0 means a new one.
type LockRequest struct {
	message
	Name  []byte `protobuf:"bytes,1,opt,name=name,proto3"`
	Lease int64  `protobuf:"varint,2,opt,name=lease,proto3"`
}

// Reset clears all fields.
func (m *LockRequest) Reset() { *m = LockRequest{} }

// LockResponse has the key that exists as long as the caller holds the lock.
type LockResponse struct {
	message
	Header *pb.ResponseHeader `protobuf:"bytes,1,opt,name=header,proto3"`
	Key    []byte             `protobuf:"bytes,2,opt,name=key,proto3"`
}

// Reset clears all fields.
func (m *LockResponse) Reset() { *m = LockResponse{} }

// UnlockRequest releases the lock that Key holds.
type UnlockRequest struct {
	message
	Key []byte `protobuf:"bytes,1,opt,name=key,proto3"`
}

// Reset clears all fields.
func (m *UnlockRequest) Reset() { *m = UnlockRequest{} }

// CampaignRequest makes the caller a candidate in the election Name. A Lease of 0 means a new one.
type CampaignRequest struct {
	message
	Name  []byte `protobuf:"bytes,1,opt,name=name,proto3"`
	Lease int64  `protobuf:"varint,2,opt,name=lease,proto3"`
	Value []byte `protobuf:"bytes,3,opt,name=value,proto3"`
}

// Reset clears all fields.
func (m *CampaignRequest) Reset() { *m = CampaignRequest{} }

// CampaignResponse says that the caller is elected.
type CampaignResponse struct {
	message
	Header *pb.ResponseHeader `protobuf:"bytes,1,opt,name=header,proto3"`
	Leader *LeaderKey         `protobuf:"bytes,2,opt,name=leader,proto3"`
}

// Reset clears all fields.
func (m *CampaignResponse) Reset() { *m = CampaignResponse{} }

// LeaderKey identifies a leader in Proclaim and Resign. Rev is the revision at which Key was created.
type LeaderKey struct {
	Name  []byte `protobuf:"bytes,1,opt,name=name,proto3"`
	Key   []byte `protobuf:"bytes,2,opt,name=key,proto3"`
	Rev   int64  `protobuf:"varint,3,opt,name=rev,proto3"`
	Lease int64  `protobuf:"varint,4,opt,name=lease,proto3"`
}

// LeaderRequest asks for the leader of the election Name.
type LeaderRequest struct {
	message
	Name []byte `protobuf:"bytes,1,opt,name=name,proto3"`
}

// Reset clears all fields.
func (m *LeaderRequest) Reset() { *m = LeaderRequest{} }

// LeaderResponse has the leader's key and value.
type LeaderResponse struct {
	message
	Header *pb.ResponseHeader `protobuf:"bytes,1,opt,name=header,proto3"`
	Kv     *KeyValue          `protobuf:"bytes,2,opt,name=kv,proto3"`
}

// Reset clears all fields.
func (m *LeaderResponse) Reset() { *m = LeaderResponse{} }

// KeyValue has the fields of mvccpb.KeyValue. Package proto would copy that of etcd 3.6 to measure or encode it.
type KeyValue struct {
	Key            []byte `protobuf:"bytes,1,opt,name=key,proto3"`
	CreateRevision int64  `protobuf:"varint,2,opt,name=create_revision,proto3"`
	ModRevision    int64  `protobuf:"varint,3,opt,name=mod_revision,proto3"`
	Version        int64  `protobuf:"varint,4,opt,name=version,proto3"`
	Value          []byte `protobuf:"bytes,5,opt,name=value,proto3"`
	Lease          int64  `protobuf:"varint,6,opt,name=lease,proto3"`
}

// ProclaimRequest changes the leader's value.
type ProclaimRequest struct {
	message
	Leader *LeaderKey `protobuf:"bytes,1,opt,name=leader,proto3"`
	Value  []byte     `protobuf:"bytes,2,opt,name=value,proto3"`
}

// Reset clears all fields.
func (m *ProclaimRequest) Reset() { *m = ProclaimRequest{} }

// ResignRequest ends a leadership.
type ResignRequest struct {
	message
	Leader *LeaderKey `protobuf:"bytes,1,opt,name=leader,proto3"`
}

// Reset clears all fields.
func (m *ResignRequest) Reset() { *m = ResignRequest{} }

// DoneResponse is the response to requests that return only a header.
type DoneResponse struct {
	message
	Header *pb.ResponseHeader `protobuf:"bytes,1,opt,name=header,proto3"`
}

// Reset clears all fields.
func (m *DoneResponse) Reset() { *m = DoneResponse{} }
