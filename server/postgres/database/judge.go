package database

import "time"

// A race is all that decides a COMMIT: what the transaction relies on, and what other writers have done since
// it read its state. It is the same for aergo sql --serve, a daemon and a network.
type race struct {
	readsCommitted bool // the changes count even if the statements would now give other results
	isSerializable bool // it relies on all that it has read
	holdsLocks     bool // it relies on what it has read under the locks that its client has asked for
	restsOnReads   bool // a definition or a constraint has read rows that it does not write
	canRunAgain    bool // its statements are recorded, or its client has seen no answer

	hasMoved       bool // the branch has another state
	hasChangedRows bool // in which the transaction's rows differ, or break a rule
	hasSharedRows  bool // others may have written these rows, if only with the values that they had
	hasForeignWork bool // another node has written, whose clients see none of this server's locks
	restsOnLost    bool // it has seen a queued commit that was not kept

	refusals int           // the attempts that no block has taken
	elapsed  time.Duration // since the client has asked for the commit
}

// A verdict says what becomes of a transaction.
type verdict string

const (
	verdictWrite  verdict = "write"  // its changes are written as they are
	verdictReplay verdict = "replay" // its statements run again on the new state, and must give the same answers
	verdictFail   verdict = "fail"   // its client gets 40001
)

// A transaction that blocks keep refusing fails after maxRefusals, or after maxRetryTime.
const (
	maxRefusals  = 16
	maxRetryTime = 20 * time.Second
)

// judge is the only answer to the question whether a transaction was overtaken.
//
// For example, two transactions at REPEATABLE READ set a row to its own value, and then count the doctors on
// call. The second finds a state in which that row is unchanged. But it has shared the row, so it is
// replayed, and fails if its count differs now.
func judge(r race) verdict {
	reliesOnSnapshot := r.isSerializable || !r.readsCommitted && (r.restsOnReads || r.hasSharedRows)
	isOvertaken := r.refusals > 0 || r.restsOnLost || r.holdsLocks && r.hasForeignWork ||
		r.hasMoved && (r.hasChangedRows || reliesOnSnapshot)
	switch {
	case !isOvertaken:
		return verdictWrite
	case !r.canRunAgain, r.refusals >= maxRefusals, r.refusals > 0 && r.elapsed > maxRetryTime:
		return verdictFail
	}
	return verdictReplay
}
