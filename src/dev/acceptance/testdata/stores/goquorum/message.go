package main

type messageType int

const (
	msgPing   messageType = iota // Only the transport sees it.
	msgGossip                    // Announces the sender's epoch.
	msgFetch                     // Asks a node of a later epoch for msgImage.
	msgImage
	msgQuery // Reads a key without a promise.
	msgPrepare
	msgAccept
	msgSeal     // The prepare phase for the next epoch.
	msgHandOver // The accept phase for the next epoch.
)

// A reply has the Type, Key and Ballot of its request.
type message struct {
	Type                messageType
	From, To            string
	Epoch               int
	IsReply, IsRejected bool
	Key                 string
	Ballot              ballot
	Promised            ballot // The reason for a rejection.
	Version             version
	Image               *image
	Seal                seal
}
