package shape

import "aergo/repo"

// ExecuteResult is what SQL statements have changed.
type ExecuteResult struct {
	Prepared
	Statements []Effect `json:"statements"`
	Stale      []Stale  `json:"stale,omitempty"` // in the columns that the statements have read
}

// Effect is what a statement has changed.
type Effect struct {
	Statement string `json:"statement"`
	Table     string `json:"table"`
	Rows      uint64 `json:"rows"`
	Unchanged uint64 `json:"unchanged"`
	Index     string `json:"index,omitempty"` // that was created or dropped
}

// OfExecuteResult is the shape of what a script has changed.
func OfExecuteResult(e repo.ExecuteResult) ExecuteResult {
	out := ExecuteResult{Prepared: OfPendingSummary(e.Prepared), Statements: []Effect{}}
	for _, s := range e.Effects {
		out.Statements = append(out.Statements, Effect{s.Statement, s.Table, s.Rows, s.Unchanged, s.Index})
	}
	return out
}
