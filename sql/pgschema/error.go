package pgschema

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/refusals"
	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
	"aergo/table"
)

// The SQLSTATEs of violated constraints.
const (
	CodeNotNull         = "23502"
	CodeForeignKey      = "23503"
	CodeUnique          = "23505"
	CodeCheck           = "23514"
	CodeColumnReference = "42P10"
)

// Error is a constraint violation, with the fields that a Postgres error response carries.
type Error struct {
	Code, Message, Detail     string
	Table, Column, Constraint string
}

func (e *Error) Error() string { return e.Message }

// SQLState returns the SQLSTATE code of the error.
func (e *Error) SQLState() string { return e.Code }

// maxShownBytes limits the length of a value in the detail of an error.
const maxShownBytes = 64

// showValues returns the values of some columns of a row, with commas between them.
func (t *Table) showValues(env *pgtype.Env, columns []int, row []pgtype.Value) string {
	var all []string
	for _, i := range columns {
		text := "null"
		if row[i] != nil {
			text = pgtype.Show(env, t.Columns[i].Type, row[i])
		}
		if len(text) > maxShownBytes {
			text = strings.ToValidUTF8(text[:maxShownBytes], "") + "..."
		}
		all = append(all, text)
	}
	return strings.Join(all, ", ")
}

// List returns the names of the given columns as a comma-separated list of SQL identifiers.
func (t *Table) List(columns []int) string {
	return strings.Join(lists.Map(t.Names(columns), pgparse.Identifier), ", ")
}

// DescribeKey returns the start of an error detail about some columns of a row, such as Key (id)=(7).
func (t *Table) DescribeKey(env *pgtype.Env, columns []int, row []pgtype.Value) string {
	return "Key (" + t.List(columns) + ")=(" + t.showValues(env, columns, row) + ")"
}

func (t *Table) describeRow(env *pgtype.Env, row []pgtype.Value) string {
	if row == nil {
		return ""
	}
	var shown []int
	for i, c := range t.Columns {
		if !c.IsHidden {
			shown = append(shown, i)
		}
	}
	return "Failing row contains (" + t.showValues(env, shown, row) + ")."
}

// CheckNotNull fails if a row has NULL in a column that is NOT NULL. It ignores the generated key column of a
// table that has no primary key.
func (t *Table) CheckNotNull(env *pgtype.Env, row []pgtype.Value) error {
	for i := range t.Columns {
		if c := &t.Columns[i]; c.NotNull && !c.IsHidden && row[i] == nil {
			return t.nullError(env, c.Name, row)
		}
	}
	return nil
}

func (t *Table) nullError(env *pgtype.Env, column string, row []pgtype.Value) error {
	return &Error{
		Code: CodeNotNull, Table: t.Name, Column: column, Detail: t.describeRow(env, row),
		Message: fmt.Sprintf("null value in column %q of relation %q violates not-null constraint", column, t.Name),
	}
}

// Violation returns the error for a new or changed row that breaks a constraint. row may be nil.
func (t *Table) Violation(env *pgtype.Env, c *Constraint, row []pgtype.Value) error {
	e := &Error{Table: t.Name, Constraint: c.Name}
	ending := " already exists."
	switch c.Kind {
	case Check:
		e.Code, e.Detail = CodeCheck, t.describeRow(env, row)
		e.Message = fmt.Sprintf("new row for relation %q violates check constraint %q", t.Name, c.Name)
		return e
	case ForeignKey:
		e.Code, ending = CodeForeignKey, fmt.Sprintf(" is not present in table %q.", c.Table)
		e.Message = fmt.Sprintf("insert or update on table %q violates foreign key constraint %q", t.Name, c.Name)
	default:
		e.Code = CodeUnique
		e.Message = fmt.Sprintf("duplicate key value violates unique constraint %q", c.Name)
	}
	if row != nil {
		e.Detail = t.DescribeKey(env, c.Columns, row) + ending
	}
	return e
}

