package main

import "math"

// A call is an operation as its client saw it.
type call struct {
	operation
	result
	start, end int
}

const never = math.MaxInt

// isLinearizable searches for a legal order of at most 64 calls on one key. It has its own model of
// a register, so that it shares no mistake with the store.
func isLinearizable(calls []*call) bool {
	if len(calls) > 64 {
		panic("too many calls on one key")
	}
	type position struct {
		placed uint64
		value  string
	}
	visited := map[position]bool{}
	var search func(position) bool
	search = func(at position) bool {
		if visited[at] {
			return false
		}
		visited[at] = true
		firstEnd := never
		for i, c := range calls {
			if at.placed&(1<<i) == 0 && c.end < firstEnd {
				firstEnd = c.end
			}
		}
		if firstEnd == never {
			return true
		}
		for i, c := range calls {
			if at.placed&(1<<i) != 0 || c.start > firstEnd || c.status == refused {
				continue
			}
			value, expected := at.value, "false"
			if c.f == "read" {
				expected = value
			} else if c.f == "write" || c.from == value {
				value, expected = c.to, "true"
			}
			fits := c.body == expected || c.end == never && value != at.value
			if fits && search(position{at.placed | 1<<i, value}) {
				return true
			}
		}
		return false
	}
	return search(position{value: "null"})
}
