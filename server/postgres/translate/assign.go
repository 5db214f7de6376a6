package translate

import (
	"slices"

	"aergo/format"
	"aergo/server/postgres/wiretype"
	"aergo/sql/pgparse"
	"aergo/table/value"
)

// target is the table that a statement changes.
type target struct {
	name    string   // empty if the statement changes none
	columns []string // that an INSERT lists
}

// nameIn returns the name that a piece is, and nothing if it is none.
func nameIn(piece pgparse.Piece) string {
	if names, err := pgparse.ParseName(piece.Text); err == nil {
		return names[0]
	}
	return ""
}

func targetOf(all []pgparse.Piece) (found target) {
	switch {
	case len(all) < 3:
	case all[0].Word == "update":
		found.name = nameIn(all[1])
	case all[0].Word == "delete", all[1].Word == "into":
		found.name = nameIn(all[2])
		for rest := all[3:]; len(rest) > 1 && (rest[0].Word == "(" || rest[0].Word == ","); rest = rest[2:] {
			found.columns = append(found.columns, nameIn(rest[1]))
		}
	}
	return found
}

// coerceAssignments returns a piece with the values that it gives to columns in the types of those. before
// are the pieces before it.
func (t *translator) coerceAssignments(piece pgparse.Piece, before []pgparse.Piece, to target) pgparse.Piece {
	if n := len(before); piece.Expr != nil && n > 2 && before[n-1].Word == "=" && before[n-3].Word != "." {
		piece.Expr = t.coerceToColumn(piece.Expr, to.name, nameIn(before[n-2]))
	}
	if piece.Query == nil || piece.Query.Values == nil {
		return piece
	}

	columns := to.columns
	if columns == nil && !t.Schema(to.name).IsOpen() {
		for _, c := range format.SchemaColumns(t.Schema(to.name)) {
			columns = append(columns, c.Name)
		}
	}
	q := *piece.Query
	q.Values = slices.Clone(q.Values)
	for r, row := range q.Values {
		if q.Values[r] = slices.Clone(row); len(row) != len(columns) {
			continue
		}
		for i, e := range row {
			q.Values[r][i] = t.coerceToColumn(e, to.name, columns[i])
		}
	}
	piece.Query = &q
	return piece
}

// coerceToColumn returns a value as Postgres stores it in a column. aergo would keep 't' among bools, or a
// moment among dates, as an exception.
func (t *translator) coerceToColumn(e *pgparse.Expr, table, name string) *pgparse.Expr {
	from := t.typeOf(e)
	if e.Op != pgparse.String && !from.IsDate() {
		return e
	}

	column, _ := t.Schema(table).Column(name)
	_, isBool := pgparse.ParseBool(e.Text)
	switch to := column.Type; {
	case e.Op == pgparse.String && to.IsDate():
		return dateLiteral(e, to)
	case e.Op == pgparse.String && (to == value.TypeBytes || to == value.TypeBool && isBool), to.IsDate() && to != from:
		return wrapInCast(e, to)
	}
	return e
}

// dateLiteral returns a string as aergo writes a type of dates, and anything else as it is. As in Postgres, a
// type without a zone takes no notice of one.
func dateLiteral(e *pgparse.Expr, to value.Type) *pgparse.Expr {
	if e.Op != pgparse.String {
		return e
	}
	enc, err := wiretype.Parse(wiretype.Of(to), false, []byte(e.Text))
	if err != nil {
		return e
	}
	return &pgparse.Expr{Op: pgparse.String, Text: string(value.AppendPlain(nil, enc))}
}
