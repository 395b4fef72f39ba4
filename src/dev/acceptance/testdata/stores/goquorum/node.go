package main

import (
	"log"
	"math/rand"
	"time"
)

const (
	tickInterval  = 5 * time.Millisecond
	gossipTicks   = 20
	fetchTicks    = 40
	resendTicks   = 20
	requestTicks  = 160
	handoverTicks = 60
)

type config struct {
	id                   string
	nodes, initialVoters []string
	segmentBytes         int
	incarnation          int64 // Differs for each start of the node.
	bug                  *bugSwitch
}

// A node is deterministic. Its owner calls flush after any other methods.
type node struct {
	config
	state
	storage  *storage
	transmit func(message)
	random   *rand.Rand

	now       int // In ticks.
	counter   int // The highest that any known ballot has.
	nextFetch int
	proposers map[string]*proposer
	handover  *handover

	unsaved        []record
	isImageUnsaved bool
	outbox         []message
}

func openNode(cfg config, dir directory, transmit func(message)) (*node, error) {
	n := &node{
		config:    cfg,
		state:     newState(image{Epoch: 1, Voters: cfg.initialVoters}),
		transmit:  transmit,
		random:    rand.New(rand.NewSource(cfg.incarnation)),
		proposers: map[string]*proposer{},
	}
	n.storage = &storage{config: cfg, dir: dir, state: &n.state}
	return n, n.storage.recover()
}

func (n *node) tick() {
	n.now++
	if n.now%gossipTicks == 0 {
		n.broadcast(message{Type: msgGossip})
	}
	for _, key := range sortedKeys(n.proposers) {
		n.proposers[key].tick()
	}
	n.tickHandover()
}

func (n *node) receive(m message) {
	for _, seen := range []ballot{m.Ballot, m.Promised} {
		if seen.Counter > n.counter {
			n.counter = seen.Counter
		}
	}
	switch {
	case m.Epoch > n.Epoch && m.Type == msgImage:
		log.Printf("installing the snapshot of epoch %d from %s", m.Epoch, m.From)
		n.install(m.Image)
	case m.Epoch > n.Epoch && n.now >= n.nextFetch:
		n.nextFetch = n.now + fetchTicks
		n.send(m.From, message{Type: msgFetch})
	case m.Epoch < n.Epoch && m.Type == msgFetch:
		n.send(m.From, message{Type: msgImage, Image: n.copyImage()})
	case m.Epoch == n.Epoch:
		n.dispatch(m)
	}
}

func (n *node) dispatch(m message) {
	switch m.Type {
	case msgQuery, msgPrepare, msgAccept:
		if !m.IsReply {
			n.voteOnKey(m)
		} else if p := n.proposers[m.Key]; p != nil {
			p.receive(m)
		}
	case msgSeal, msgHandOver:
		if !m.IsReply {
			n.voteOnEpoch(m)
		} else if n.handover != nil {
			n.continueHandover(m)
		}
	}
}

func (n *node) change(r record) {
	n.apply(r)
	n.unsaved = append(n.unsaved, r)
}

func (n *node) send(to string, m message) {
	m.From, m.To, m.Epoch = n.id, to, n.Epoch
	n.outbox = append(n.outbox, m)
}

func (n *node) broadcast(m message) {
	for _, to := range n.nodes {
		n.send(to, m)
	}
}

// flush saves the changes and then sends the messages. After an error, the node must stop.
// SAFETY: a node's messages to itself also wait here, so that every counted vote is durable.
func (n *node) flush() (err error) {
	for {
		if n.isImageUnsaved {
			err = n.storage.replace()
		} else if len(n.unsaved) > 0 {
			err = n.storage.append(n.unsaved)
		}
		outbox := n.outbox
		n.unsaved, n.isImageUnsaved, n.outbox = nil, false, nil
		if err != nil || len(outbox) == 0 {
			return err
		}
		for _, m := range outbox {
			if m.To == n.id {
				n.receive(m)
			} else {
				n.transmit(m)
			}
		}
	}
}
