import protobuf from 'protobufjs';
import { defined } from '../../lib/assert.ts';
import type { JsonObject } from '../responses.ts';

/**
 * The messages of etcd's `rpc.proto` and `kv.proto` that Gong uses. The requests are complete,
 * because the encoder ignores a field that is not declared.
 */
const MESSAGE_DEFINITIONS = `
syntax = "proto3";

message ResponseHeader {
  uint64 member_id = 2; int64 revision = 3; uint64 raft_term = 4;
}
message KeyValue {
  bytes key = 1; int64 create_revision = 2; int64 mod_revision = 3; int64 version = 4;
  bytes value = 5; int64 lease = 6;
}

message RangeRequest {
  enum SortOrder { NONE = 0; ASCEND = 1; DESCEND = 2; }
  enum SortTarget { KEY = 0; VERSION = 1; CREATE = 2; MOD = 3; VALUE = 4; }
  bytes key = 1; bytes range_end = 2; int64 limit = 3; int64 revision = 4;
  SortOrder sort_order = 5; SortTarget sort_target = 6;
  bool serializable = 7; bool keys_only = 8; bool count_only = 9;
  int64 min_mod_revision = 10; int64 max_mod_revision = 11;
  int64 min_create_revision = 12; int64 max_create_revision = 13;
}
message RangeResponse {
  ResponseHeader header = 1; repeated KeyValue kvs = 2; bool more = 3; int64 count = 4;
}

message PutRequest {
  bytes key = 1; bytes value = 2; int64 lease = 3;
  bool prev_kv = 4; bool ignore_value = 5; bool ignore_lease = 6;
}
message PutResponse { ResponseHeader header = 1; KeyValue prev_kv = 2; }

message DeleteRangeRequest { bytes key = 1; bytes range_end = 2; bool prev_kv = 3; }
message DeleteRangeResponse {
  ResponseHeader header = 1; int64 deleted = 2; repeated KeyValue prev_kvs = 3;
}

message Compare {
  enum CompareResult { EQUAL = 0; GREATER = 1; LESS = 2; NOT_EQUAL = 3; }
  enum CompareTarget { VERSION = 0; CREATE = 1; MOD = 2; VALUE = 3; LEASE = 4; }
  CompareResult result = 1; CompareTarget target = 2; bytes key = 3;
  oneof target_union {
    int64 version = 4; int64 create_revision = 5; int64 mod_revision = 6; bytes value = 7;
    int64 lease = 8;
  }
  bytes range_end = 64;
}
message RequestOp {
  oneof request {
    RangeRequest request_range = 1; PutRequest request_put = 2;
    DeleteRangeRequest request_delete_range = 3; TxnRequest request_txn = 4;
  }
}
message ResponseOp {
  oneof response {
    RangeResponse response_range = 1; PutResponse response_put = 2;
    DeleteRangeResponse response_delete_range = 3; TxnResponse response_txn = 4;
  }
}
message TxnRequest {
  repeated Compare compare = 1; repeated RequestOp success = 2; repeated RequestOp failure = 3;
}
message TxnResponse {
  ResponseHeader header = 1; bool succeeded = 2; repeated ResponseOp responses = 3;
}

message LeaseGrantRequest { int64 TTL = 1; int64 ID = 2; }
message LeaseGrantResponse {
  ResponseHeader header = 1; int64 ID = 2; int64 TTL = 3; string error = 4;
}
message LeaseRevokeRequest { int64 ID = 1; }
message LeaseRevokeResponse { ResponseHeader header = 1; }

message CompactionRequest { int64 revision = 1; bool physical = 2; }
message CompactionResponse { ResponseHeader header = 1; }

message WatchCreateRequest {
  enum FilterType { NOPUT = 0; NODELETE = 1; }
  bytes key = 1; bytes range_end = 2; int64 start_revision = 3; bool progress_notify = 4;
  repeated FilterType filters = 5; bool prev_kv = 6; int64 watch_id = 7; bool fragment = 8;
}
message WatchProgressRequest {}
message WatchRequest {
  oneof request_union {
    WatchCreateRequest create_request = 1; WatchProgressRequest progress_request = 3;
  }
}
message Event {
  enum EventType { PUT = 0; DELETE = 1; }
  EventType type = 1; KeyValue kv = 2; KeyValue prev_kv = 3;
}
message WatchResponse {
  ResponseHeader header = 1; int64 watch_id = 2; bool created = 3; bool canceled = 4;
  int64 compact_revision = 5; string cancel_reason = 6; repeated Event events = 11;
}

message LockRequest { bytes name = 1; int64 lease = 2; }
message LockResponse { ResponseHeader header = 1; bytes key = 2; }

message StatusRequest {}
message StatusResponse {
  ResponseHeader header = 1; string version = 2; int64 dbSize = 3; uint64 leader = 4;
  uint64 raftIndex = 5; uint64 raftTerm = 6; uint64 raftAppliedIndex = 7;
  repeated string errors = 8; int64 dbSizeQuota = 12;
}
message DefragmentRequest {}
message DefragmentResponse { ResponseHeader header = 1; }
message MoveLeaderRequest { uint64 targetID = 1; }
message MoveLeaderResponse { ResponseHeader header = 1; }

message Member { uint64 ID = 1; string name = 2; repeated string peerURLs = 3; }
message MemberListRequest { bool linearizable = 1; }
message MemberListResponse { ResponseHeader header = 1; repeated Member members = 2; }

message AuthenticateRequest { string name = 1; string password = 2; }
message AuthenticateResponse { ResponseHeader header = 1; string token = 2; }
`;

