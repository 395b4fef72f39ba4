package main

import "time"

// server runs a node in real time. Only the goroutine of loop touches the node.
type server struct {
	node  *node
	inbox <-chan message
	tasks chan func()
}

// loop returns only after a storage error.
func (s *server) loop() error {
	ticks := time.NewTicker(tickInterval)
	defer ticks.Stop()
	for {
		select {
		case <-ticks.C:
			s.node.tick()
		case m := <-s.inbox:
			s.node.receive(m)
		case task := <-s.tasks:
			task()
		}
		// Group commit: all inputs that arrived during the last fsync share the next one.
		for queued := len(s.inbox); queued > 0; queued-- {
			s.node.receive(<-s.inbox)
		}
		for queued := len(s.tasks); queued > 0; queued-- {
			(<-s.tasks)()
		}
		if err := s.node.flush(); err != nil {
			return err
		}
	}
}
