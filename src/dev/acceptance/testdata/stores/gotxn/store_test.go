package main

import (
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"sync"
	"testing"
	"time"
)

// cluster connects correct nodes by function calls. Shards move and garbage goes only on demand.
type cluster struct {
	*testing.T
	coordinator *coordinator
	frontend    *frontend
	mutex       sync.Mutex
	storages    map[string]*storage
}

func newCluster(t *testing.T) *cluster {
	c := &cluster{T: t, storages: map[string]*storage{}}
	configure := func(id string) config {
		return config{
			id: id, dataDir: t.TempDir(), coordinator: "c", storageNodes: []string{"s1", "s2"},
			bug: &bugSwitch{},
		}
	}
	c.coordinator = openCoordinator(configure("c"), c.call)
	c.frontend = newFrontend(configure("f"), c.call)
	for _, id := range c.frontend.storageNodes {
		c.storages[id] = openStorage(configure(id), c.call)
	}
	t.Cleanup(func() {
		c.mutex.Lock()
		defer c.mutex.Unlock()
		c.storages = nil
	})
	return c
}

func (c *cluster) call(node string, sent request, _ time.Duration) reply {
	var req request
	must(json.Unmarshal(marshal(sent), &req))
	c.mutex.Lock()
	defer c.mutex.Unlock()
	switch {
	case c.storages == nil:
		return reply{Status: statusUnreachable}
	case node == "c":
		return c.coordinator.handle(req)
	}
	return c.storages[node].handle(req)
}

// restartStorages also leaves a torn tail in each log.
func (c *cluster) restartStorages() {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	for id, s := range c.storages {
		must(os.WriteFile(s.log.path, append(readIfPresent(s.log.path), make([]byte, 20)...), 0o644))
		c.storages[id] = openStorage(s.config, c.call)
	}
}

func (c *cluster) expect(want status, st statement) result {
	c.Helper()
	res := c.frontend.execute(st)
	if res.Status != want {
		c.Fatalf("%+v: got %q, want %q", st, res.Status, want)
	}
	return res
}

// fill writes keys of several shards in one transaction, and returns them.
func (c *cluster) fill() rows {
	written := rows{}
	var txn timestamp
	for i := 0; i < 12; i++ {
		key := fmt.Sprint("k", i)
		written[key] = key
		txn = c.expect(statusOK, statement{Txn: txn, F: "write", Key: key, Value: key}).Txn
	}
	c.expect(statusCommitted, statement{Txn: txn, F: "none", Commit: true})
	return written
}

func (c *cluster) expectRows(want rows) {
	c.Helper()
	got := c.expect(statusCommitted, statement{F: "scan", Key: "k", Value: "l", Commit: true}).Value
	if !reflect.DeepEqual(got, want) {
		c.Fatalf("got %v, want %v", got, want)
	}
}

func TestCommittedWritesSurviveMovesCollectionAndRestarts(t *testing.T) {
	c := newCluster(t)
	written := c.fill()
	c.coordinator.completeMove(shardMove{Shard: 0, From: "s1", To: "s2"})
	c.coordinator.collectBelow(c.coordinator.handle(request{Op: opTimestamp}).Time)
	c.expectRows(written)
	c.restartStorages()
	c.expectRows(written)
}

func TestOpenTransactionKeepsItsSnapshotAndSeesItsWrites(t *testing.T) {
	c := newCluster(t)
	txn := c.expect(statusOK, statement{F: "write", Key: "k", Value: "own"}).Txn
	c.fill()
	got := c.expect(statusOK, statement{Txn: txn, F: "scan", Key: "k", Value: "l"}).Value
	if !reflect.DeepEqual(got, rows{"k": "own"}) {
		t.Fatalf("got %v", got)
	}
}

func TestSecondOfTwoSkewedWritersAborts(t *testing.T) {
	c := newCluster(t)
	first := c.expect(statusOK, statement{F: "read", Key: "k1"}).Txn
	second := c.expect(statusOK, statement{F: "read", Key: "k2"}).Txn
	c.expect(statusCommitted, statement{Txn: first, F: "write", Key: "k2", Value: "x", Commit: true})
	c.expect(statusConflict, statement{Txn: second, F: "write", Key: "k1", Value: "y", Commit: true})
	c.expectRows(rows{"k2": "x"})
}
