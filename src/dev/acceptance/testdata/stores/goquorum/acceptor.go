package main

func replyTo(m message) message {
	return message{Type: m.Type, IsReply: true, Key: m.Key, Ballot: m.Ballot}
}

func (n *node) voteOnKey(m message) {
	// SAFETY: the next epoch starts from the versions that this node reported when it was sealed.
	if n.Seal != nil && !n.bug.fires("sealed-voter-serves") {
		return
	}
	reply, promised := replyTo(m), n.promised(m.Key)
	switch {
	case m.Type == msgQuery:
		reply.Version = n.Versions[m.Key]
	case m.Ballot.less(promised):
		reply.IsRejected, reply.Promised = true, promised
	case m.Type == msgPrepare:
		if promised != m.Ballot {
			n.change(record{Key: m.Key, Promise: &m.Ballot})
		}
		reply.Version = n.Versions[m.Key]
	case n.Versions[m.Key].Ballot != m.Ballot:
		n.change(record{Key: m.Key, Version: &m.Version})
	}
	n.send(m.From, reply)
}

func (n *node) voteOnEpoch(m message) {
	reply, old := replyTo(m), seal{}
	if n.Seal != nil {
		old = *n.Seal
	}
	switch {
	case m.Ballot.less(old.Promised):
		reply.IsRejected, reply.Promised = true, old.Promised
	case m.Type == msgSeal:
		n.change(record{Seal: &seal{m.Ballot, old.Accepted, old.Next}})
		reply.Seal, reply.Image = old, n.copyImage()
	default:
		n.change(record{Seal: &seal{m.Ballot, m.Ballot, m.Image}})
	}
	n.send(m.From, reply)
}
