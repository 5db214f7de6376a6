package pgcheck

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"aergo/branch/erasure"
	"aergo/ops/columnar"
	"aergo/ops/edit"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/table/keytext"
	"aergo/table/value"
)

// A relation is a table in a snapshot.
type relation struct {
	*pgschema.Table
	in      *snapshot
	columns []pgquery.Column
	fields  []columnar.Field
	fit     []pgtype.Cast // for each column, applies its modifier; nil if it has none
}

func newRelation(in *snapshot, definition *pgschema.Table) *relation {
	t := &relation{Table: definition, in: in}
	for at, c := range t.Columns {
		fit, _ := pgtype.FindCast(c.Type, c.Type, c.Mod, pgtype.Assignment) // every type converts to itself
		t.fields, t.fit = append(t.fields, t.Field(at)), append(t.fit, fit)
		t.columns = append(t.columns, c.ForQuery())
	}
	return t
}

func (t *relation) span() state.Span {
	prefix := rowkey.TablePrefix(t.ID)
	return state.Span{From: prefix, To: rowkey.PrefixEnd(prefix)}
}

// A row holds the stored form of a row, with a cell for each column.
type row struct {
	tuple []byte
	cells [][]byte
}

// newSplitter returns a function that splits a stored row, or returns nil for nil. Each result is valid until
// the next call.
func (t *relation) newSplitter() func(tuple, stored []byte) *row {
	splitter, batch, r := columnar.NewSplitter(t.fields), new(columnar.Batch), &row{cells: make([][]byte, len(t.fields))}
	return func(tuple, stored []byte) *row {
		if stored == nil {
			return nil
		}
		splitter.Split(batch, tuple, stored)
		r.tuple = tuple
		for at := range r.cells {
			r.cells[at] = batch.Columns[at].At(0)
		}
		return r
	}
}

// differ reports whether two versions of a row differ in some columns. One of them may be nil.
func differ(a, b *row, columns []int) bool {
	return a == nil || b == nil || slices.ContainsFunc(columns, func(at int) bool { return !bytes.Equal(a.cells[at], b.cells[at]) })
}

func (t *relation) eachRow(fn func(*row) error) error {
	rows, split := t.span(), t.newSplitter()
	return t.in.tree.Range(t.in.ctx, rows.From, rows.To, func(k, stored []byte) error { return fn(split(k[len(rows.From):], stored)) })
}

// eachChange calls fn with both versions of each changed row of t. A missing version is nil.
func (x *comparison) eachChange(t *relation, fn func(old, now *row) error) error {
	rows, splitOld, splitNew := t.span(), t.newSplitter(), t.newSplitter()
	return state.DiffOnce(x.after.ctx, x.before.tree, x.after.tree, rows, func(k, old, now []byte) error {
		return fn(splitOld(k[len(rows.From):], old), splitNew(k[len(rows.From):], now))
	})
}

// errErased means that a constraint cannot be tested, because one of its values has been erased.
var errErased = errors.New("the value is erased")

// decode returns the value that Postgres would store for a cell. It fails if the declared type refuses the
// cell. In a column without one, an exception is NULL.
func (t *relation) decode(at int, enc []byte) (v pgtype.Value, err error) {
	if enc, err = t.in.definitions.Reader().ReadValue(t.in.ctx, enc); err != nil {
		return nil, err
	}
	c := &t.Columns[at]
	text, isText := value.AsText(enc)
	if t.in.hasErasures && bytes.HasPrefix(text, []byte(erasure.Text(""))) {
		return nil, errErased
	}
	if c.IsDeclared && bytes.IndexByte(text, 0) >= 0 {
		return nil, pgparse.Errorf(pgparse.CodeEncoding, "a text cannot contain a zero byte")
	}

	v, fits := c.Decode(enc)
	if !fits {
		plain := string(value.AppendPlain(nil, enc))
		v, err = pgtype.Parse(t.in.env, c.Type, plain)
		switch {
		case err == nil && isText && t.fields[at].InKey: // keys store decimals and truth values as text
		case !c.IsDeclared:
			return nil, nil
		case err != nil:
			return nil, err
		default:
			return nil, pgparse.Errorf(pgparse.CodeInvalidText, "%.40q is not stored as a value of type %s", plain, c.TypeName())
		}
	}
	if v == nil || t.fit[at] == nil {
		return v, nil
	}
	return t.fit[at](t.in.env, v)
}

// isStatementError reports whether err is the fault of a value or an expression, rather than of reading.
func isStatementError(err error) bool { return errors.As(err, new(*pgparse.Error)) }

func showKey(tuple []byte) string {
	key, _ := rowkey.Decode(tuple) // the key was encoded by a transaction
	return keytext.Format(key)
}

// refuse returns the error for a row that breaks a constraint. It returns other causes than statement errors
// unchanged.
func (t *relation) refuse(tuple []byte, constraint string, cause error) error {
	coded, ok := errors.AsType[*pgparse.Error](cause)
	if !ok {
		return cause
	}
	return &edit.ConstraintError{
		Text: fmt.Sprintf("table %s, row %s: %s: %s", t.Name, showKey(tuple), constraint, coded.Message), Code: coded.Code,
		Advice: "give the row other values; aergo get TABLE KEY shows the current row",
	}
}
