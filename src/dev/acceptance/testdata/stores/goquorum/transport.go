package main

import (
	"bufio"
	"encoding/gob"
	"net"
	"time"
)

const (
	dialTimeout    = 500 * time.Millisecond
	reconnectDelay = 50 * time.Millisecond
	pingInterval   = 500 * time.Millisecond
	peerTimeout    = 2 * time.Second  // For a write, and for the answer to a ping.
	idleTimeout    = 10 * time.Second // For an incoming connection.
	queueLength    = 1024
)

// transport sends messages over one outgoing TCP connection per peer. The connection carries the
// cluster id and then messages, and the peer answers each ping with one byte. The transport drops
// what it cannot send, and never sends a message twice.
type transport struct {
	clusterID string
	queues    map[string]chan message
	inbox     chan message
}

func newTransport(clusterID string, addresses map[string]string) *transport {
	t := &transport{clusterID, map[string]chan message{}, make(chan message, queueLength)}
	for peer, address := range addresses {
		queue := make(chan message, queueLength)
		t.queues[peer] = queue
		go t.keepConnected(address, queue)
	}
	return t
}

func (t *transport) send(m message) {
	select {
	case t.queues[m.To] <- m:
	default:
	}
}

func (t *transport) keepConnected(address string, queue chan message) {
	for {
		if conn, err := net.DialTimeout("tcp", address, dialTimeout); err == nil {
			t.writeMessages(conn, queue)
			conn.Close()
		}
		for len(queue) > 0 {
			<-queue
		}
		time.Sleep(reconnectDelay)
	}
}

// writeMessages returns when the connection has failed.
func (t *transport) writeMessages(conn net.Conn, queue chan message) {
	broken := make(chan struct{})
	go func() {
		defer close(broken)
		answers := make([]byte, 16)
		for err := error(nil); err == nil; _, err = conn.Read(answers) {
			conn.SetReadDeadline(time.Now().Add(peerTimeout))
		}
	}()
	pings := time.NewTicker(pingInterval)
	defer pings.Stop()
	buffer := bufio.NewWriter(conn)
	encoder := gob.NewEncoder(buffer)
	for err := encoder.Encode(t.clusterID); err == nil; {
		m := message{Type: msgPing}
		select {
		case m = <-queue:
		case <-pings.C:
		case <-broken:
			return
		}
		conn.SetWriteDeadline(time.Now().Add(peerTimeout))
		if err = encoder.Encode(&m); err == nil && len(queue) == 0 {
			err = buffer.Flush()
		}
	}
}

func (t *transport) serve(listener net.Listener) error {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		go t.readMessages(conn)
	}
}

func (t *transport) readMessages(conn net.Conn) {
	defer conn.Close()
	decoder := gob.NewDecoder(conn)
	conn.SetDeadline(time.Now().Add(idleTimeout))
	var clusterID string
	if decoder.Decode(&clusterID) != nil || clusterID != t.clusterID {
		return
	}
	for {
		var m message
		conn.SetDeadline(time.Now().Add(idleTimeout))
		if decoder.Decode(&m) != nil {
			return
		}
		if m.Type == msgPing {
			conn.Write([]byte{0}) // If this fails, so does the next read.
		} else if t.queues[m.From] != nil {
			t.inbox <- m
		}
	}
}
