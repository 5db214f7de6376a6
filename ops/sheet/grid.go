package sheet

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"aergo/format"
	"aergo/ops/display"
	"aergo/ops/importer/change"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/recalc"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/keytext"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// sampleRows is the number of rows that are read to find the undeclared fields of a table.
const sampleRows = 1000

// grid is a table at the head of the session's branch, with the columns that its sheet shows.
type grid struct {
	*query.TableReader
	session    *Session
	formats    *display.Table
	columns    []*Column
	keyColumns int // number of key columns among columns
	keyless    bool
	mayLoseKey bool            // the key is a guess that the user's draft can disprove
	counters   change.Counters // by field name
	fileOrder  fileOrder       // set by newWindowBuilder
	results    *recalc.Table   // set by withResults, and for edits
}

// openGrid opens a table by its name or its ID. An open page uses the ID, which outlasts a rename.
func (d *Session) openGrid(ctx context.Context, name string) (*grid, error) {
	name = d.schemas.TableName(name)
	if g, known := d.grids[name]; known {
		return g, nil
	}
	t, err := d.reader.Table(ctx, name, d.head.ID.String())
	if err != nil {
		return nil, err
	}

	g := &grid{TableReader: t, session: d}
	found, err := g.findColumns(ctx)
	if err != nil {
		return nil, err
	}
	if g.formats, err = d.cache.formats.At(d.reader, d.head.ID.String()).Table(ctx, name); err != nil {
		return nil, err
	}

	g.arrangeColumns(found)
	g.findGuesses(ctx)
	g.findReferences()
	d.grids[name] = g
	return g, nil
}

// findColumns returns the key columns, the declared columns, and any other fields that occur in the first
// rows.
func (g *grid) findColumns(ctx context.Context) ([]format.Column, error) {
	schema := g.Schema.Copy()
	declared := format.ShownColumns(schema)
	if len(schema.Key) > 0 && !schema.IsOpen() {
		return declared, nil
	}

	var scan format.ColumnScan
	c := g.Rows(ctx)
	for ok, n := c.Seek(nil, nil), 0; ok && n < sampleRows; ok, n = c.Next(), n+1 {
		if err := scan.Observe(c.Tuple(), c.Data()); err != nil {
			return nil, err
		}
	}

	for _, seen := range scan.Columns(schema.Key) {
		isStated := slices.ContainsFunc(declared, func(c format.Column) bool { return c.Name == seen.Name && c.Key == seen.Key })
		if !isStated {
			declared = append(declared, seen)
		}
	}
	return declared, c.Err()
}

// arrangeColumns sets g.columns, in the order and with the formats that they have in the working file.
func (g *grid) arrangeColumns(found []format.Column) {
	schema := g.Schema.Copy()
	g.keyless = hiddenkey.Is(schema.Key)
	g.counters.Columns = map[string]bool{}
	var fields []*Column
	title := g.formats.TitleColumn()
	places := map[*Column]int{}
	for i, f := range found {
		declared, ok := schema.Column(f.Name)
		if !ok {
			declared = table.Column{Name: f.Name}
		}
		c := &Column{Name: f.Name, Type: f.Type.String(), Key: f.Key, Counter: declared.Counter, declared: declared, field: declared.Field()}
		g.counters.Columns[c.field] = c.Counter
		c.formats = g.formats.Column(f.Name)
		c.Title = !f.Key && f.Name == title
		c.hasFormats = c.formats.HasFormats()
		if f.Type == value.TypeBool {
			c.Checkbox = []string{c.text(value.AppendBool(nil, false)), c.text(value.AppendBool(nil, true))}
		}
		places[c] = i

		switch {
		case !f.Key:
			fields = append(fields, c)
		case !g.keyless:
			c.keyIndex = len(g.columns)
			g.columns = append(g.columns, c)
		}
	}

	for _, c := range g.columns { // the default name of an undeclared key column may clash with a field
		if slices.ContainsFunc(fields, func(f *Column) bool { return f.Name == c.Name }) {
			c.Name, c.field = "("+c.Name+")", "("+c.Name+")"
		}
	}
	g.keyColumns = len(g.columns)
	g.columns = append(g.columns, fields...)
	slices.SortStableFunc(g.columns, func(a, b *Column) int {
		return cmp.Or(cmp.Compare(a.formats.Position, b.formats.Position), cmp.Compare(places[a], places[b]))
	})
}

