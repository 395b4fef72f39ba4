package main

import (
	"encoding/json"
	"log"
	"math/rand"
	"path/filepath"
	"sync"
	"time"
)

const (
	// timestampWindow is the range of timestamps that one write of the state reserves.
	timestampWindow timestamp = 3_000_000
	gcInterval                = time.Second
	transferTimeout           = 2 * time.Second
)

type shardMove struct {
	Shard, Epoch int
	From, To     string
}

type coordinatorState struct {
	Limit  timestamp // No issued timestamp is greater.
	Owners [shardCount]string
	Epochs [shardCount]int
	Move   *shardMove // A move that has begun is always completed.
}

type coordinator struct {
	config
	call   caller
	router *router
	mutex  sync.Mutex
	state  coordinatorState
	last   timestamp
}

func openCoordinator(cfg config, call caller) *coordinator {
	c := &coordinator{config: cfg, call: call}
	c.router = newRouter(cfg, func(node string, req request, timeout time.Duration) reply {
		if node == cfg.id {
			return c.handle(req)
		}
		return call(node, req, timeout)
	})
	for shard := range c.state.Owners {
		c.state.Owners[shard] = cfg.firstOwner(shard)
	}
	if data := readIfPresent(c.statePath()); data != nil {
		must(json.Unmarshal(data, &c.state))
	}
	// SAFETY: the process may have died between the rename of the state and its sync.
	c.save()
	c.last = c.state.Limit
	if c.last > wallClock() && c.bug.fires(oracleTrustsClock) {
		c.last = 0
	}
	return c
}

func (c *coordinator) statePath() string { return filepath.Join(c.dataDir, "state") }
func (c *coordinator) save()             { replaceFile(c.statePath(), marshal(c.state)) }

func wallClock() timestamp { return timestamp(time.Now().UnixMicro()) &^ 1 }

func (c *coordinator) handle(req request) reply {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if req.Op == opPlacement {
		owners := c.state.Owners
		return reply{Status: statusOK, Owners: owners[:]}
	}
	c.last += 2
	if now := wallClock(); now > c.last {
		c.last = now
	}
	if c.last > c.state.Limit {
		c.state.Limit = c.last + timestampWindow
		c.save()
	}
	return reply{Status: statusOK, Time: c.last}
}

func (c *coordinator) update(change func(*coordinatorState)) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	change(&c.state)
	c.save()
}

// moveShards imitates a load balancer. Only this goroutine changes the placement.
func (c *coordinator) moveShards() {
	random := rand.New(rand.NewSource(time.Now().UnixNano()))
	for {
		if move := c.state.Move; move != nil {
			c.completeMove(*move)
		}
		if c.moveEvery == 0 {
			return
		}
		time.Sleep(c.moveEvery)
		shard := random.Intn(shardCount)
		move := shardMove{shard, c.state.Epochs[shard], c.state.Owners[shard], c.state.Owners[shard]}
		for move.To == move.From {
			move.To = c.storageNodes[random.Intn(len(c.storageNodes))]
		}
		if c.responds(move.From) && c.responds(move.To) {
			c.update(func(state *coordinatorState) { state.Move = &move })
		}
	}
}

func (c *coordinator) responds(node string) bool {
	return c.call(node, request{Op: opPing}, callTimeout).Status == statusOK
}

func (c *coordinator) completeMove(move shardMove) {
	frozen := c.insist(move.From, request{Op: opFreeze, Shard: move.Shard, Epoch: move.Epoch})
	c.insist(move.To, request{Op: opInstall, Shard: move.Shard, Epoch: move.Epoch + 1, Data: frozen.Data})
	c.update(func(state *coordinatorState) {
		state.Owners[move.Shard], state.Epochs[move.Shard], state.Move = move.To, move.Epoch+1, nil
	})
	log.Printf("moved shard %d from %s to %s", move.Shard, move.From, move.To)
	// A frozen copy that survives a restart of the coordinator only occupies space.
	c.insist(move.From, request{Op: opDrop, Shard: move.Shard, Epoch: move.Epoch})
}

// insist repeats a step of a move until it succeeds. The timeout grows, as a shard may be large.
func (c *coordinator) insist(node string, req request) reply {
	for timeout := transferTimeout; ; time.Sleep(backoffMax) {
		began := time.Now()
		if rep := c.call(node, req, timeout); rep.Status == statusOK {
			return rep
		}
		if time.Since(began) >= timeout {
			timeout += transferTimeout
		}
	}
}

// collectGarbage advances the safe point. It measures the age of a timestamp with the monotonic
// clock, because timestamps almost stand still after the wall clock has stepped back.
func (c *coordinator) collectGarbage() {
	type sample struct {
		issued timestamp
		at     time.Time
	}
	var samples []sample
	for ; ; time.Sleep(gcInterval) {
		samples = append(samples, sample{c.handle(request{Op: opTimestamp}).Time, time.Now()})
		var safePoint timestamp
		for len(samples) > 0 && time.Since(samples[0].at) >= c.gcLifetime {
			safePoint, samples = samples[0].issued, samples[1:]
		}
		if safePoint != 0 {
			c.collectBelow(safePoint)
		}
	}
}

// SAFETY: a record may be removed only when no shard has, or will accept, a lock that needs it.
func (c *coordinator) collectBelow(safePoint timestamp) {
	var fenced []int
	for shard := 0; shard < shardCount; shard++ {
		rep := c.router.send(request{Op: opFence, Shard: shard, SafePoint: safePoint}, newBackoff())
		if rep.Status == statusOK && c.router.resolveLocks(shard, rep.Locks, newBackoff()) {
			fenced = append(fenced, shard)
		} else if !c.bug.fires(gcMissesLocks) {
			return
		}
	}
	for _, shard := range fenced {
		c.router.send(request{Op: opCollect, Shard: shard, SafePoint: safePoint}, newBackoff())
	}
}
