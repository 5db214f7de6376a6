package merge

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"aergo/internal/problem"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
)

// ErrSchemaConflict is wrapped when a merge is refused because it would damage a table's schema, or hide
// edits in a dropped column.
var ErrSchemaConflict = problem.New("merge.schema-conflict", "schemas conflict")

// ErrWrongResult is wrapped by [SchemaConflictError] and [RowConflictError]. A remote's refusal matches
// ErrSchemaConflict for every merge that it cannot make, but this error only for those two.
var ErrWrongResult = problem.NewSubkind("merge.wrong-result", "the merge would give a wrong result")

// SchemaField names a field of a table's schema row: a column, the key, an index or a rule.
type SchemaField struct{ Table, Field string }

// SchemaConflict is a field of a schema that the rules of a released edition would merge wrongly. The rules
// cannot change, so the merge fails. The conflict also says how to get the right result with an ordinary
// commit after the merge, which writes the values in Merged, Ours or Theirs.
type SchemaConflict struct {
	SchemaField
	Problem string // a clause for the error message
	Advice  string // a clause for the error's hint
	IsFinal bool   // no edition merges it: a side is damaged

	// Merged are the fields to set after the merge if the two sides' changes are compatible, else nil.
	Merged []value.Field
	// Ours and Theirs are the fields to set if the user chooses that side; nil if a choice does not help.
	Ours, Theirs []value.Field
}

// SchemaConflictError lists the conflicts for which a merge is refused. It wraps ErrSchemaConflict.
type SchemaConflictError struct{ Conflicts []SchemaConflict }

// maxNamedConflicts is how many conflicts an error message names.
const maxNamedConflicts = 5

// listProblems returns the message for a merge that is refused because of count conflicts.
func listProblems(count int, describe func(i int) (tableName, clause string)) string {
	var problems []string
	for i := range min(count, maxNamedConflicts) {
		name, clause := describe(i)
		problems = append(problems, fmt.Sprintf("table %s: %s", name, clause))
	}
	if count > maxNamedConflicts {
		problems = append(problems, fmt.Sprintf("and %d more", count-maxNamedConflicts))
	}
	return "cannot merge: " + strings.Join(problems, "; ")
}

func (e *SchemaConflictError) Error() string {
	return listProblems(len(e.Conflicts), func(i int) (string, string) { return e.Conflicts[i].Table, e.Conflicts[i].Problem })
}

func (e *SchemaConflictError) Unwrap() []error { return []error{ErrWrongResult, ErrSchemaConflict} }

// Hint returns the advice for the first conflict.
func (e *SchemaConflictError) Hint() string { return e.Conflicts[0].Advice }

// newConflictError returns a *SchemaConflictError, or nil if there are no conflicts.
func newConflictError(conflicts []SchemaConflict) error {
	if len(conflicts) == 0 {
		return nil
	}
	return &SchemaConflictError{conflicts}
}

// chooseSide is advice that works for every [SchemaConflict] whose fields Ours and Theirs are set.
const chooseSide = "run aergo merge or aergo pull with --keep-local or --take-other, " +
	"which resolves all conflicts of the merge in favour of that side"

// nameRow returns the name of a row's table, and the row's key as people write it.
func nameRow(ctx context.Context, tree state.Tree, row []byte) (name, keyText string, err error) {
	_, id, tuple, err := key.Split(row)
	if err != nil {
		return "", "", err
	}
	components, _ := key.Decode(tuple) // the key is of a row that has been written
	k, _ := key.Schema(id)
	schema, _, err := tree.Get(ctx, k)
	return cmp.Or(table.ReadStoredSchema(schema).Name(), id), keytext.Format(components), err
}
