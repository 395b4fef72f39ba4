package main

// A phase is one request to all nodes, and the votes for it. The zero phase awaits nothing.
type phase struct {
	request message
	votes   []message
}

func (n *node) newBallot() ballot {
	n.counter++
	return ballot{n.Epoch, n.counter, n.id, n.incarnation}
}

func (n *node) startPhase(request message) phase {
	n.broadcast(request)
	return phase{request: request}
}

func (p *phase) awaits(reply message) bool {
	return reply.Type == p.request.Type && reply.Ballot == p.request.Ballot
}

// countVote reports whether the reply completes a quorum.
func (n *node) countVote(p *phase, reply message) bool {
	if reply.IsRejected || !contains(n.Voters, reply.From) {
		return false
	}
	for _, vote := range p.votes {
		if vote.From == reply.From && !n.bug.fires("repeated-vote-counted") {
			return false
		}
	}
	p.votes = append(p.votes, reply)
	return len(p.votes) > len(n.Voters)/2
}

func (p *phase) newestVersion() (newest version, isUnanimous bool) {
	newest, isUnanimous = p.votes[0].Version, true
	for _, vote := range p.votes {
		isUnanimous = isUnanimous && vote.Version.Ballot == newest.Ballot
		if newest.Ballot.less(vote.Version.Ballot) {
			newest = vote.Version
		}
	}
	return newest, isUnanimous
}
