package main

import (
	"encoding/json"
	"hash/crc32"
)

const shardCount = 6

// timestamp counts microseconds. The coordinator issues even ones, and a one-phase commit takes
// the odd one after an issued one. A start timestamp also identifies its transaction.
type timestamp int64

// rolledBack is the commit timestamp of an aborted transaction.
const rolledBack timestamp = 0

func shardOf(key string) int {
	return int(crc32.ChecksumIEEE([]byte(key)) % shardCount)
}

// span holds the keys from From up to, but without, To.
type span struct{ From, To string }

func pointSpan(key string) span         { return span{key, key + "\x00"} }
func (s span) isPoint() bool            { return s == pointSpan(s.From) }
func (s span) contains(key string) bool { return s.From <= key && key < s.To }

// shards lists the shards that can hold a key of the span.
func (s span) shards() (shards []int) {
	if s.isPoint() {
		return []int{shardOf(s.From)}
	}
	for shard := 0; shard < shardCount; shard++ {
		shards = append(shards, shard)
	}
	return shards
}

// rows maps keys to JSON values, which nobody modifies. A write of nil deletes its key.
type rows map[string]any

type operation string

const (
	opTimestamp operation = "timestamp"
	opPlacement operation = "placement"
	opPing      operation = "ping"
	opRead      operation = "read"
	opPrewrite  operation = "prewrite"
	opValidate  operation = "validate"
	opCommit    operation = "commit"
	opCheck     operation = "check"
	opResolve   operation = "resolve"
	opFence     operation = "fence"
	opCollect   operation = "collect"
	opFreeze    operation = "freeze"
	opInstall   operation = "install"
	opDrop      operation = "drop"
)

// request is a message between nodes. Every request may arrive late or several times.
type request struct {
	Cluster   string `json:",omitempty"`
	Op        operation
	Shard     int             `json:",omitempty"`
	Start     timestamp       `json:",omitempty"`
	Commit    timestamp       `json:",omitempty"`
	SafePoint timestamp       `json:",omitempty"`
	Primary   int             `json:",omitempty"`
	Spans     []span          `json:",omitempty"`
	Writes    rows            `json:",omitempty"`
	OnePhase  bool            `json:",omitempty"`
	Expired   bool            `json:",omitempty"` // The sender of a check has seen an expired lock.
	Single    bool            `json:",omitempty"` // The read is a whole transaction.
	Epoch     int             `json:",omitempty"`
	Data      json.RawMessage `json:",omitempty"`
}

type status string

const (
	statusOK          status = "ok"
	statusCommitted   status = "committed"
	statusAborted     status = "aborted"
	statusPending     status = "pending"
	statusLocked      status = "locked"
	statusConflict    status = "conflict"
	statusTooOld      status = "snapshot too old"
	statusWrongNode   status = "wrong node"
	statusUnreachable status = "unreachable"
)

type lock struct {
	Start   timestamp
	Primary int
	Expired bool
}

type reply struct {
	Status status
	Time   timestamp       `json:",omitempty"`
	Rows   rows            `json:",omitempty"`
	Locks  []lock          `json:",omitempty"`
	Owners []string        `json:",omitempty"`
	Data   json.RawMessage `json:",omitempty"`
	// An attempt got no response, so it may have taken effect, or may do so later.
	isAmbiguous bool
}
