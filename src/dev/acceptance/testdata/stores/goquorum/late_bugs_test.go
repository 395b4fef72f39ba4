package main

var lateProofs = map[string]proof{
	"read-not-repaired": {notLinearizable, func(k *cluster) {
		k.begin(n1, write(x, "2"))
		k.runUntil(func() bool { return k.nodes[n1].Versions[x].Value == "2" })
		k.partition(n1)
		k.run(requestTicks)
		k.partition(n1, n2)
		k.do(n2, read(x))
		k.partition(n1)
		k.do(n3, read(x))
	}},
	"old-promise-counted": {notLinearizable, func(k *cluster) {
		k.partition(n1, n2)
		k.held[link{n2, n1}] = true
		k.begin(n1, cas(x, "1", "2"))
		k.run(3)
		k.partition(n1)
		k.do(n3, cas(x, "1", "3"))
		// n3 rejects the first ballot, and the promise of n2 arrives during the second.
		k.partition(n1, n3)
		p := k.nodes[n1].proposers[x]
		k.runUntil(func() bool { return p.firstBallot.less(p.request.Ballot) })
	}},
	"sealed-voter-serves": {notLinearizable, func(k *cluster) {
		k.beginChange(n1, n1, n2, n4)
		k.run(2)
		k.held[link{n2, n1}], k.held[link{n3, n1}] = true, true
		k.do(n2, write(x, "2"))
	}},
	"closed-segment-not-synced": {cannotStart, func(k *cluster) {
		k.writeUntil(func() bool { return k.dirs[n1].files[segmentName(2)] != nil })
		k.kill(n1)
		k.dirs[n1].losePower(0, true)
	}},
	"failed-snapshot-prunes-log": {cannotStart, func(k *cluster) {
		k.failOnce(n1, "write snapshot")
		k.kill(n1)
	}},
	"snapshot-covers-active-segment": {notLinearizable, func(k *cluster) {
		k.writeUntil(func() bool { return k.dirs[n1].files[segmentName(1)] == nil })
		k.do(n1, write(x, "2"))
		for _, id := range allNodes {
			k.kill(id)
		}
	}},
}
