package pgdefine

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	rowkey "aergo/repo/state/key"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/value"
)

// This file gives existing rows the values of a new or changed column, and notes how, so that a merge can do
// the same for the rows of other branches; see package migration.

// convertValues returns the puts that set a column to the values of the expression using, for the rows whose
// stored value changes.
func (e *tableEdit) convertValues(old, next pgschema.Column, using string) (puts []table.Spec) {
	var keys [][]rowkey.Component
	e.eachKey(e.t.Name, func(key []rowkey.Component) { keys = append(keys, key) })
	assign := must(pgtype.FindCast(next.Type, next.Type, next.Mod, pgtype.Assignment))

	e.query("SELECT "+lexer.Quote(old.Name)+", ("+using+")::"+next.TypeName()+" FROM "+lexer.Quote(e.t.Name), func(row []pgtype.Value) {
		key, v := keys[0], row[1]
		keys = keys[1:]
		if assign != nil {
			v = must(assign(&pgtype.Env{}, v))
		}
		enc := must(pgtype.EncodeFor(nil, next.Storage, next.Type, v))
		if before, _ := pgtype.EncodeFor(nil, old.Storage, old.Type, row[0]); !bytes.Equal(before, enc) {
			put := table.Spec{Code: table.Put, Table: e.t.ID, Key: key, Fields: []value.Field{{Name: old.Name, Enc: enc}}}
			if value.IsNumber(enc) && value.Equal(before, enc) { // an ordinary put would not replace 5.00 by 5.000
				put.Literal, put.Flags = true, table.Exact
			}
			puts = append(puts, put)
		}
	})
	return puts
}

func (e *tableEdit) writeValues(puts []table.Spec) {
	check(e.t.Explain(&pgtype.Env{}, e.w.Convert(e.t.Name, puts), nil))
}

// fillColumn gives the rows a new column's values, which no rule has.
func (e *tableEdit) fillColumn(c pgschema.Column) {
	source := cmp.Or(c.Generated, c.Default)
	puts := e.convertValues(c, c, source)
	e.writeValues(puts)
	x := parseExpression(source).Expr
	isDrawn := c.Generated != "" || pgschema.Contains(x, func(n *pgparse.Expr) bool {
		return n.Op == pgparse.Call &&
			slices.Contains([]string{"random", "nextval", "gen_random_uuid", "uuid_generate_v4", "clock_timestamp"}, n.Text)
	})
	// Where each row has a value of its own, the fill stands in until a merge has computed that.
	var fill []byte
	switch {
	case c.Generated != "":
	case strings.Contains(source, "nextval("): // drawing a value would leave a gap
		fill = must(pgtype.EncodeFor(nil, c.Storage, c.Type, e.evaluate(parseExpression("'0'").Expr, queryColumn(c))))
	default:
		fill = must(pgtype.EncodeFor(nil, c.Storage, c.Type, e.evaluate(x, queryColumn(c))))
	}
	if name, text := migration.FillNote(c.ID, fill); table.IsValidNote(name, text) {
		e.optionalNote(name, text)
	} else {
		isDrawn = true
	}
	if !isDrawn {
		e.save()
		return
	}
	conversion := e.describeConversion(c, source)
	conversion.IsFill = true
	e.noteConversion(conversion)
}

// describeConversion returns the conversion that computes a column from the table's present columns.
func (e *tableEdit) describeConversion(to pgschema.Column, source string) migration.Conversion {
	c := migration.Conversion{To: e.t.RecordColumn(to), Using: "(" + source + ")::" + to.TypeName()}
	x := parseExpression(source).Expr
	for _, column := range e.t.Columns {
		isRead := func(n *pgparse.Expr) bool {
			return n.Op == pgparse.Column && strings.EqualFold(n.Names[len(n.Names)-1], column.Name)
		}
		if pgschema.Contains(x, isRead) {
			c.Inputs = append(c.Inputs, e.t.RecordColumn(column))
		}
	}
	if env := e.Options(e.ctx, e.w).Env; env != nil && env.Zone != nil {
		c.Zone = env.Zone.String()
	}
	return c
}

func (e *tableEdit) noteConversion(c migration.Conversion) {
	e.optionalNote(c.Note(e.t.Schema))
	e.save()
}

// keepsValues reports whether a new type leaves every value that it accepts as it is, like a longer varchar.
func keepsValues(old, next pgschema.Column, using *pgparse.Expr) bool {
	if using.Op == pgparse.Cast {
		using = using.Args[0]
	}
	isPlain := using.Op == pgparse.Column && using.Names[len(using.Names)-1] == old.Name
	isAlike := classOf(old.Type) != "" && classOf(old.Type) == classOf(next.Type) && next.Type != pgtype.Numeric
	return isPlain && old.Storage == next.Storage && (isAlike || old.Type == next.Type && old.Mod == next.Mod)
}
