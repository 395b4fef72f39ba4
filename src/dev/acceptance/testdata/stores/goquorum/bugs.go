package main

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"log"
	"time"
)

//go:embed bugs.json
var earlyBugsJSON []byte

//go:embed late-bugs.json
var lateBugsJSON []byte

func listBugs(files ...[]byte) (names []string) {
	for _, content := range files {
		var bugs []struct{ Name string }
		if err := json.Unmarshal(content, &bugs); err != nil {
			panic(err)
		}
		for _, bug := range bugs {
			names = append(names, bug.Name)
		}
	}
	return names
}

// bugSwitch enables at most one bug. Only the event loop may use it.
type bugSwitch struct {
	name     string
	loggedAt time.Time
}

func selectBug(name string) (*bugSwitch, error) {
	if name == "" || name == "none" {
		return &bugSwitch{}, nil
	}
	if contains(listBugs(earlyBugsJSON, lateBugsJSON), name) {
		return &bugSwitch{name: name}, nil
	}
	return nil, fmt.Errorf("unknown bug %q", name)
}

// fires reports whether the bug is enabled, and if so logs at most one line per second. Call it
// last in a condition, when it is known that the faulty branch differs from the correct one.
func (b *bugSwitch) fires(name string) bool {
	if b.name != name {
		return false
	}
	if time.Since(b.loggedAt) >= time.Second {
		b.loggedAt = time.Now()
		log.Printf("bug fired: %s", name)
	}
	return true
}