/** A gRPC method whose messages have the form that they have in etcd's JSON gateway. */
export interface GrpcMethod {
  readonly path: string;
  readonly encode: (request: object) => Uint8Array;
  /** @throws if the bytes are not a valid message */
  readonly decode: (response: Uint8Array) => JsonObject;
}

/** Like the gateway, the decoder omits default values, and returns bytes in base64. */
const GATEWAY_FORMAT = { longs: String, bytes: String, enums: String };

const { root } = protobuf.parse(MESSAGE_DEFINITIONS, { keepCase: true });

function defineMethod(
  service: string,
  name: string,
  { messages = name, protoPackage = 'etcdserverpb' } = {},
): GrpcMethod {
  const request = root.lookupType(`${messages}Request`);
  const response = root.lookupType(`${messages}Response`);
  return {
    path: `/${protoPackage}.${service}/${name}`,
    encode: (body) => request.encode(request.fromObject(body)).finish(),
    decode: (bytes) => response.toObject(response.decode(bytes), GATEWAY_FORMAT),
  };
}

const METHODS_BY_GATEWAY_PATH: ReadonlyMap<string, GrpcMethod> = new Map([
  ['/v3/kv/range', defineMethod('KV', 'Range')],
  ['/v3/kv/put', defineMethod('KV', 'Put')],
  ['/v3/kv/deleterange', defineMethod('KV', 'DeleteRange')],
  ['/v3/kv/txn', defineMethod('KV', 'Txn')],
  ['/v3/kv/compaction', defineMethod('KV', 'Compact', { messages: 'Compaction' })],
  ['/v3/watch', defineMethod('Watch', 'Watch')],
  ['/v3/lock/lock', defineMethod('Lock', 'Lock', { protoPackage: 'v3lockpb' })],
  ['/v3/maintenance/status', defineMethod('Maintenance', 'Status')],
  ['/v3/maintenance/defragment', defineMethod('Maintenance', 'Defragment')],
  ['/v3/maintenance/transfer-leadership', defineMethod('Maintenance', 'MoveLeader')],
  ['/v3/cluster/member/list', defineMethod('Cluster', 'MemberList')],
  ['/v3/lease/grant', defineMethod('Lease', 'LeaseGrant')],
  ['/v3/lease/revoke', defineMethod('Lease', 'LeaseRevoke')],
  ['/v3/auth/authenticate', defineMethod('Auth', 'Authenticate')],
]);

/** Returns the method that the gateway would call for a path. */
export function grpcMethodOf(gatewayPath: string): GrpcMethod {
  return defined(METHODS_BY_GATEWAY_PATH.get(gatewayPath), 'the path has no gRPC method');
}
