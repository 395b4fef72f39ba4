package main

import (
	"encoding/json"
	"io"
	"net/http"
)

const bodyBytesMax = 1 << 20

// A result is an HTTP response.
type result struct {
	status int
	body   string
}

const (
	succeeded = http.StatusOK
	refused   = http.StatusConflict // The request has no effect, and never will.
	unknown   = http.StatusServiceUnavailable
)

func (s *server) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/op", s.handleOperation)
	mux.HandleFunc("/status", func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "{}") })
	mux.HandleFunc("/members", func(w http.ResponseWriter, _ *http.Request) {
		s.respond(w, func(done func(result)) {
			done(result{succeeded, toJSON(map[string]any{"voters": s.node.Voters})})
		})
	})
	mux.HandleFunc("/change-members", func(w http.ResponseWriter, r *http.Request) {
		var voters []string
		if readBody(w, r, &voters) {
			s.respond(w, func(done func(result)) { s.node.changeVoters(voters, done) })
		}
	})
	return mux
}

// handleOperation serves {f, key, value}, where the value of a cas is [from, to].
func (s *server) handleOperation(w http.ResponseWriter, r *http.Request) {
	var body struct {
		F, Key string
		Value  any
	}
	if !readBody(w, r, &body) {
		return
	}
	op := operation{f: body.F, key: body.Key, to: toJSON(body.Value)}
	if pair, _ := body.Value.([]any); op.f == "cas" && len(pair) == 2 {
		op.from, op.to = toJSON(pair[0]), toJSON(pair[1])
	} else if op.f != "read" && op.f != "write" {
		http.Error(w, "f must be read, write, or cas with [from, to]", http.StatusBadRequest)
		return
	}
	s.respond(w, func(done func(result)) { s.node.submit(op, done) })
}

// respond starts a task in the event loop, and sends its result.
func (s *server) respond(w http.ResponseWriter, task func(done func(result))) {
	results := make(chan result, 1)
	s.tasks <- func() { task(func(r result) { results <- r }) }
	r := <-results
	w.WriteHeader(r.status)
	io.WriteString(w, r.body)
}

func readBody(w http.ResponseWriter, r *http.Request, body any) bool {
	decoder := json.NewDecoder(http.MaxBytesReader(w, r.Body, bodyBytesMax))
	decoder.UseNumber()
	err := decoder.Decode(body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
	}
	return err == nil
}
