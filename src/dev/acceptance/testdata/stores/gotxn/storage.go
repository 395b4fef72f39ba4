package main

import (
	"encoding/json"
	"math"
	"path/filepath"
	"sync"
	"time"
)

const (
	endOfTime        timestamp = math.MaxInt64
	readMarkInterval           = 100 * time.Millisecond
)

// storage serves the shards of one node. Its log holds a snapshot, and then the accepted requests.
type storage struct {
	config
	call   caller
	log    *wal
	mutex  sync.Mutex
	shards [shardCount]*shard
}

func openStorage(cfg config, call caller) *storage {
	s := &storage{config: cfg, call: call, log: &wal{path: filepath.Join(cfg.dataDir, "wal")}}
	if records := readRecords(s.log.path); len(records) > 0 {
		must(json.Unmarshal(records[0], &s.shards))
		for _, sh := range s.shards {
			sh.load()
		}
		for _, record := range records[1:] {
			var req request
			must(json.Unmarshal(record, &req))
			s.apply(req)
		}
	} else {
		for i := range s.shards {
			s.shards[i] = newShard(shardAbsent, 0)
			if cfg.firstOwner(i) == cfg.id {
				s.shards[i].State = shardServing
			}
		}
	}
	// SAFETY: this removes a torn tail, and syncs records that were only in the page cache.
	s.log.rewrite(marshal(s.shards))
	return s
}

func (s *storage) handle(req request) reply {
	s.mutex.Lock()
	rep := s.evaluate(req)
	if s.log.isLarge() {
		s.log.rewrite(marshal(s.shards))
	}
	s.mutex.Unlock()
	if req.Op == opPrewrite && rep.Status == statusOK && s.bug.fires(prewriteNotSynced) {
		return rep
	}
	// SAFETY: every reply, also that of a read, may reveal changes that are not yet durable.
	s.log.sync()
	return rep
}

func (s *storage) evaluate(req request) reply {
	sh := s.shards[req.Shard]
	switch req.Op {
	case opPing:
		return reply{Status: statusOK}
	case opFreeze, opInstall, opDrop:
		return s.move(sh, req)
	}
	if sh.State != shardServing &&
		!(sh.State == shardFrozen && req.Op == opRead && s.bug.fires(oldOwnerServesReads)) {
		return reply{Status: statusWrongNode}
	}
	switch req.Op {
	case opRead:
		return s.read(sh, req)
	case opPrewrite:
		return s.prewrite(sh, req)
	case opValidate:
		return s.validate(sh, req)
	case opCommit:
		return s.commit(sh, req)
	case opCheck:
		return s.check(sh, req)
	case opResolve:
		if _, isDecided := sh.Records[req.Start]; !isDecided {
			s.change(req)
		}
	case opFence:
		if req.SafePoint > sh.Fence {
			s.change(req)
		}
		var locks []lock
		for start, in := range sh.Intents {
			if start < req.SafePoint {
				locks = append(locks, lock{start, in.Primary, true})
			}
		}
		return reply{Status: statusOK, Locks: locks}
	case opCollect:
		// Garbage that returns after a restart is harmless, so this change needs no log record.
		sh.collect(req.SafePoint)
	}
	return reply{Status: statusOK}
}

func (s *storage) change(req request) {
	s.log.append(marshal(req))
	s.apply(req)
}

func (s *storage) apply(req request) {
	sh := s.shards[req.Shard]
	switch req.Op {
	case opPrewrite:
		sh.Intents[req.Start] = &intent{req.Primary, req.Writes, time.Now()}
		if req.Commit != 0 {
			sh.decide(req.Start, req.Commit)
		}
	case opCommit, opResolve:
		sh.decide(req.Start, req.Commit)
	case opFence:
		sh.Fence = req.SafePoint
	case opFreeze:
		sh.State = shardFrozen
	case opInstall:
		sh = &shard{}
		must(json.Unmarshal(req.Data, sh))
		sh.load()
		sh.State, sh.Epoch = shardServing, req.Epoch
		s.shards[req.Shard] = sh
	case opDrop:
		s.shards[req.Shard] = newShard(shardAbsent, sh.Epoch)
	}
}

func (s *storage) read(sh *shard, req request) reply {
	if req.Start < sh.Fence && !s.bug.fires(readBelowSafePoint) {
		return reply{Status: statusTooOld}
	}
	// SAFETY: the holder of an older lock may commit, or may have committed, below this snapshot.
	locks := sh.locksIn(req.Spans, req.Start, req.Start)
	if len(locks) > 0 && !(req.Single && s.bug.fires(pointReadSkipsLock)) {
		return reply{Status: statusLocked, Locks: locks}
	}
	sh.markRead(req.Start)
	found := rows{}
	for _, key := range sh.keysIn(req.Spans[0]) {
		if value := sh.versionAt(key, req.Start).Value; value != nil {
			found[key] = value
		}
	}
	return reply{Status: statusOK, Rows: found}
}

