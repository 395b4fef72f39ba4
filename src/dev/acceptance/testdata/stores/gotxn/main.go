// Command gotxn is a transactional key-value store with switchable bugs. Frontends run the
// transactions, storage nodes own the shards, and a coordinator issues timestamps, moves shards
// and collects garbage. README.md describes the protocol.
//
// Usage: gotxn LAUNCH_REQUEST_JSON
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
	"runtime"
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
	Nodes    []struct{ ID string }
	Roles    map[string]string
	Settings struct {
		Bug                       string
		GCLifetimeMs, MoveEveryMs int `json:",string"`
	}
}

type config struct {
	id, dataDir, coordinator string
	storageNodes             []string
	gcLifetime, moveEvery    time.Duration
	bug                      *bugSwitch
}

// firstOwner returns the storage node that owns a shard in a new cluster.
func (c config) firstOwner(shard int) string {
	return c.storageNodes[shard%len(c.storageNodes)]
}

func main() {
	log.SetFlags(log.Ltime | log.Lmicroseconds | log.LUTC)
	if len(os.Args) != 2 {
		log.Fatal("usage: gotxn LAUNCH_REQUEST_JSON")
	}
	go func() {
		io.Copy(io.Discard, os.Stdin)
		os.Exit(0)
	}()
	// Six nodes share the machine, and idle threads would spend its time looking for work.
	runtime.GOMAXPROCS(1)
	log.Fatal(run(os.Args[1]))
}

// run serves until an error occurs that the node cannot survive.
func run(launchJSON string) error {
	var launch launchRequest
	if err := json.Unmarshal([]byte(launchJSON), &launch); err != nil {
		return fmt.Errorf("parse the launch request: %w", err)
	}
	cfg, err := newConfig(launch)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(launch.DataDir, 0o755); err != nil {
		return err
	}
	addresses := map[string]string{}
	for _, peer := range launch.Peers {
		addresses[peer.ID] = address(peer.Host, peer.Port)
	}
	peers := newTransport(launch.ClusterID, addresses)
	routes := http.NewServeMux()
	routes.HandleFunc("/status", func(http.ResponseWriter, *http.Request) {})

	handle := func(request) reply { return reply{Status: statusWrongNode} }
	switch launch.Roles[launch.Node] {
	case "coordinator":
		c := openCoordinator(cfg, peers.call)
		go c.moveShards()
		go c.collectGarbage()
		handle = c.handle
	case "storage":
		s := openStorage(cfg, peers.call)
		go s.restoreReadMarks()
		handle = s.handle
	default:
		f := newFrontend(cfg, peers.call)
		go f.expireSessions()
		routes.Handle("/txn", f)
	}

	peerListener, err := net.Listen("tcp", address(launch.Host, launch.PeerPort))
	if err != nil {
		return err
	}
	clientListener, err := net.Listen("tcp", address(launch.Host, launch.ClientPort))
	if err != nil {
		return err
	}
	failed := make(chan error)
	go func() { failed <- peers.serve(peerListener, handle) }()
	go func() { failed <- http.Serve(clientListener, routes) }()
	return <-failed
}

func newConfig(launch launchRequest) (cfg config, err error) {
	cfg = config{
		id:         launch.Node,
		dataDir:    launch.DataDir,
		gcLifetime: time.Duration(launch.Settings.GCLifetimeMs) * time.Millisecond,
		moveEvery:  time.Duration(launch.Settings.MoveEveryMs) * time.Millisecond,
	}
	for _, node := range launch.Nodes {
		switch launch.Roles[node.ID] {
		case "coordinator":
			cfg.coordinator = node.ID
		case "storage":
			cfg.storageNodes = append(cfg.storageNodes, node.ID)
		}
	}
	if launch.Host == "" {
		return cfg, errors.New("the launch request has no host")
	}
	if cfg.coordinator == "" || len(cfg.storageNodes) < 2 {
		return cfg, errors.New("the cluster needs a coordinator and at least two storage nodes")
	}
	cfg.bug, err = selectBug(launch.Settings.Bug)
	return cfg, err
}

func address(host string, port int) string {
	return net.JoinHostPort(host, strconv.Itoa(port))
}

// must ends the process after an error that a retry cannot repair, such as a failed fsync.
func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func marshal(value any) []byte {
	data, err := json.Marshal(value)
	must(err)
	return data
}
