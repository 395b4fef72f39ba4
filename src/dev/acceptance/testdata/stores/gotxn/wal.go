package main

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
	"path/filepath"
	"sync"
)

const (
	headerBytes     = 8
	compactBytesMin = 4 << 20
)

// wal is a log of checksummed records, in which concurrent requests share an fsync.
type wal struct {
	path string

	syncMutex sync.Mutex // Precedes mutex. Either one prevents a change of the file.

	mutex               sync.Mutex
	file                *os.File
	appended, synced    int // Numbers of records.
	bytes, compactBytes int
}

func appendRecord(data, record []byte) []byte {
	data = binary.LittleEndian.AppendUint32(data, uint32(len(record)))
	data = binary.LittleEndian.AppendUint32(data, crc32.ChecksumIEEE(record))
	return append(data, record...)
}

// readRecords returns the records of a log up to its torn tail, which may consist of zeros.
func readRecords(path string) (records [][]byte) {
	data := readIfPresent(path)
	for len(data) >= headerBytes {
		end := headerBytes + int(binary.LittleEndian.Uint32(data))
		if end == headerBytes || end > len(data) ||
			crc32.ChecksumIEEE(data[headerBytes:end]) != binary.LittleEndian.Uint32(data[4:]) {
			break
		}
		records, data = append(records, data[headerBytes:end]), data[end:]
	}
	return records
}

func (w *wal) append(record []byte) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	_, err := w.file.Write(appendRecord(nil, record))
	must(err)
	w.bytes += headerBytes + len(record)
	w.appended++
}

func (w *wal) isLarge() bool {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return w.bytes > w.compactBytes
}

// sync returns when all records are durable that were appended before the call.
func (w *wal) sync() {
	w.mutex.Lock()
	needed, isDurable := w.appended, w.synced == w.appended
	w.mutex.Unlock()
	if isDurable {
		return
	}
	w.syncMutex.Lock()
	defer w.syncMutex.Unlock()
	w.mutex.Lock()
	if w.synced >= needed {
		w.mutex.Unlock()
		return
	}
	appended := w.appended
	w.mutex.Unlock()

	must(w.file.Sync())
	w.mutex.Lock()
	w.synced = appended
	w.mutex.Unlock()
}

// rewrite replaces the log by a record that covers all appended ones.
func (w *wal) rewrite(snapshot []byte) {
	w.syncMutex.Lock()
	defer w.syncMutex.Unlock()
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.file != nil {
		must(w.file.Close())
	}
	replaceFile(w.path, appendRecord(nil, snapshot))
	file, err := os.OpenFile(w.path, os.O_WRONLY|os.O_APPEND, 0)
	must(err)
	w.file, w.synced = file, w.appended
	w.bytes, w.compactBytes = 0, compactBytesMin+2*len(snapshot)
}

func readIfPresent(path string) []byte {
	data, err := os.ReadFile(path)
	if !errors.Is(err, os.ErrNotExist) {
		must(err)
	}
	return data
}

// replaceFile changes the content of a file atomically and durably.
func replaceFile(path string, data []byte) {
	must(os.WriteFile(path+".tmp", data, 0o644))
	syncPath(path + ".tmp")
	must(os.Rename(path+".tmp", path))
	syncPath(filepath.Dir(path))
}

func syncPath(path string) {
	file, err := os.Open(path)
	must(err)
	must(file.Sync())
	must(file.Close())
}
