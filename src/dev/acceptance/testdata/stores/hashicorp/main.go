// Registers replicated by hashicorp/raft, with the API of store_api.py. Every operation goes through
// the log, and followers refuse all of them. Usage: store LAUNCH_REQUEST_JSON
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb"
)

type launchRequest struct {
	Node, Host, DataDir  string
	ClientPort, PeerPort int
	Nodes                []struct {
		ID, Host string
		PeerPort int
	}
}

type operation struct {
	F, Key string
	Value  interface{}
}

type registers map[string]interface{}

func (r registers) Apply(entry *raft.Log) interface{} {
	var op operation
	check(json.Unmarshal(entry.Data, &op))
	switch op.F {
	case "read":
		return r[op.Key]
	case "cas":
		pair := op.Value.([]interface{})
		if r[op.Key] != pair[0] {
			return false
		}
		op.Value = pair[1]
	}
	r[op.Key] = op.Value
	return true
}

func (r registers) Snapshot() (raft.FSMSnapshot, error) {
	data, err := json.Marshal(r)
	return snapshot(data), err
}

func (r registers) Restore(source io.ReadCloser) error {
	for key := range r {
		delete(r, key)
	}
	return json.NewDecoder(source).Decode(&r)
}

type snapshot []byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return err
	}
	return sink.Close()
}

func (snapshot) Release() {}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	var launch launchRequest
	check(json.Unmarshal([]byte(os.Args[1]), &launch))
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(launch.Node)
	config.LogLevel = "INFO"
	config.HeartbeatTimeout, config.ElectionTimeout = 300*time.Millisecond, 300*time.Millisecond
	config.LeaderLeaseTimeout = 200 * time.Millisecond
	config.SnapshotInterval, config.SnapshotThreshold, config.TrailingLogs = time.Second, 200, 50
	store, err := raftboltdb.NewBoltStore(launch.DataDir + "/raft.db")
	check(err)
	snapshots, err := raft.NewFileSnapshotStore(launch.DataDir, 2, os.Stderr)
	check(err)
	address := fmt.Sprintf("%s:%d", launch.Host, launch.PeerPort)
	transport, err := raft.NewTCPTransport(address, nil, 3, time.Second, os.Stderr)
	check(err)
	node, err := raft.NewRaft(config, registers{}, store, store, snapshots, transport)
	check(err)

	http.HandleFunc("/bootstrap", func(w http.ResponseWriter, _ *http.Request) {
		var members raft.Configuration
		for _, member := range launch.Nodes {
			address := raft.ServerAddress(fmt.Sprintf("%s:%d", member.Host, member.PeerPort))
			members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(member.ID), Address: address})
		}
		if err := node.BootstrapCluster(members).Error(); err != nil && err != raft.ErrCantBootstrap {
			http.Error(w, err.Error(), 500)
		}
	})
	http.HandleFunc("/status", func(w http.ResponseWriter, _ *http.Request) {
		stats := node.Stats()
		role := map[string]string{"Leader": "leader", "Candidate": "candidate"}[stats["state"]]
		if role == "" {
			role = "follower"
		}
		fmt.Fprintf(w, `{"role":%q,"term":%s,"commitIndex":%s,"lastApplied":%s}`,
			role, stats["term"], stats["commit_index"], stats["applied_index"])
	})
	http.HandleFunc("/op", func(w http.ResponseWriter, request *http.Request) {
		body, err := io.ReadAll(request.Body)
		if err != nil {
			return
		}
		applied := node.Apply(body, time.Second)
		if err := applied.Error(); err == raft.ErrNotLeader {
			http.Error(w, err.Error(), 409)
		} else if err != nil {
			http.Error(w, err.Error(), 500)
		} else {
			result, _ := json.Marshal(applied.Response())
			w.Write(result)
		}
	})
	check(http.ListenAndServe(fmt.Sprintf("%s:%d", launch.Host, launch.ClientPort), nil))
}
