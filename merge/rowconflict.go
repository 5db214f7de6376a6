package merge

import "errors"

var (
	// ErrFlaw is wrapped if a merge is refused because of a cellmerge.Flaw.
	ErrFlaw = errors.New("a row would be merged wrongly")
	// ErrLostRevert is wrapped if a merge is refused because the revert of a call would have no effect.
	ErrLostRevert = errors.New("a revert would be lost")
)

// RowConflict is a row that the rules of a released edition would merge wrongly.
type RowConflict struct {
	Table   string
	Problem string // a clause for the error message
}

// RowConflictError lists the rows for which a merge or replay is refused.
type RowConflictError struct {
	Kind      error // ErrFlaw or ErrLostRevert
	Conflicts []RowConflict
}

func (e *RowConflictError) Error() string {
	return listProblems(len(e.Conflicts), func(i int) (string, string) { return e.Conflicts[i].Table, e.Conflicts[i].Problem })
}

// Unwrap includes ErrSchemaConflict, whose code these errors have had in every release.
func (e *RowConflictError) Unwrap() []error {
	return []error{e.Kind, ErrWrongResult, ErrSchemaConflict}
}