func (g *grid) column(name string) (*Column, error) {
	if at := slices.IndexFunc(g.columns, func(c *Column) bool { return c.Name == name }); at >= 0 {
		return g.columns[at], nil
	}
	return nil, userErrorf("aergo schema "+g.Name+" lists the columns", "table %s has no column %.100q", g.Name, name)
}

// cacheName identifies the table with its columns and their formats, at any commit of the branch.
func (g *grid) cacheName() string {
	name := fmt.Appendf(nil, "%s %q %s", g.session.branchID, g.Name, g.formats.Form)
	for _, c := range g.columns {
		name = fmt.Appendf(name, " %q %t %d %#v", c.field, c.Key, c.keyIndex, c.declared)
	}
	return string(name)
}

// tree returns the state at the head, and the prefix of the table's state keys.
func (g *grid) tree() (state.Tree, []byte) {
	tree, span := g.State()
	return tree, slices.Clip(span.From)
}

// storedRow returns the encoded fields of a row as of block at, or nil if the row or the block is missing.
func (g *grid) storedRow(ctx context.Context, at object.Hash, tuple []byte) ([]byte, error) {
	tree, prefix := g.tree()
	if then, known := g.session.states[at]; known {
		tree = then
	} else if at != g.session.head.ID {
		then, err := g.session.reader.State(ctx, at.String())
		if errors.Is(err, plumbing.ErrNoRevision) || plumbing.IsLacking(err) {
			return nil, nil // the values that the author saw are unknown, so every cell clashes
		}
		if err != nil {
			return nil, err
		}
		tree, g.session.states[at] = then.Tree, then.Tree
	}

	row, _, err := tree.Get(ctx, append(prefix, tuple...))
	return row, err
}

// values returns the value of each column in a row.
func (g *grid) values(tuple, row []byte) ([][]byte, error) {
	return g.newRowDecoder(nil).decode(tuple, row)
}

// rowDecoder decodes stored rows into the values of selected columns. It is not safe for concurrent use.
type rowDecoder struct {
	columns []*Column
	keyed   []int // indexes of the wanted key columns
	stored  []int // indexes of the other wanted columns, in stored field order

	key    []rowkey.Component
	values [][]byte
}

// newRowDecoder returns a decoder for the wanted columns, or for all columns if wanted is nil.
func (g *grid) newRowDecoder(wanted []bool) *rowDecoder {
	d := &rowDecoder{columns: g.columns, values: make([][]byte, len(g.columns))}
	for i, c := range g.columns {
		switch {
		case wanted != nil && !wanted[i]:
		case c.Key:
			d.keyed = append(d.keyed, i)
		default:
			d.stored = append(d.stored, i)
		}
	}
	slices.SortFunc(d.stored, func(a, b int) int { return cmp.Compare(g.columns[a].field, g.columns[b].field) })
	return d
}

// decode returns the value of each column. A value is empty if the column is not wanted or the row lacks it.
// The values are valid until the next call.
func (d *rowDecoder) decode(tuple, row []byte) (_ [][]byte, err error) {
	if len(d.keyed) > 0 {
		if d.key, err = rowkey.AppendDecoded(d.key[:0], tuple); err != nil {
			return nil, err
		}
	}
	for _, i := range d.keyed {
		d.values[i] = d.values[i][:0]
		if part := d.columns[i].keyIndex; part < len(d.key) {
			if d.values[i], err = format.ValueOf(d.values[i], d.key[part]); err != nil {
				return nil, err
			}
		}
	}

	fields := rowcodec.CursorOf(row)
	more := fields.Next()
	for _, i := range d.stored {
		name := d.columns[i].field
		for more && string(fields.Name) != name && string(fields.Name) < name {
			more = fields.Next()
		}
		d.values[i] = nil
		if more && string(fields.Name) == name {
			d.values[i] = fields.Value
		}
	}
	return d.values, nil
}

func tupleOf(id string) ([]byte, error) {
	tuple, err := hex.DecodeString(id)
	if err == nil {
		_, err = rowkey.Decode(tuple)
	}
	if err != nil || len(tuple) == 0 || hex.EncodeToString(tuple) != id {
		return nil, userErrorf("use the id from the sheet route, or new-NAME for a new row", "%.100q is not a row id", id)
	}
	return tuple, nil
}

// keyText returns the text form of an encoded key.
func keyText(tuple []byte) string {
	key, err := rowkey.Decode(tuple)
	if err != nil || len(key) == 0 {
		return ""
	}
	return keytext.Format(key)
}
