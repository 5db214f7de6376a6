package pgdefine

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strings"

	"aergo/ops/edit"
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
func (e *tableEdit) convertValues(old, next pgschema.Column, using string) *edit.Conversion {
	puts := e.w.Script.NewConversion()
	e.eachConverted(old, next, using, func(put table.Spec) { check(e.w.AddConverted(puts, put)) })
	return puts
}

var errFound = errors.New("a value changes")

// changesValues reports whether convertValues would return any put.
func (e *tableEdit) changesValues(old, next pgschema.Column, using string) bool {
	err := catchFailure(func() { e.eachConverted(old, next, using, func(table.Spec) { check(errFound) }) })
	if errors.Is(err, errFound) {
		return true
	}
	check(err)
	return false
}

// eachConverted calls fn with each put of convertValues. The query scans the rows in the order of their keys.
func (e *tableEdit) eachConverted(old, next pgschema.Column, using string, fn func(put table.Spec)) {
	ctx := must(e.w.Latest(e.ctx))
	keys := must(e.w.Source.Reader().Table(ctx, e.t.Name, "")).Rows(ctx)
	keys.Seek(nil, nil)
	assign := must(pgtype.FindCast(next.Type, next.Type, next.Mod, pgtype.Assignment))

	e.query("SELECT "+lexer.Quote(old.Name)+", ("+using+")::"+next.TypeName()+" FROM "+lexer.Quote(e.t.Name), func(row []pgtype.Value) {
		check(keys.Err())
		key, v := must(rowkey.Decode(keys.Tuple())), row[1]
		keys.Next()
		if assign != nil {
			v = must(assign(&pgtype.Env{}, v))
		}
		enc := must(pgtype.EncodeFor(nil, next.Storage, next.Type, v))
		if before, _ := pgtype.EncodeFor(nil, old.Storage, old.Type, row[0]); !bytes.Equal(before, enc) {
			put := table.Spec{Code: table.Put, Table: e.t.ID, Key: key, Fields: []value.Field{{Name: old.Name, Enc: enc}}}
			if value.IsNumber(enc) && value.Equal(before, enc) { // an ordinary put would not replace 5.00 by 5.000
				put.Literal, put.Flags = true, table.Exact
			}
			fn(put)
		}
	})
}

func (e *tableEdit) writeValues(puts *edit.Conversion) {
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
	if c.Generated == "" {
		if strings.Contains(source, "nextval(") { // drawing a value would leave a gap
			x = parseExpression("'0'").Expr
		}
		fill = must(pgtype.EncodeFor(nil, c.Storage, c.Type, e.evaluate(x, c.ForQuery())))
	}
	if name, text := migration.FillNote(c.ID, fill); table.IsValidNote(name, text) {
		e.note(name, text)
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
	for _, at := range e.t.Inputs(parseExpression(source).Expr) {
		c.Inputs = append(c.Inputs, e.t.RecordColumn(e.t.Columns[at]))
	}
	if env := e.Options(e.ctx, e.w).Env; env != nil && env.Zone != nil {
		c.Zone = env.Zone.String()
	}
	return c
}

func (e *tableEdit) noteConversion(c migration.Conversion) {
	e.note(c.Note(e.t.Schema))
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
