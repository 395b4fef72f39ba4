package main

import "log"

const segmentsPerSnapshot = 4

// storage keeps a state durable in a segmented log and a snapshot. Any returned error is final.
type storage struct {
	config
	dir   directory
	state *state

	active        file
	activeNumber  int
	activeBytes   int
	logBytes      int // Since the last attempt at a snapshot.
	snapshotBytes int
}

// append saves records that the state already includes.
func (s *storage) append(records []record) error {
	isFull := s.activeBytes >= s.segmentBytes
	if err := s.writeBatch(batch{records, isFull}); err != nil {
		return err
	}
	if isFull && s.logBytes >= segmentsPerSnapshot*s.segmentBytes && s.logBytes >= s.snapshotBytes {
		s.compact()
	}
	return nil
}

// replace saves a state that does not follow from the log.
func (s *storage) replace() error {
	if err := s.writeBatch(batch{IsLast: true}); err != nil {
		return err
	}
	if err := s.writeSnapshot(s.activeNumber); err != nil {
		return err
	}
	s.prune()
	return nil
}

// compact requires an empty active segment. It may fail, because the log still has all changes.
func (s *storage) compact() {
	next := s.activeNumber
	if s.bug.fires("snapshot-covers-active-segment") {
		next++
	}
	if err := s.writeSnapshot(next); err != nil {
		log.Printf("the snapshot failed: %v", err)
		if !s.bug.fires("failed-snapshot-prunes-log") {
			return
		}
	}
	s.prune()
}

func (s *storage) writeBatch(b batch) error {
	line := encodeLine(b)
	written, err := s.active.Write(line)
	if err != nil && written > 0 && s.bug.fires("partial-append-kept") {
		_, err = s.active.Write(line)
	}
	if err == nil && !(b.IsLast && s.bug.fires("closed-segment-not-synced")) {
		err = s.active.Sync()
	}
	s.activeBytes += len(line)
	s.logBytes += len(line)
	if err != nil || !b.IsLast {
		return err
	}
	if err := s.active.Close(); err != nil {
		return err
	}
	return s.openSegment(s.activeNumber + 1)
}

func (s *storage) openSegment(number int) (err error) {
	s.activeNumber, s.activeBytes = number, 0
	if s.active, err = s.dir.Create(segmentName(number)); err != nil {
		return err
	}
	if err := writeAndSync(s.active, []byte(segmentHeader)); err != nil {
		return err
	}
	return s.dir.Sync()
}

func (s *storage) writeSnapshot(nextSegment int) error {
	line := encodeLine(snapshot{*s.state, nextSegment})
	s.logBytes, s.snapshotBytes = 0, len(line)
	temporary, err := s.dir.Create(snapshotName + ".tmp")
	if err != nil {
		return err
	}
	defer temporary.Close()
	if err := writeAndSync(temporary, line); err != nil {
		return err
	}
	if err := s.dir.Rename(snapshotName+".tmp", snapshotName); err != nil {
		return err
	}
	return s.dir.Sync()
}

// prune removes the closed segments. Recovery skips any that remain.
func (s *storage) prune() {
	names, err := s.dir.List()
	for _, number := range listSegments(names) {
		if err == nil && number < s.activeNumber {
			err = s.dir.Remove(segmentName(number))
		}
	}
	if err != nil {
		log.Printf("old segments remain: %v", err)
	}
}

func writeAndSync(f file, content []byte) error {
	if _, err := f.Write(content); err != nil {
		return err
	}
	return f.Sync()
}
