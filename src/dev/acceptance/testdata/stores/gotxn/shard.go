package main

import (
	"sort"
	"time"
)

// lockTTL is the age at which other transactions may abort the holder of a lock.
const lockTTL = time.Second

type version struct {
	Commit timestamp
	Value  any
}

// intent holds the uncommitted writes of a transaction in one shard, and locks their keys.
type intent struct {
	Primary int // The shard whose record decides the transaction.
	Writes  rows
	since   time.Time
}

type shardState string

const (
	shardAbsent  shardState = ""
	shardServing shardState = "serving"
	shardFrozen  shardState = "frozen"
)

// shard is the unit of ownership. Its exported fields are durable.
type shard struct {
	State    shardState
	Epoch    int                  // The number of moves before this node received the shard.
	Fence    timestamp            // Older transactions can neither read nor prewrite.
	Versions map[string][]version // The oldest first.
	Intents  map[timestamp]*intent
	Records  map[timestamp]timestamp // The commit timestamp of each decided transaction.

	keys []string // The sorted keys of Versions.
	// No read has used a later timestamp. After a restart or a move, this holds only once the node
	// has obtained a new timestamp.
	readMark    timestamp
	hasReadMark bool
}

func newShard(state shardState, epoch int) *shard {
	return &shard{
		State:    state,
		Epoch:    epoch,
		Versions: map[string][]version{},
		Intents:  map[timestamp]*intent{},
		Records:  map[timestamp]timestamp{},
	}
}

// load derives the volatile fields of a decoded shard.
func (s *shard) load() {
	for key := range s.Versions {
		s.keys = append(s.keys, key)
	}
	sort.Strings(s.keys)
	for _, in := range s.Intents {
		in.since = time.Now()
	}
}

func (s *shard) keysIn(sp span) []string {
	keys := s.keys[sort.SearchStrings(s.keys, sp.From):]
	return keys[:sort.SearchStrings(keys, sp.To)]
}

func (s *shard) versionAt(key string, at timestamp) version {
	versions := s.Versions[key]
	for i := len(versions) - 1; i >= 0; i-- {
		if versions[i].Commit <= at {
			return versions[i]
		}
	}
	return version{}
}

// locksIn lists the other transactions that lock a key of the spans, and began before a timestamp.
func (s *shard) locksIn(spans []span, own, before timestamp) (locks []lock) {
	for start, in := range s.Intents {
		if start != own && start < before && in.overlaps(spans) {
			locks = append(locks, lock{start, in.Primary, in.isExpired()})
		}
	}
	return locks
}

func (in *intent) isExpired() bool { return time.Since(in.since) > lockTTL }

func (in *intent) overlaps(spans []span) bool {
	for key := range in.Writes {
		for _, sp := range spans {
			if sp.contains(key) {
				return true
			}
		}
	}
	return false
}

// changedBetween reports whether a key of the spans has a version in (after, upTo].
func (s *shard) changedBetween(spans []span, after, upTo timestamp) bool {
	for _, sp := range spans {
		for _, key := range s.keysIn(sp) {
			if s.versionAt(key, upTo).Commit > after {
				return true
			}
		}
	}
	return false
}

func (s *shard) markRead(at timestamp) {
	if at > s.readMark {
		s.readMark = at
	}
}

// decide records the outcome of a transaction, and turns its intent into versions or discards it.
func (s *shard) decide(start, commit timestamp) {
	if in := s.Intents[start]; in != nil && commit != rolledBack {
		for key, value := range in.Writes {
			if len(s.Versions[key]) == 0 {
				i := sort.SearchStrings(s.keys, key)
				s.keys = append(s.keys, "")
				copy(s.keys[i+1:], s.keys[i:])
				s.keys[i] = key
			}
			s.Versions[key] = append(s.Versions[key], version{commit, value})
		}
	}
	delete(s.Intents, start)
	s.Records[start] = commit
}

// collect removes the versions and records that no transaction from the safe point on needs.
func (s *shard) collect(safePoint timestamp) {
	for key, versions := range s.Versions {
		first := 0
		for first+1 < len(versions) && versions[first+1].Commit <= safePoint {
			first++
		}
		if first > 0 {
			s.Versions[key] = append([]version(nil), versions[first:]...)
		}
	}
	for start := range s.Records {
		if start < safePoint {
			delete(s.Records, start)
		}
	}
}
