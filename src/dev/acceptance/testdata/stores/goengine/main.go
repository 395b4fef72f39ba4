// A single-node key-value store with a synced log and checkpoints, which starts in 20 ms.
//
// Arguments: the port, the data directory, the size of the log that causes a checkpoint, and a bug:
//
//	checkpoint-order  a checkpoint empties the log before its snapshot has the final name
//	partial-body      the bytes that precede a disconnect count as the whole value
//	cancel-deletes    a write whose client has gone is undone by deleting its key
//	late-sync         one write in fifty is acknowledged before it is synced
package main

import (
	"bufio"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"
)

const startTime = 20 * time.Millisecond

type store struct {
	sync.Mutex
	dir, bug    string
	data        map[string]string
	log         *os.File
	size, limit int64
	writes      int
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// An empty value stands for an absent key.
func encode(key, value string) []byte {
	line, err := json.Marshal([2]string{key, value})
	check(err)
	return append(line, '\n')
}

// load applies the intact records of a file, and returns their size.
func (s *store) load(name string) (size int64) {
	file, err := os.Open(filepath.Join(s.dir, name))
	if os.IsNotExist(err) {
		return 0
	}
	check(err)
	defer file.Close()
	for reader := bufio.NewReader(file); ; {
		line, err := reader.ReadBytes('\n')
		var record [2]string
		if err != nil || json.Unmarshal(line, &record) != nil {
			return size
		}
		s.data[record[0]] = record[1]
		size += int64(len(line))
	}
}

func (s *store) syncDirectory() {
	dir, err := os.Open(s.dir)
	check(err)
	check(dir.Sync())
	check(dir.Close())
}

func (s *store) truncateLog(size int64) {
	check(s.log.Truncate(size))
	check(s.log.Sync())
	s.size = size
}

func (s *store) put(key, value string) {
	written, err := s.log.Write(encode(key, value))
	check(err)
	if s.writes++; s.bug != "late-sync" || s.writes%50 != 0 {
		check(s.log.Sync())
	}
	s.data[key] = value
	if s.size += int64(written); s.size >= s.limit {
		s.checkpoint()
	}
}

func (s *store) checkpoint() {
	var all []byte
	for key, value := range s.data {
		all = append(all, encode(key, value)...)
	}
	file, err := os.Create(filepath.Join(s.dir, "snapshot.new"))
	check(err)
	_, err = file.Write(all)
	check(err)
	check(file.Sync())
	check(file.Close())
	if s.bug == "checkpoint-order" {
		s.truncateLog(0)
	}
	check(os.Rename(file.Name(), filepath.Join(s.dir, "snapshot")))
	s.syncDirectory()
	s.truncateLog(0)
}

func (s *store) ServeHTTP(response http.ResponseWriter, request *http.Request) {
	key := request.URL.Path
	body, err := io.ReadAll(request.Body)
	if err != nil && s.bug != "partial-body" {
		http.Error(response, err.Error(), http.StatusBadRequest)
		return
	}
	if request.Method == http.MethodPut && s.bug == "cancel-deletes" {
		time.Sleep(3 * time.Millisecond)
		if request.Context().Err() != nil {
			body = nil
		}
	}
	s.Lock()
	defer s.Unlock()
	if request.Method == http.MethodPut {
		s.put(key, string(body))
	} else {
		io.WriteString(response, s.data[key])
	}
}

func main() {
	began := time.Now()
	limit, err := strconv.ParseInt(os.Args[3], 10, 64)
	check(err)
	s := &store{dir: os.Args[2], bug: os.Args[4], limit: limit, data: map[string]string{}}
	s.load("snapshot")
	size := s.load("log")
	s.log, err = os.OpenFile(filepath.Join(s.dir, "log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	check(err)
	s.truncateLog(size)
	s.syncDirectory()
	time.Sleep(startTime - time.Since(began))
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Args[1], s))
}
