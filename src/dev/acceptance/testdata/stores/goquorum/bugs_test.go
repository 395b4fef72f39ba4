package main

var earlyProofs = map[string]proof{
	"repeated-vote-counted": {notLinearizable, func(k *cluster) {
		k.partition(n1)
		k.do(n2, write(x, "2"))
		k.do(n1, read(x))
	}},
	"timeout-reported-as-failure": {notLinearizable, func(k *cluster) {
		k.begin(n1, write(x, "2"))
		k.runUntil(func() bool { return k.nodes[n1].Versions[x].Value == "2" })
		k.partition(n1)
		k.run(requestTicks)
		k.partition(n1, n2)
		k.do(n2, read(x))
	}},
	"handover-from-one-replica": {notLinearizable, func(k *cluster) {
		k.kill(n1)
		k.do(n2, write(x, "2"))
		k.restart(n1)
		k.beginChange(n1, n1, n2, n4)
	}},
	"empty-segment-refused": {cannotStart, func(k *cluster) {
		k.failOnce(n1, "write "+segmentName(2))
	}},
	"partial-append-kept": {cannotStart, func(k *cluster) {
		k.failOnce(n1, "write wal")
		k.do(n2, write(x, "2"))
		k.kill(n1)
	}},
	"voters-not-restored": {notLinearizable, func(k *cluster) {
		k.beginChange(n1, n2, n3, n4)
		k.run(10)
		k.restart(n1)
		k.partition(n1, n2)
		k.do(n3, write(x, "2"))
		k.do(n1, read(x))
	}},
}
