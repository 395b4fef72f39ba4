package main

import (
	"fmt"
	"log"
	"sync"
	"time"
)

type bug int

// The public name of a bug is its number, as in txn-07, so that the name reveals nothing.
const (
	noBug bug = iota
	rollbackLeavesNoRecord
	oldOwnerServesReads
	retryKeepsOldReads
	oracleTrustsClock
	onePhaseReplayed
	scanTracksOnlyRows
	gcMissesLocks
	pointReadSkipsLock
	prewriteNotSynced
	readBelowSafePoint
	unknownCommitCleanedUp
	readMarkForgotten
	bugsEnd
)

func (b bug) String() string { return fmt.Sprintf("txn-%02d", int(b)) }

// bugSwitch enables at most one bug.
type bugSwitch struct {
	enabled  bug
	mutex    sync.Mutex
	loggedAt time.Time
}

func selectBug(name string) (*bugSwitch, error) {
	if name == "" || name == "none" {
		return &bugSwitch{}, nil
	}
	for b := noBug + 1; b < bugsEnd; b++ {
		if b.String() == name {
			return &bugSwitch{enabled: b}, nil
		}
	}
	return nil, fmt.Errorf("unknown bug %q", name)
}

// fires reports whether the bug is enabled, and if so logs at most one line per second. Call it
// last in a condition, when it is known that the faulty branch differs from the correct one.
func (s *bugSwitch) fires(b bug) bool {
	if s.enabled != b {
		return false
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if time.Since(s.loggedAt) >= time.Second {
		s.loggedAt = time.Now()
		log.Printf("bug fired: %s", b)
	}
	return true
}
