// A client driver for Gong's reference Raft node. One process serves many clients at once.
//
//	go build -o raft_driver raft_driver.go
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"
	"sync"
	"syscall"
	"time"
)

type request struct {
	Type      string
	MsgID     int `json:"msg_id"`
	TimeoutMs int `json:"timeout_ms"`
	URL       string
	ReadMode  string `json:"read_mode"`
	Key       string
	Value     json.RawMessage
	From      json.RawMessage
	To        json.RawMessage
}

type object = map[string]any

var client = http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 100}}

func failure(code int, text any) object {
	return object{"type": "error", "code": code, "text": text}
}

// encode returns the JSON text of a value, because the node stores only strings. Null means absent.
func encode(value json.RawMessage) any {
	if string(value) == "null" {
		return nil
	}
	return string(value)
}

func decode(stored any) any {
	if text, isPresent := stored.(string); isPresent && json.Valid([]byte(text)) {
		return json.RawMessage(text)
	}
	return stored // A damaged value stays text, so that Gong reports it.
}

// call returns either the node's result or an error response.
func call(r request, method, address string, payload object) (result, problem object) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(r.TimeoutMs)*time.Millisecond)
	defer cancel()
	var body io.Reader
	if payload != nil {
		encoded, _ := json.Marshal(payload)
		// Without a way to read the body again, net/http never resends a write.
		body = io.NopCloser(bytes.NewReader(encoded))
	}
	outgoing, err := http.NewRequestWithContext(ctx, method, address, body)
	if err != nil {
		return nil, failure(12, err.Error())
	}
	outgoing.Header.Set("Content-Type", "application/json")
	response, err := client.Do(outgoing)
	if errors.Is(err, syscall.ECONNREFUSED) {
		return nil, failure(11, "connection refused")
	}
	if err != nil {
		return nil, failure(13, "no response")
	}
	defer response.Body.Close()
	if err := json.NewDecoder(response.Body).Decode(&result); err != nil {
		return nil, failure(13, err.Error())
	}
	switch {
	case response.StatusCode == http.StatusOK:
		return result, nil
	case result["definite"] == true:
		return nil, failure(11, result["error"])
	default:
		return nil, failure(13, result["error"])
	}
}

func describe(r request) object {
	consistency := "linearizable"
	if r.ReadMode == "stale" {
		consistency = "weaker"
	}
	return object{
		"name":        "raft",
		"functions":   []string{"read", "write", "cas", "status"},
		"read_modes":  []string{"linearizable", "lease", "stale"},
		"consistency": consistency,
		"protocol":    "raft",
		"concurrency": 100,
	}
}

func perform(node, r request) object {
	var result, problem object
	key := node.URL + "/kv/" + url.PathEscape(r.Key)
	switch r.Type {
	case "status":
		result, problem = call(r, "GET", node.URL+"/status", nil)
	case "read":
		result, problem = call(r, "GET", key+"?consistency="+node.ReadMode, nil)
	case "write":
		result, problem = call(r, "PUT", key, object{"value": encode(r.Value)})
	case "cas":
		result, problem = call(r, "POST", key+"/cas", object{"from": encode(r.From), "to": encode(r.To)})
	default:
		problem = failure(10, r.Type+" is not supported")
	}
	switch {
	case problem != nil:
		return problem
	case r.Type == "status":
		return object{"role": result["role"], "term": result["term"]}
	case result["applied"] == false:
		return failure(22, "the key has another value")
	case r.Type == "read":
		return object{"value": decode(result["value"])}
	default:
		return object{}
	}
}

func main() {
	var output sync.Mutex
	respond := func(r request, body object) {
		if body["type"] == nil {
			body["type"] = r.Type + "_ok"
		}
		body["in_reply_to"] = r.MsgID
		output.Lock()
		defer output.Unlock()
		json.NewEncoder(os.Stdout).Encode(object{"body": body})
	}
	var node request
	for input := json.NewDecoder(os.Stdin); ; {
		var message struct{ Body request }
		if input.Decode(&message) != nil {
			return
		}
		switch r := message.Body; r.Type {
		case "describe":
			respond(r, describe(r))
		case "init":
			node = r
			respond(r, object{})
		default:
			go func(node request) { respond(r, perform(node, r)) }(node)
		}
	}
}
