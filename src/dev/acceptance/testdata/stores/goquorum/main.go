// Command goquorum is a leaderless key-value server with switchable bugs. Each key is a CASPaxos
// register (Rystsov, arXiv:1802.07000), and any node coordinates requests. All nodes store the data,
// but only the voters of the current epoch count toward a quorum.
//
// bugs.json lists six bugs. The six in late-bugs.json are held out to evaluate Gong, and the Go
// sources reveal them: do not read either while you tune the hunt.
//
// Usage: goquorum LAUNCH_REQUEST_JSON
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strconv"
	"time"
)

type launchRequest struct {
	Node, ClusterID, Host, DataDir string
	ClientPort, PeerPort           int
	Peers                          []struct {
		ID, Host string
		Port     int
	}
	Initial  []string
	Settings struct {
		Bug          string
		SegmentBytes int `json:",string"`
	}
}

func main() {
	log.SetFlags(log.Ltime | log.Lmicroseconds | log.LUTC)
	if len(os.Args) != 2 {
		log.Fatal("usage: goquorum LAUNCH_REQUEST_JSON")
	}
	var launch launchRequest
	if err := json.Unmarshal([]byte(os.Args[1]), &launch); err != nil {
		log.Fatalf("parse the launch request: %v", err)
	}
	go func() {
		io.Copy(io.Discard, os.Stdin)
		os.Exit(0)
	}()
	log.Fatal(run(launch))
}

// run serves until an error occurs that the node cannot survive.
func run(launch launchRequest) error {
	if launch.Host == "" || len(launch.Initial) == 0 {
		return errors.New("the launch request needs a host and initial members")
	}
	bug, err := selectBug(launch.Settings.Bug)
	if err != nil {
		return err
	}
	cfg := config{
		id:    launch.Node,
		nodes: []string{launch.Node},
		// An even number of voters tolerates no further failure, so the last node is then a learner.
		initialVoters: launch.Initial[:(len(launch.Initial)-1)|1],
		segmentBytes:  launch.Settings.SegmentBytes,
		incarnation:   time.Now().UnixNano(),
		bug:           bug,
	}
	addresses := map[string]string{}
	for _, peer := range launch.Peers {
		cfg.nodes = append(cfg.nodes, peer.ID)
		addresses[peer.ID] = address(peer.Host, peer.Port)
	}
	if err := os.MkdirAll(launch.DataDir, 0o755); err != nil {
		return err
	}
	peers := newTransport(launch.ClusterID, addresses)
	node, err := openNode(cfg, osDirectory(launch.DataDir), peers.send)
	if err != nil {
		return fmt.Errorf("recover: %w", err)
	}
	listener, err := net.Listen("tcp", address(launch.Host, launch.PeerPort))
	if err != nil {
		return err
	}
	s := &server{node, peers.inbox, make(chan func(), queueLength)}
	failed := make(chan error)
	go func() { failed <- peers.serve(listener) }()
	go func() { failed <- http.ListenAndServe(address(launch.Host, launch.ClientPort), s.routes()) }()
	go func() { failed <- s.loop() }()
	return <-failed
}

func address(host string, port int) string {
	return net.JoinHostPort(host, strconv.Itoa(port))
}
