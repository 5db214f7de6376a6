package pgtable

import (
	"fmt"
	"strings"

	"aergo/internal/lists"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
)

// noteWritten records the entry of a written row, for ON CONFLICT and for the end of the statement.
func (x *indexRows) noteWritten(row []pgtype.Value) error {
	key, err := x.keyOf(row)
	if key == "" {
		return err
	}
	if pending := x.target.db.pending; x.added == nil {
		pending.unique = append(pending.unique, x)
	}
	x.added = append(x.added, key)
	if !x.isArbiter {
		return nil
	}
	return x.add(row)
}

// checkEntries fails if two rows now have one of the keys that the statement has added to e.
func (db *Database) checkEntries(e *indexRows) error {
	db.workspace.DependOnReads()
	ctx, err := db.workspace.Latest(db.ctx)
	if err != nil {
		return err
	}
	latest := Open(ctx, db.workspace, db.opts)
	defer latest.Close()
	t, err := latest.findTable(e.target.Name, "")
	if t == nil {
		return err
	}
	x, err := (&target{storedTable: t}).newIndexRows(e.index)
	if err != nil {
		return err
	}
	ids, ok, err := x.search(e.added...)
	if err != nil {
		return err
	}
	if !ok {
		return db.CheckUnique(t.Table, x.index)
	}

	if len(ids) < 2 {
		return nil
	}
	isTaken := map[string]bool{}
	for _, id := range ids {
		row, key, err := x.read(id)
		if err != nil {
			return err
		}
		if isTaken[key] {
			return x.refuse(row)
		}
		isTaken[key] = key != ""
	}
	return nil
}

// refuse returns the error for a row whose key another row has.
func (x *indexRows) refuse(row []pgtype.Value) error {
	t := x.target
	texts := lists.Map(x.index.Elements, func(e pgschema.IndexElement) string { return "(" + e.Value + ")::text" })
	e, err := pgparse.ParseExpr("concat_ws(', ', " + strings.Join(texts, ", ") + ")")
	if err != nil {
		return err
	}
	show, err := t.db.CompileExpr(e, t.columns, pgquery.Column{})
	if err != nil {
		return err
	}
	values, err := show(row)
	if err != nil {
		return err
	}
	return duplicateError(t.Table, x.index, values)
}

// CheckUnique fails if two rows have the same values in a unique index. It reads the whole table.
func (db *Database) CheckUnique(t *pgschema.Table, x *pgschema.Index) error {
	if !x.IsUnique {
		return nil
	}
	var values, texts, conditions []string
	for _, e := range x.Elements {
		values = append(values, "("+e.Value+")")
		texts, conditions = append(texts, "min(("+e.Value+")::text)"), append(conditions, "("+e.Value+") IS NOT NULL")
	}
	if x.Where != "" {
		conditions = append(conditions, "("+x.Where+")")
	}
	found, err := db.runLatest(fmt.Sprintf("SELECT concat_ws(', ', %s) FROM %s WHERE %s GROUP BY %s HAVING count(*) > 1 LIMIT 1",
		strings.Join(texts, ", "), lexer.Quote(t.Name), strings.Join(conditions, " AND "), strings.Join(values, ", ")), nil)
	if found == nil {
		return err
	}
	return duplicateError(t, x, found[0])
}

func duplicateError(t *pgschema.Table, x *pgschema.Index, values pgtype.Value) error {
	names := lists.Map(x.Elements, func(e pgschema.IndexElement) string { return e.Value })
	return &pgschema.Error{
		Code: pgschema.CodeUnique, Table: t.Name, Constraint: x.Name,
		Message: fmt.Sprintf("duplicate key value violates unique constraint %q", x.Name),
		Detail:  fmt.Sprintf("Key (%s)=(%.200s) already exists.", strings.Join(names, ", "), values),
	}
}
