package main

import (
	"fmt"
	"io"
	"log"
	"strings"
)

const n1, n2, n3, n4 = "n1", "n2", "n3", "n4"

var allNodes = []string{n1, n2, n3, n4}

func init() { log.SetOutput(io.Discard) }

type link struct{ from, to string }

// A cluster simulates three voters and the learner n4. A message takes one tick.
type cluster struct {
	bug       *bugSwitch
	nodes     map[string]*node // Only those that run.
	dirs      map[string]*memoryDirectory
	inFlight  []message
	cut, held map[link]bool // A cut link drops messages, and a held link delays them.
	calls     map[string][]*call
	events    int
}

func newCluster(bug *bugSwitch) *cluster {
	k := &cluster{bug: bug, nodes: map[string]*node{}, dirs: map[string]*memoryDirectory{}, calls: map[string][]*call{}}
	k.heal()
	for _, id := range allNodes {
		k.dirs[id] = &memoryDirectory{files: map[string]*memoryFile{}}
		k.restart(id)
	}
	return k
}

func read(key string) operation          { return operation{"read", key, "", ""} }
func write(key, to string) operation     { return operation{"write", key, "", to} }
func cas(key, from, to string) operation { return operation{"cas", key, from, to} }

func (k *cluster) nextEvent() int {
	k.events++
	return k.events
}

func (k *cluster) kill(id string) { delete(k.nodes, id) }

func (k *cluster) restart(id string) error {
	k.kill(id)
	cfg := config{id, allNodes, allNodes[:3], 2000, int64(k.nextEvent()), k.bug}
	n, err := openNode(cfg, k.dirs[id], func(m message) { k.inFlight = append(k.inFlight, m) })
	if err == nil {
		k.nodes[id] = n
	}
	return err
}

func (k *cluster) heal() { k.cut, k.held = map[link]bool{}, map[link]bool{} }

// partition cuts exactly the links between the given nodes and the others.
func (k *cluster) partition(side ...string) {
	for _, from := range allNodes {
		for _, to := range allNodes {
			k.cut[link{from, to}] = contains(side, from) != contains(side, to)
		}
	}
}

// failOnce fails the node's next file operation with this prefix, and writes until that happens.
func (k *cluster) failOnce(id, prefix string) {
	dir := k.dirs[id]
	dir.fails = func(operation string) bool {
		if strings.HasPrefix(operation, prefix) {
			dir.fails = nil
		}
		return dir.fails == nil
	}
	k.writeUntil(func() bool { return dir.fails == nil })
}

func (k *cluster) writeUntil(isDone func() bool) {
	for !isDone() {
		k.do(n4, write(fmt.Sprint("filler", k.events), "1"))
	}
}

func (k *cluster) run(ticks int) {
	for ; ticks > 0; ticks-- {
		arriving := k.inFlight
		k.inFlight = nil
		for _, m := range arriving {
			if l := (link{m.From, m.To}); k.held[l] {
				k.inFlight = append(k.inFlight, m)
			} else if n := k.nodes[m.To]; n != nil && !k.cut[l] {
				n.receive(m)
			}
		}
		for _, id := range sortedKeys(k.nodes) {
			k.nodes[id].tick()
			if k.nodes[id].flush() != nil {
				k.kill(id)
			}
		}
	}
}

func (k *cluster) runUntil(isDone func() bool) {
	for i := 0; i <= requestTicks && !isDone(); i++ {
		k.run(1)
	}
}

func (k *cluster) begin(id string, op operation) *call {
	c := &call{operation: op, start: k.nextEvent(), end: never}
	k.calls[op.key] = append(k.calls[op.key], c)
	k.nodes[id].submit(op, func(r result) {
		if c.result = r; r.status == succeeded {
			c.end = k.nextEvent()
		}
	})
	return c
}

func (k *cluster) do(id string, op operation) *call {
	c := k.begin(id, op)
	k.runUntil(func() bool { return c.status != 0 })
	return c
}

func (k *cluster) beginChange(id string, voters ...string) {
	k.nodes[id].changeVoters(voters, func(result) {})
}

// The failures that a client or an operator can observe.
const (
	notLinearizable = "not linearizable"
	cannotStart     = "cannot start"
	unavailable     = "unavailable"
)

// finish ends all faults and reads every key. It returns the first failure, if any.
func (k *cluster) finish() (failure, detail string) {
	k.heal()
	for _, id := range allNodes {
		if k.dirs[id].fails = nil; k.nodes[id] == nil {
			if err := k.restart(id); err != nil {
				return cannotStart, err.Error()
			}
		}
	}
	k.run(4 * handoverBackoffMax * handoverTicks)
	for _, key := range sortedKeys(k.calls) {
		for _, id := range allNodes {
			if k.do(id, read(key)).status != succeeded {
				return unavailable, id
			}
		}
		if !isLinearizable(k.calls[key]) {
			return notLinearizable, "key " + key
		}
	}
	return "", ""
}
