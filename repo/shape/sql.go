package shape

import "aergo/repo"

// ExecuteResult describes the changes that SQL statements made.
type ExecuteResult struct {
	PendingSummary
	Statements []Effect `json:"statements"`
	Stale      []Stale  `json:"stale,omitempty"` // stale results in the columns that the statements read
}

// Effect describes the changes that one statement made.
type Effect struct {
	Statement string `json:"statement"`
	Table     string `json:"table"`
	Rows      uint64 `json:"rows"`
	Unchanged uint64 `json:"unchanged"`
}

// OfExecuteResult returns the JSON form of the changes that a script made.
func OfExecuteResult(e repo.ExecuteResult) ExecuteResult {
	effects := mapSlice(e.Effects, func(s repo.Effect) Effect { return Effect{s.Statement, s.Table, s.Rows, s.Unchanged} })
	return ExecuteResult{PendingSummary: OfPendingSummary(e.PendingSummary), Statements: effects}
}
