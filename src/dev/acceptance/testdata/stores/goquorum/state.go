package main

import "sort"

// A ballot identifies one round. Incarnation keeps the ballots of a restarted node unique.
type ballot struct {
	Epoch, Counter int
	Node           string
	Incarnation    int64
}

func (b ballot) less(other ballot) bool {
	switch {
	case b.Epoch != other.Epoch:
		return b.Epoch < other.Epoch
	case b.Counter != other.Counter:
		return b.Counter < other.Counter
	case b.Node != other.Node:
		return b.Node < other.Node
	}
	return b.Incarnation < other.Incarnation
}

// A version is an immutable proposal for a key.
type version struct {
	Ballot ballot
	Value  string // JSON, or empty if the key is absent.
	// Applied has, for each coordinator, the last round whose operations Value includes.
	Applied map[string]ballot
}

// An image is the data with which a node enters an epoch.
type image struct {
	Epoch    int
	Voters   []string
	Versions map[string]version
}

// A seal is an acceptor's state in the Paxos instance that chooses the next epoch.
type seal struct {
	Promised, Accepted ballot
	Next               *image
}

// state is everything that a node must remember after a crash.
type state struct {
	image
	Promises map[string]ballot // Only those above the ballot of the key's version.
	Seal     *seal
}

// A record is one change of the state. Exactly one pointer is set.
type record struct {
	Key     string
	Promise *ballot  `json:",omitempty"`
	Version *version `json:",omitempty"`
	Seal    *seal    `json:",omitempty"`
}

func newState(from image) state {
	from.Versions = clone(from.Versions)
	return state{image: from, Promises: map[string]ballot{}}
}

func (s *state) apply(r record) {
	switch {
	case r.Promise != nil:
		s.Promises[r.Key] = *r.Promise
	case r.Version != nil:
		s.Versions[r.Key] = *r.Version
		delete(s.Promises, r.Key)
	default:
		s.Seal = r.Seal
	}
}

func (s *state) promised(key string) ballot {
	if promise, ok := s.Promises[key]; ok {
		return promise
	}
	return s.Versions[key].Ballot
}

func (s *state) copyImage() *image { return &image{s.Epoch, s.Voters, clone(s.Versions)} }

func clone[V any](original map[string]V) map[string]V {
	copied := make(map[string]V, len(original))
	for key, value := range original {
		copied[key] = value
	}
	return copied
}

func sortedKeys[V any](entries map[string]V) (keys []string) {
	for key := range entries {
		keys = append(keys, key)
	}
	sort.Strings(keys)
	return keys
}

func contains(names []string, name string) bool {
	for _, other := range names {
		if other == name {
			return true
		}
	}
	return false
}
