package main

import (
	"math/rand"
	"sync"
	"time"
)

const (
	callTimeout = 600 * time.Millisecond
	// retryBudget is the time after which a request gets no further attempt.
	retryBudget    = 2 * time.Second
	failedCallsMax = 4
	backoffMin     = 4 * time.Millisecond
	backoffMax     = 128 * time.Millisecond
)

type backoff struct {
	deadline time.Time
	delay    time.Duration
}

func newBackoff() *backoff { return &backoff{time.Now().Add(retryBudget), backoffMin} }

// wait sleeps before another attempt, or returns false if the budget is spent.
func (b *backoff) wait() bool {
	if time.Now().After(b.deadline) {
		return false
	}
	time.Sleep(b.delay/2 + time.Duration(rand.Int63n(int64(b.delay))))
	if b.delay < backoffMax {
		b.delay *= 2
	}
	return true
}

// router sends requests to the owners of shards, whose names it caches.
type router struct {
	config
	call   caller
	mutex  sync.Mutex
	owners []string
}

func newRouter(cfg config, call caller) *router {
	r := &router{config: cfg, call: call}
	for shard := 0; shard < shardCount; shard++ {
		r.owners = append(r.owners, cfg.firstOwner(shard))
	}
	return r
}

func (r *router) destination(req request) string {
	if req.Op == opTimestamp {
		return r.coordinator
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return r.owners[req.Shard]
}

func (r *router) refreshOwners() {
	if rep := r.call(r.coordinator, request{Op: opPlacement}, callTimeout); rep.Status == statusOK {
		r.mutex.Lock()
		r.owners = rep.Owners
		r.mutex.Unlock()
	}
}

// send repeats a request until the right node responds, or gives up.
func (r *router) send(req request, retries *backoff) reply {
	isAmbiguous := false
	for failedCalls := 0; ; {
		rep := r.call(r.destination(req), req, callTimeout)
		isAmbiguous = isAmbiguous || rep.isAmbiguous
		rep.isAmbiguous = isAmbiguous
		if rep.Status == statusUnreachable {
			failedCalls++
		} else if rep.Status != statusWrongNode {
			return rep
		}
		if failedCalls == failedCallsMax || !retries.wait() {
			return rep
		}
		if req.Op != opTimestamp {
			r.refreshOwners()
		}
	}
}

// sendPastLocks also repeats a request after it has resolved the locks in its way. Only a read
// waits for a live transaction, so no deadlock is possible.
func (r *router) sendPastLocks(req request) reply {
	isAmbiguous := false
	for retries := newBackoff(); ; {
		rep := r.send(req, retries)
		isAmbiguous = isAmbiguous || rep.isAmbiguous
		rep.isAmbiguous = isAmbiguous
		if rep.Status != statusLocked {
			return rep
		}
		if r.resolveLocks(req.Shard, rep.Locks, retries) && time.Now().Before(retries.deadline) {
			continue
		}
		if req.Op != opRead || !retries.wait() {
			return rep
		}
	}
}

// resolveLocks applies the outcomes of their transactions to locks, and reports whether all are gone.
func (r *router) resolveLocks(shard int, locks []lock, retries *backoff) bool {
	for _, l := range locks {
		rep := r.send(request{Op: opCheck, Shard: l.Primary, Start: l.Start, Expired: l.Expired}, retries)
		if rep.Status != statusCommitted && rep.Status != statusAborted {
			return false
		}
		resolve := request{Op: opResolve, Shard: shard, Start: l.Start, Commit: rep.Time}
		if shard != l.Primary && r.send(resolve, retries).Status != statusOK {
			return false
		}
	}
	return true
}

// sendAll sends requests in parallel. It returns their merged rows, or else the first failure.
func (r *router) sendAll(requests []request) reply {
	if len(requests) == 1 {
		return r.sendPastLocks(requests[0])
	}
	replies := make(chan reply, len(requests))
	for _, req := range requests {
		go func(req request) { replies <- r.sendPastLocks(req) }(req)
	}
	merged := reply{Status: statusOK, Rows: rows{}}
	for range requests {
		rep := <-replies
		if rep.Status != statusOK {
			return rep
		}
		for key, value := range rep.Rows {
			merged.Rows[key] = value
		}
	}
	return merged
}
