package main

// transaction reads from one snapshot, and buffers its writes until it commits.
type transaction struct {
	*router
	start  timestamp
	reads  []span
	writes rows
	// A single statement is the whole transaction.
	isSingle bool
}

func (r *router) begin(isSingle bool) (*transaction, status) {
	rep := r.send(request{Op: opTimestamp}, newBackoff())
	return &transaction{router: r, start: rep.Time, writes: rows{}, isSingle: isSingle}, rep.Status
}

// get returns the value of a key, or nil. isLast says that no write depends on the result.
func (t *transaction) get(key string, isLast bool) (any, status) {
	if value, isWritten := t.writes[key]; isWritten {
		return value, statusOK
	}
	spans := []span{pointSpan(key)}
	t.reads = append(t.reads, spans...)
	rep := t.sendPastLocks(request{
		Op: opRead, Shard: shardOf(key), Start: t.start, Spans: spans, Single: t.isSingle && isLast,
	})
	return rep.Rows[key], rep.Status
}

func (t *transaction) scan(sp span) (rows, status) {
	var requests []request
	for _, shard := range sp.shards() {
		requests = append(requests, request{Op: opRead, Shard: shard, Start: t.start, Spans: []span{sp}})
	}
	rep := t.sendAll(requests)
	found := rows{}
	for key, value := range rep.Rows {
		found[key] = value
	}
	if t.bug.fires(scanTracksOnlyRows) {
		for key := range found {
			t.reads = append(t.reads, pointSpan(key))
		}
	} else {
		t.reads = append(t.reads, sp)
	}
	for key, value := range t.writes {
		if value == nil {
			delete(found, key)
		} else if sp.contains(key) {
			found[key] = value
		}
	}
	return found, rep.Status
}

// statusUnknown is the only result of commit, besides statusCommitted, after which the transaction
// may have taken effect.
const statusUnknown status = "unknown"

func (t *transaction) commit() status {
	if len(t.writes) == 0 {
		return statusCommitted
	}
	prewrites, validations := t.planPrewrites(), t.planValidations()
	isOnePhase := len(prewrites) == 1 && len(validations) == 0
	prewrites[0].OnePhase = isOnePhase
	rep := t.sendAll(prewrites)
	if isOnePhase && rep.Status != statusOK {
		// SAFETY: an attempt without a response may commit even after another one was refused.
		if rep.Status != statusCommitted && rep.isAmbiguous &&
			!(rep.Status == statusConflict && t.bug.fires(onePhaseReplayed)) {
			return statusUnknown
		}
		return rep.Status
	}
	if rep.Status == statusOK {
		rep = t.send(request{Op: opTimestamp}, newBackoff())
	}
	commit := rep.Time
	if rep.Status == statusOK {
		for i := range validations {
			validations[i].Commit = commit
		}
		rep = t.sendAll(validations)
	}
	if rep.Status != statusOK {
		t.resolveLater(prewrites, rolledBack)
		return rep.Status
	}

	primary := request{Op: opCommit, Shard: prewrites[0].Shard, Start: t.start, Commit: commit}
	rep = t.send(primary, newBackoff())
	switch {
	case rep.Status == statusCommitted:
		t.resolveLater(prewrites[1:], commit)
	case rep.Status != statusAborted && rep.isAmbiguous:
		// SAFETY: the locks stay until somebody learns the outcome from the primary shard.
		if len(prewrites) > 1 && t.bug.fires(unknownCommitCleanedUp) {
			t.resolveLater(prewrites, rolledBack)
		}
		return statusUnknown
	default:
		t.resolveLater(prewrites, rolledBack)
	}
	return rep.Status
}

// planPrewrites returns a request for each written shard. The first shard is the primary one.
func (t *transaction) planPrewrites() (requests []request) {
	writes := map[int]rows{}
	primary := 0
	for key, value := range t.writes {
		shard := shardOf(key)
		if len(writes) == 0 {
			primary = shard
		}
		if writes[shard] == nil {
			writes[shard] = rows{}
			requests = append(requests, request{
				Op: opPrewrite, Shard: shard, Start: t.start, Primary: primary, Writes: writes[shard],
			})
		}
		writes[shard][key] = value
	}
	return requests
}

// planValidations omits the written keys, whose prewrites detect every change since the snapshot.
func (t *transaction) planValidations() (requests []request) {
	spans := map[int][]span{}
	for _, sp := range t.reads {
		if _, isWritten := t.writes[sp.From]; !isWritten || !sp.isPoint() {
			for _, shard := range sp.shards() {
				spans[shard] = append(spans[shard], sp)
			}
		}
	}
	for shard := range spans {
		requests = append(requests, request{Op: opValidate, Shard: shard, Start: t.start, Spans: spans[shard]})
	}
	return requests
}

// resolveLater releases locks in the background. Readers and the collector release the remainder.
func (t *transaction) resolveLater(prewrites []request, commit timestamp) {
	for _, prewrite := range prewrites {
		go t.send(request{Op: opResolve, Shard: prewrite.Shard, Start: prewrite.Start, Commit: commit}, newBackoff())
	}
}
