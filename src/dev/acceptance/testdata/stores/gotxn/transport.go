package main

import (
	"encoding/json"
	"net"
	"sync"
	"time"
)

const idleConnectionsMax = 32

// caller sends a request once. Without a response, the status is statusUnreachable.
type caller func(node string, req request, timeout time.Duration) reply

type connection struct {
	net.Conn
	decoder *json.Decoder
}

// transport keeps a pool of connections to each peer. A connection carries one request at a time.
type transport struct {
	cluster   string
	addresses map[string]string
	mutex     sync.Mutex
	idle      map[string][]*connection
}

func newTransport(cluster string, addresses map[string]string) *transport {
	return &transport{cluster: cluster, addresses: addresses, idle: map[string][]*connection{}}
}

func (t *transport) call(node string, req request, timeout time.Duration) (rep reply) {
	deadline := time.Now().Add(timeout)
	conn := t.take(node)
	if conn == nil {
		dialed, err := net.DialTimeout("tcp", t.addresses[node], timeout)
		if err != nil {
			return reply{Status: statusUnreachable}
		}
		conn = &connection{dialed, json.NewDecoder(dialed)}
	}
	req.Cluster = t.cluster
	conn.SetDeadline(deadline)
	if json.NewEncoder(conn).Encode(req) != nil || conn.decoder.Decode(&rep) != nil {
		// The idle connections to this peer are probably broken too.
		for ; conn != nil; conn = t.take(node) {
			conn.Close()
		}
		return reply{Status: statusUnreachable, isAmbiguous: true}
	}
	t.release(node, conn)
	return rep
}

func (t *transport) take(node string) *connection {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	idle := t.idle[node]
	if len(idle) == 0 {
		return nil
	}
	t.idle[node] = idle[:len(idle)-1]
	return idle[len(idle)-1]
}

func (t *transport) release(node string, conn *connection) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if len(t.idle[node]) < idleConnectionsMax {
		t.idle[node] = append(t.idle[node], conn)
	} else {
		conn.Close()
	}
}

func (t *transport) serve(listener net.Listener, handle func(request) reply) error {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		go func() {
			defer conn.Close()
			decoder, encoder := json.NewDecoder(conn), json.NewEncoder(conn)
			for {
				var req request
				if decoder.Decode(&req) != nil || req.Cluster != t.cluster {
					return
				}
				if encoder.Encode(handle(req)) != nil {
					return
				}
			}
		}()
	}
}
