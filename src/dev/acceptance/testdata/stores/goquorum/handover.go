package main

import (
	"log"
	"reflect"
)

const handoverBackoffMax = 4

// A handover ends an epoch. It is one Paxos instance among the old voters, whose value is the new
// voters with all data, so every node starts the next epoch from the same versions.
type handover struct {
	phase
	voters   []string
	attempts int
	retryAt  int
	deadline int
	done     func(result) // Nil if no client waits.
}

func (h *handover) respond(r result) {
	if h.done != nil {
		h.done(r)
		h.done = nil
	}
}

func (n *node) changeVoters(voters []string, done func(result)) {
	isValid := len(voters) > 0
	for i, voter := range voters {
		isValid = isValid && contains(n.nodes, voter) && !contains(voters[:i], voter)
	}
	switch {
	case !isValid:
		done(result{refused, "the voters must be distinct nodes of the cluster"})
	case n.handover != nil:
		done(result{refused, "another change is in progress"})
	default:
		n.handover = &handover{voters: voters, deadline: n.now + requestTicks, done: done}
		n.sealEpoch()
	}
}

func (n *node) sealEpoch() {
	n.handover.phase = n.startPhase(message{Type: msgSeal, Ballot: n.newBallot()})
	n.scheduleHandover()
}

func (n *node) scheduleHandover() {
	h := n.handover
	if h.attempts < handoverBackoffMax {
		h.attempts++
	}
	h.retryAt = n.now + h.attempts*(handoverTicks+n.random.Intn(handoverTicks))
}

func (n *node) tickHandover() {
	if h := n.handover; h != nil {
		if n.now >= h.deadline {
			h.respond(result{unknown, "the change is still in progress"})
		}
		if n.now >= h.retryAt {
			n.sealEpoch()
		}
	} else if n.Seal != nil {
		// A seal is final, so this node completes the handover if its coordinator does not.
		n.handover = &handover{voters: n.Voters}
		n.scheduleHandover()
	}
}

func (n *node) continueHandover(m message) {
	h := n.handover
	if !h.awaits(m) || !n.countVote(&h.phase, m) {
		return
	}
	if m.Type == msgSeal {
		h.phase = n.startPhase(message{Type: msgHandOver, Ballot: m.Ballot, Image: n.nextImage(h)})
		return
	}
	n.install(h.request.Image)
	n.broadcast(message{Type: msgImage, Image: h.request.Image})
}

// nextImage returns the image that may already be chosen, or else merges those of the sealed quorum.
func (n *node) nextImage(h *handover) *image {
	var latest seal
	for _, vote := range h.votes {
		if latest.Accepted.less(vote.Seal.Accepted) {
			latest = vote.Seal
		}
	}
	if latest.Next != nil {
		return latest.Next
	}
	versions := clone(h.votes[0].Image.Versions)
	for _, vote := range h.votes[1:] {
		for key, v := range vote.Image.Versions {
			if versions[key].Ballot.less(v.Ballot) && !n.bug.fires("handover-from-one-replica") {
				versions[key] = v
			}
		}
	}
	return &image{n.Epoch + 1, h.voters, versions}
}

// install enters a later epoch. SAFETY: the image may include versions that its sender accepted in
// that epoch. This node has promised nothing there, so it may accept them too.
func (n *node) install(next *image) {
	log.Printf("epoch %d has the voters %v", next.Epoch, next.Voters)
	n.state, n.isImageUnsaved = newState(*next), true
	if h := n.handover; h != nil && reflect.DeepEqual(h.voters, next.Voters) {
		h.respond(result{succeeded, "{}"})
	} else if h != nil {
		h.respond(result{unknown, "another change has intervened"})
	}
	n.handover = nil
	for _, key := range sortedKeys(n.proposers) {
		n.proposers[key].backOff()
	}
}
