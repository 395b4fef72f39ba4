package main

import (
	"flag"
	"fmt"
	"math/rand"
	"testing"
)

var seeds = flag.Int64("seeds", 100, "the number of random simulations")

func injectRandomFault(k *cluster, random *rand.Rand) {
	order := random.Perm(len(allNodes))
	shuffled := make([]string, len(order))
	for i, j := range order {
		shuffled[i] = allNodes[j]
	}
	id, some := shuffled[0], shuffled[random.Intn(len(order)):]
	switch random.Intn(12) {
	case 0:
		k.partition(some...)
	case 1:
		k.held[link{id, shuffled[1]}] = true
	case 2:
		k.kill(id)
	case 3:
		for _, id := range some {
			k.kill(id)
			k.dirs[id].losePower(random.Float64(), random.Intn(2) == 0)
		}
	case 4, 5:
		// Several errors in a row stop the node at any file operation, as a crash would.
		remaining, errors := random.Intn(30), 1+random.Intn(3)
		k.dirs[id].fails = func(string) bool {
			remaining--
			return remaining < 0 && remaining >= -errors
		}
	case 6, 7:
		if k.nodes[id] != nil {
			k.beginChange(id, some...)
		}
	default:
		k.heal()
	}
}

func simulate(k *cluster, random *rand.Rand) {
	var delayed []message
	for step := 0; step < 600; step++ {
		if random.Intn(8) == 0 {
			injectRandomFault(k, random)
		}
		// Messages are also lost, duplicated and reordered.
		if len(k.inFlight) > 0 && random.Intn(3) == 0 {
			delayed = append(delayed, k.inFlight[0])
			k.inFlight = k.inFlight[random.Intn(2):]
		} else if random.Intn(10) == 0 {
			k.inFlight, delayed = append(k.inFlight, delayed[len(delayed)/2:]...), nil
		}
		key := fmt.Sprint(step/20 + random.Intn(2))
		from, to := fmt.Sprint(random.Intn(5)), fmt.Sprint(random.Intn(5))
		if id := allNodes[random.Intn(len(allNodes))]; k.nodes[id] == nil {
			k.restart(id)
		} else {
			k.begin(id, []operation{read(key), write(key, to), cas(key, from, to)}[random.Intn(3)])
		}
		k.run(random.Intn(10))
	}
}

func TestCorrectStoreSurvivesRandomFaults(t *testing.T) {
	var writes, epochs int64
	for seed := int64(1); seed <= *seeds; seed++ {
		k := newCluster(&bugSwitch{})
		simulate(k, rand.New(rand.NewSource(seed)))
		if failure, detail := k.finish(); failure != "" {
			t.Fatalf("seed %d: %s: %s", seed, failure, detail)
		}
		epochs += int64(k.nodes[n1].Epoch)
		for _, calls := range k.calls {
			for _, c := range calls {
				if c.body == "true" {
					writes++
				}
			}
		}
	}
	t.Logf("%d acknowledged writes in %d epochs", writes, epochs)
	if writes < 50**seeds || epochs < 3**seeds {
		t.Error("the simulations made too little progress to prove anything")
	}
}
