package shape

import "aergo/repo"

// Executed is what SQL statements have changed.
type Executed struct {
	Prepared
	Statements []Effect `json:"statements"`
}

// Effect is what a statement has changed.
type Effect struct {
	Statement string `json:"statement"`
	Table     string `json:"table"`
	Rows      uint64 `json:"rows"`
	Unchanged uint64 `json:"unchanged"`
	Index     string `json:"index,omitempty"` // that was created or dropped
}

// OfExecuted is the shape of what a script has changed.
func OfExecuted(e repo.Executed) Executed {
	out := Executed{Prepared: OfPrepared(e.Prepared), Statements: []Effect{}}
	for _, s := range e.Effects {
		out.Statements = append(out.Statements, Effect{s.Statement, s.Table, s.Rows, s.Unchanged, s.Index})
	}
	return out
}