// refusalOf returns the text with which a rule refused a write, or "" for any other error.
func refusalOf(err error) string {
	if !errors.Is(err, edit.ErrBreaksRule) || edit.IsViolation(err) {
		return ""
	}
	return refusals.Text(err)
}

// BreaksReference reports whether a write was refused because of a reference to or from its row.
func BreaksReference(err error) bool {
	refusal := refusalOf(err)
	return refusals.ReferredTo.Matches(refusal) || refusals.NoParent.Matches(refusal)
}

// BrokenBy returns the constraint for which a write was refused, or nil.
func (t *Table) BrokenBy(err error) *Constraint {
	refusal := refusalOf(err)
	at := slices.IndexFunc(t.Constraints, func(c *Constraint) bool {
		if c.Kind == PrimaryKey {
			return errors.Is(err, table.ErrRowExists)
		}
		return c.Rule != "" && t.matchesRefusal(c, refusal)
	})
	if at < 0 {
		return nil
	}
	return t.Constraints[at]
}

// matchesRefusal reports whether a refusal message comes from the rule that enforces c.
func (t *Table) matchesRefusal(c *Constraint, refusal string) bool {
	namesColumns := func(list string) bool {
		return slices.Equal(slices.Sorted(slices.Values(refusals.Columns(list))), slices.Sorted(slices.Values(t.Names(c.Columns))))
	}
	switch c.Kind {
	case Unique:
		found, ok := refusals.Duplicate.Find(refusal)
		return ok && namesColumns(found[0])
	case ForeignKey:
		found, ok := refusals.NoParent.Find(refusal)
		return ok && found[0] == c.Table && namesColumns(found[1])
	}
	return refusals.IsByCheck(refusal, c.Rule, c.Check)
}

// Explain converts the refusal of a write into the corresponding Postgres error, and returns other errors
// unchanged. row is the new row, or the old row for a deletion. It may be nil.
func (t *Table) Explain(env *pgtype.Env, err error, row []pgtype.Value) error {
	if err == nil {
		return nil
	}
	if c := t.BrokenBy(err); c != nil {
		return t.Violation(env, c, row)
	}

	refusal := refusalOf(err)
	if found, ok := refusals.Required.Find(refusal); ok && t.Column(found[0]) >= 0 {
		return t.nullError(env, found[0], row)
	}
	if refusals.ReferredTo.Matches(refusal) {
		return &Error{Code: CodeForeignKey, Table: t.Name, Message: fmt.Sprintf("update or delete on table %q violates a foreign key constraint", t.Name)}
	}
	return err
}

// describeValues is like DescribeKey, but takes only the values of the given columns instead of a whole row.
func (t *Table) describeValues(env *pgtype.Env, columns []int, values []pgtype.Value) string {
	row := make([]pgtype.Value, len(t.Columns))
	for i, at := range columns {
		row[at] = values[i]
	}
	return t.DescribeKey(env, columns, row)
}

// NotPresent returns the error for values of a foreign key that no row of t has.
func (t *Table) NotPresent(env *pgtype.Env, r Reference, values []pgtype.Value) error {
	return &Error{
		Code: CodeForeignKey, Table: r.From.Name, Constraint: r.Name,
		Message: fmt.Sprintf("insert or update on table %q violates foreign key constraint %q", r.From.Name, r.Name),
		Detail:  fmt.Sprintf("%s is not present in table %q.", r.From.describeValues(env, r.Columns, values), t.Name),
	}
}

// StillReferenced returns the error for key values that were removed from t while a foreign key still refers
// to them.
func (t *Table) StillReferenced(env *pgtype.Env, r Reference, values []pgtype.Value) error {
	return &Error{
		Code: CodeForeignKey, Table: r.From.Name, Constraint: r.Name,
		Message: fmt.Sprintf("update or delete on table %q violates foreign key constraint %q on table %q", t.Name, r.Name, r.From.Name),
		Detail:  fmt.Sprintf("%s is still referenced from table %q.", t.describeValues(env, r.To, values), r.From.Name),
	}
}
