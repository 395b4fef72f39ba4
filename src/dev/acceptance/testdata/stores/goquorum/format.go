package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"
)

const (
	snapshotName  = "snapshot"
	segmentFormat = "wal-%08d"
	segmentHeader = "goquorum log 1\n"
)

// A segment of the log is the header, and then one line for each batch.
type batch struct {
	Records []record
	IsLast  bool `json:",omitempty"` // The log continues in the next segment.
}

// The snapshot file is one line. It replaces all segments before NextSegment.
type snapshot struct {
	State       state
	NextSegment int
}

func segmentName(number int) string { return fmt.Sprintf(segmentFormat, number) }

func listSegments(names []string) (numbers []int) {
	for _, name := range names {
		var number int
		if _, err := fmt.Sscanf(name, segmentFormat, &number); err == nil {
			numbers = append(numbers, number)
		}
	}
	return numbers
}

// toJSON is canonical: it sorts keys and writes no spaces.
func toJSON(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return string(text)
}

func checksum(text []byte) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE(text)) }

func encodeLine(value any) []byte {
	text := toJSON(value) + "\n"
	return []byte(checksum([]byte(text)) + " " + text)
}

// decodeLine reports whether the line is intact, including its newline.
func decodeLine(line []byte, value any) bool {
	sum, text, _ := bytes.Cut(line, []byte(" "))
	return string(sum) == checksum(text) && json.Unmarshal(text, value) == nil
}
