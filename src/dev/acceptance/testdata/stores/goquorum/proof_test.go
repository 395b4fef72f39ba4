package main

import (
	"crypto/sha256"
	"fmt"
	"testing"
)

// x has the value 1 when a script starts.
const x = "x"

// A proof is a script that causes a failure with its bug, and none without. A script disturbs only
// nodes, links and file operations, never a single message.
type proof struct {
	failure string
	script  func(*cluster)
}

func (p proof) run(bug *bugSwitch) (failure, detail string) {
	k := newCluster(bug)
	k.do(n1, write(x, "1"))
	p.script(k)
	return k.finish()
}

func checkProofs(t *testing.T, names []string, proofs map[string]proof) {
	if len(proofs) != len(names) {
		t.Fatalf("there are %d proofs for %d bugs", len(proofs), len(names))
	}
	for _, name := range names {
		p, bug := proofs[name], &bugSwitch{name: name}
		if failure, detail := p.run(&bugSwitch{}); failure != "" {
			t.Errorf("%s: the correct store fails: %s: %s", name, failure, detail)
		}
		if failure, detail := p.run(bug); failure != p.failure {
			t.Errorf("%s: expected %q, got %q %s", name, p.failure, failure, detail)
		}
		if bug.loggedAt.IsZero() {
			t.Errorf("%s: the bug was not logged", name)
		}
	}
}

func TestEachEarlyBugCausesAFailure(t *testing.T) {
	checkProofs(t, listBugs(earlyBugsJSON), earlyProofs)
}

func TestEachLateBugCausesAFailure(t *testing.T) { checkProofs(t, listBugs(lateBugsJSON), lateProofs) }

// The late bugs are the six with the lowest SHA-256 of the seed followed by the name.
func TestLateBugsFollowTheDraw(t *testing.T) {
	const seed = "goquorum-1:"
	tickets := map[string]string{}
	for _, name := range listBugs(earlyBugsJSON, lateBugsJSON) {
		tickets[fmt.Sprintf("%x", sha256.Sum256([]byte(seed+name)))] = name
	}
	for i, ticket := range sortedKeys(tickets) {
		if contains(listBugs(lateBugsJSON), tickets[ticket]) != (i < 6) {
			t.Errorf("the bug at place %d of the draw is in the wrong file", i+1)
		}
	}
}