// prewrite locks the keys. With OnePhase, it also commits them if it knows a safe timestamp.
func (s *storage) prewrite(sh *shard, req request) reply {
	commit, isDecided := sh.Records[req.Start]
	switch {
	case commit != rolledBack && !(req.OnePhase && s.bug.fires(onePhaseReplayed)):
		return outcome(commit)
	case req.Start < sh.Fence:
		return reply{Status: statusTooOld}
	case isDecided && commit == rolledBack:
		return outcome(rolledBack)
	case sh.Intents[req.Start] != nil:
		return reply{Status: statusOK}
	}
	var spans []span
	for key := range req.Writes {
		spans = append(spans, pointSpan(key))
	}
	if sh.changedBetween(spans, req.Start, endOfTime) {
		return reply{Status: statusConflict}
	}
	if locks := sh.locksIn(spans, req.Start, endOfTime); len(locks) > 0 {
		return reply{Status: statusLocked, Locks: locks}
	}
	if req.OnePhase && (sh.hasReadMark || s.bug.fires(readMarkForgotten)) {
		// SAFETY: the version must be invisible to every snapshot that has already been read.
		sh.markRead(req.Start)
		req.Commit = sh.readMark + 1
		s.change(req)
		return outcome(req.Commit)
	}
	s.change(req)
	return reply{Status: statusOK}
}

// validate checks that the reads of a transaction still hold at its commit timestamp.
//
// SAFETY: a two-phase commit with a lower timestamp had placed its locks before this timestamp was
// issued, so its lock or its version is here. The read mark pushes later one-phase commits above.
func (s *storage) validate(sh *shard, req request) reply {
	if req.Start < sh.Fence {
		return reply{Status: statusTooOld}
	}
	if sh.changedBetween(req.Spans, req.Start, req.Commit) {
		return reply{Status: statusConflict}
	}
	if locks := sh.locksIn(req.Spans, req.Start, req.Commit); len(locks) > 0 {
		return reply{Status: statusLocked, Locks: locks}
	}
	sh.markRead(req.Commit)
	return reply{Status: statusOK}
}

// commit decides a transaction at its primary shard.
func (s *storage) commit(sh *shard, req request) reply {
	if sh.Intents[req.Start] != nil {
		s.change(req)
	}
	commit := sh.Records[req.Start]
	if commit == rolledBack && req.Start < sh.Fence {
		// The record of an earlier attempt may have been collected.
		return reply{Status: statusTooOld}
	}
	return outcome(commit)
}

// check returns the outcome of a transaction at its primary shard, and aborts an expired one.
func (s *storage) check(sh *shard, req request) reply {
	if commit, isDecided := sh.Records[req.Start]; isDecided {
		return outcome(commit)
	}
	in := sh.Intents[req.Start]
	if !req.Expired && (in == nil || !in.isExpired()) {
		return reply{Status: statusPending}
	}
	// SAFETY: the record also refuses a prewrite that has not arrived yet.
	if in != nil || !s.bug.fires(rollbackLeavesNoRecord) {
		s.change(request{Op: opResolve, Shard: req.Shard, Start: req.Start, Commit: rolledBack})
	}
	return outcome(rolledBack)
}

func outcome(commit timestamp) reply {
	if commit == rolledBack {
		return reply{Status: statusAborted}
	}
	return reply{Status: statusCommitted, Time: commit}
}

// move performs a step of a shard's move. The epoch makes a late or repeated step harmless.
func (s *storage) move(sh *shard, req request) reply {
	switch {
	case req.Op == opInstall && req.Epoch > sh.Epoch:
		s.change(req)
	case req.Op == opDrop && req.Epoch == sh.Epoch && sh.State == shardFrozen:
		s.change(req)
	case req.Op == opFreeze:
		if req.Epoch != sh.Epoch || sh.State == shardAbsent {
			return reply{Status: statusWrongNode}
		}
		s.change(req)
		return reply{Status: statusOK, Data: marshal(sh)}
	}
	return reply{Status: statusOK}
}

// restoreReadMarks bounds the reads that a shard served before a restart or at its former owner.
func (s *storage) restoreReadMarks() {
	for ; ; time.Sleep(readMarkInterval) {
		var unmarked []*shard
		s.mutex.Lock()
		for _, sh := range s.shards {
			if sh.State == shardServing && !sh.hasReadMark {
				unmarked = append(unmarked, sh)
			}
		}
		s.mutex.Unlock()
		if len(unmarked) == 0 {
			continue
		}
		// SAFETY: the timestamp is requested after these shards have arrived.
		if rep := s.call(s.coordinator, request{Op: opTimestamp}, callTimeout); rep.Status == statusOK {
			s.mutex.Lock()
			for _, sh := range unmarked {
				sh.markRead(rep.Time)
				sh.hasReadMark = true
			}
			s.mutex.Unlock()
		}
	}
}
