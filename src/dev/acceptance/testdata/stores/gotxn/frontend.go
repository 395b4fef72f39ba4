package main

import (
	"encoding/json"
	"net/http"
	"reflect"
	"sync"
	"time"
)

const (
	sessionIdleMax = time.Minute
	// restartsMax limits how often a single statement runs again after a conflict.
	restartsMax = 5

	statusMismatch status = "mismatch"
	statusInvalid  status = "invalid statement"
	statusNoTxn    status = "no such transaction"
)

// statement is the body of POST /txn. Without Txn, it begins a transaction.
type statement struct {
	Txn timestamp `json:",string"`
	// F is read, scan (from Key up to Value), write, delete, if, cas, push, concat, add or none.
	F, Key string
	Value  any
	Commit bool
}

// result has the status ok if the transaction stays open. Every other status ends it.
type result struct {
	Status status    `json:"status"`
	Txn    timestamp `json:"txn,string"`
	Value  any       `json:"value"`
}

type session struct {
	txn    *transaction
	usedAt time.Time
}

// frontend has no durable state. An open transaction holds no locks, so its loss is an abort.
type frontend struct {
	*router
	sessionsMutex sync.Mutex
	sessions      map[timestamp]session
}

func newFrontend(cfg config, call caller) *frontend {
	return &frontend{router: newRouter(cfg, call), sessions: map[timestamp]session{}}
}

func (f *frontend) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var st statement
	if err := json.NewDecoder(r.Body).Decode(&st); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	w.Write(marshal(f.execute(st)))
}

func (f *frontend) execute(st statement) result {
	if st.Txn != 0 {
		f.sessionsMutex.Lock()
		open, isOpen := f.sessions[st.Txn]
		delete(f.sessions, st.Txn)
		f.sessionsMutex.Unlock()
		if !isOpen {
			return result{Status: statusNoTxn}
		}
		return f.proceed(open.txn, st)
	}
	for restarts, retries := 0, newBackoff(); ; restarts++ {
		txn, status := f.begin(st.Commit)
		if status != statusOK {
			return result{Status: status}
		}
		// The client has seen nothing of this transaction, so it can run again.
		res := f.proceed(txn, st)
		isConflict := res.Status == statusConflict || res.Status == statusLocked
		if !isConflict || restarts == restartsMax || !retries.wait() {
			return res
		}
	}
}

func (f *frontend) proceed(txn *transaction, st statement) result {
	value, status := evaluate(txn, st)
	switch {
	case status != statusOK:
	case st.Commit:
		status = txn.commit()
		if status == statusConflict && !txn.isSingle && f.bug.fires(retryKeepsOldReads) {
			if rep := f.send(request{Op: opTimestamp}, newBackoff()); rep.Status == statusOK {
				txn.start = rep.Time
				status = txn.commit()
			}
		}
	default:
		f.sessionsMutex.Lock()
		f.sessions[txn.start] = session{txn, time.Now()}
		f.sessionsMutex.Unlock()
	}
	return result{status, txn.start, value}
}

// evaluate runs a statement, and returns the value that it read or computed.
func evaluate(txn *transaction, st statement) (any, status) {
	switch st.F {
	case "none":
		return nil, statusOK
	case "write":
		txn.writes[st.Key] = st.Value
		return nil, statusOK
	case "scan":
		to, _ := st.Value.(string)
		return txn.scan(span{st.Key, to})
	}
	old, status := txn.get(st.Key, st.F == "read")
	if status != statusOK {
		return nil, status
	}
	switch st.F {
	case "read":
	case "delete":
		txn.writes[st.Key] = nil
	case "if":
		if !reflect.DeepEqual(old, st.Value) {
			return nil, statusMismatch
		}
	case "cas":
		pair, _ := st.Value.([]any)
		if len(pair) != 2 {
			return nil, statusInvalid
		}
		if !reflect.DeepEqual(old, pair[0]) {
			return nil, statusMismatch
		}
		txn.writes[st.Key] = pair[1]
	case "push":
		list, _ := old.([]any)
		txn.writes[st.Key] = append(list[:len(list):len(list)], st.Value)
		return nil, statusOK
	case "concat":
		text, _ := old.(string)
		suffix, _ := st.Value.(string)
		txn.writes[st.Key] = text + suffix
		return nil, statusOK
	case "add":
		sum, _ := old.(float64)
		delta, _ := st.Value.(float64)
		txn.writes[st.Key] = sum + delta
		return sum + delta, statusOK
	default:
		return nil, statusInvalid
	}
	return old, statusOK
}

func (f *frontend) expireSessions() {
	for range time.Tick(sessionIdleMax) {
		f.sessionsMutex.Lock()
		for start, open := range f.sessions {
			if time.Since(open.usedAt) > sessionIdleMax {
				delete(f.sessions, start)
			}
		}
		f.sessionsMutex.Unlock()
	}
}
