package main

const backoffTicksMax = 4

// An operation is a read, write or cas. Its values are JSON.
type operation struct{ f, key, from, to string }

func (op operation) apply(value string) (next, response string) {
	if value == "" {
		value = "null"
	}
	switch {
	case op.f == "read":
		return value, value
	case op.f == "cas" && op.from != value:
		return value, "false"
	}
	return op.to, "true"
}

type request struct {
	operation
	deadline  int
	done      func(result)
	responses map[ballot]string // For each round that has proposed the operation.
}

// A proposer coordinates a node's requests for one key, one batch at a time.
type proposer struct {
	phase
	node           *node
	key            string
	batch, waiting []*request
	firstBallot    ballot // Of the batch.
	wakeAt         int
}

func (n *node) submit(op operation, done func(result)) {
	p := n.proposers[op.key]
	if p == nil {
		p = &proposer{node: n, key: op.key}
		n.proposers[op.key] = p
	}
	p.waiting = append(p.waiting, &request{op, n.now + requestTicks, done, map[ballot]string{}})
	if len(p.batch) == 0 {
		p.startBatch()
	}
}

func (p *proposer) startBatch() {
	p.batch, p.waiting = p.waiting, nil
	if len(p.batch) == 0 {
		delete(p.node.proposers, p.key)
		return
	}
	first := msgQuery
	for _, r := range p.batch {
		if r.f != "read" {
			first = msgPrepare
		}
	}
	p.firstBallot = p.node.newBallot()
	p.ask(message{Type: first, Ballot: p.firstBallot})
}

func (p *proposer) prepare() { p.ask(message{Type: msgPrepare, Ballot: p.node.newBallot()}) }

func (p *proposer) ask(m message) {
	m.Key = p.key
	p.phase, p.wakeAt = p.node.startPhase(m), p.node.now+resendTicks
}

func (p *proposer) backOff() {
	p.phase, p.wakeAt = phase{}, p.node.now+1+p.node.random.Intn(backoffTicksMax)
}

func (p *proposer) tick() {
	p.batch, p.waiting = p.expire(p.batch), p.expire(p.waiting)
	switch {
	case len(p.batch) == 0:
		p.startBatch()
	case p.node.now < p.wakeAt:
	case p.request.Ballot == ballot{}:
		p.prepare()
	default:
		p.node.broadcast(p.request)
		p.wakeAt = p.node.now + resendTicks
	}
}

func (p *proposer) expire(requests []*request) []*request {
	for ; len(requests) > 0 && requests[0].deadline <= p.node.now; requests = requests[1:] {
		r := requests[0]
		if r.f == "read" || len(r.responses) == 0 || p.node.bug.fires("timeout-reported-as-failure") {
			r.done(result{refused, "no quorum"})
		} else {
			r.done(result{unknown, "no quorum confirmed the proposal"})
		}
	}
	return requests
}

func (p *proposer) receive(m message) {
	n := p.node
	if !contains(n.Voters, m.From) {
		return
	}
	isPromiseForBatch := m.Type == msgPrepare && !m.IsRejected && !m.Ballot.less(p.firstBallot)
	if !p.awaits(m) && !(isPromiseForBatch && p.request.Type == msgPrepare && n.bug.fires("old-promise-counted")) {
		return
	}
	if m.IsRejected {
		p.backOff()
		return
	}
	if !n.countVote(&p.phase, m) {
		return
	}
	switch newest, isUnanimous := p.newestVersion(); {
	case m.Type == msgPrepare:
		p.propose(newest)
	case m.Type == msgAccept:
		for _, r := range p.batch {
			r.done(result{succeeded, r.responses[p.request.Version.Applied[n.id]]})
		}
		p.startBatch()
	// SAFETY: only a version that a whole quorum has accepted is known to be chosen.
	case isUnanimous || n.bug.fires("read-not-repaired"):
		for _, r := range p.batch {
			_, response := r.apply(newest.Value)
			r.done(result{succeeded, response})
		}
		p.startBatch()
	default:
		p.prepare()
	}
}

func (p *proposer) propose(v version) {
	v.Ballot = p.request.Ballot
	// SAFETY: another node may have completed an earlier round of this batch.
	if _, isApplied := p.batch[0].responses[v.Applied[p.node.id]]; !isApplied {
		v.Applied = clone(v.Applied)
		v.Applied[p.node.id] = v.Ballot
		for _, r := range p.batch {
			v.Value, r.responses[v.Ballot] = r.apply(v.Value)
		}
	}
	p.ask(message{Type: msgAccept, Ballot: v.Ballot, Version: v})
}
