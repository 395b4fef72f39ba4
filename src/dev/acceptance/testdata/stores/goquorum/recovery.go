package main

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
)

// recover loads the state from the snapshot and the log, and opens a new segment.
func (s *storage) recover() error {
	names, err := s.dir.List()
	next := 1
	if err == nil && contains(names, snapshotName) {
		next, err = s.loadSnapshot()
	}
	if err != nil {
		return err
	}
	numbers := listSegments(names)
	for i, number := range numbers {
		if number > next {
			return fmt.Errorf("%s is missing", segmentName(next))
		}
		if number == next {
			if err := s.replay(number, i == len(numbers)-1); err != nil {
				return fmt.Errorf("%s: %w", segmentName(number), err)
			}
			next++
		}
	}
	// SAFETY: the last batch may exist only in the page cache, and after a failed sync another sync
	// would not save it. A new snapshot does, and it also disposes of a torn tail.
	if err := s.writeSnapshot(next); err != nil {
		return err
	}
	if err := s.openSegment(next); err != nil {
		return err
	}
	s.prune()
	return nil
}

func (s *storage) loadSnapshot() (nextSegment int, err error) {
	content, err := s.dir.Read(snapshotName)
	if err != nil {
		return 0, err
	}
	var saved snapshot
	if !decodeLine(content, &saved) {
		return 0, errors.New("the snapshot is corrupt")
	}
	*s.state = saved.State
	if !reflect.DeepEqual(s.state.Voters, s.initialVoters) && s.bug.fires("voters-not-restored") {
		s.state.Voters = s.initialVoters
	}
	return saved.NextSegment, nil
}

// replay applies a segment. Each write is synced before the next, so only the last write of the
// newest segment can be torn.
func (s *storage) replay(number int, isNewest bool) error {
	content, err := s.dir.Read(segmentName(number))
	if err != nil {
		return err
	}
	if !bytes.HasPrefix(content, []byte(segmentHeader)) {
		isEmpty := len(bytes.TrimRight(content, "\x00")) < len(segmentHeader)
		if isNewest && isEmpty && !s.bug.fires("empty-segment-refused") {
			return nil
		}
		return errors.New("the header is invalid")
	}
	isTorn, isClosed := false, false
	for _, line := range bytes.SplitAfter(content[len(segmentHeader):], []byte("\n")) {
		var b batch
		if !decodeLine(line, &b) {
			isTorn = true
			continue
		}
		if isTorn {
			return errors.New("a batch in the middle is corrupt")
		}
		for _, r := range b.Records {
			s.state.apply(r)
		}
		isClosed = b.IsLast
	}
	if !isClosed && !isNewest {
		return errors.New("the last batch is missing")
	}
	return nil
}
