package sheet

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/rule"
	"aergo/format"
	"aergo/ops/display"
	"aergo/ops/fulltext"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/inputerr"
	"aergo/table/value"
)

// Choice is a value that a column offers.
type Choice struct {
	Text  string `json:"text"`
	Title string `json:"title,omitempty"` // the name of the row that Text refers to
}

// Choices lists the values that a column offers for a search.
type Choices struct {
	Items []Choice `json:"items"`
	More  bool     `json:"more,omitempty"` // further values match
}

// maxChoices limits Choices.Items.
const maxChoices = 50

// findReferences sets References in the columns that alone refer to another table.
func (g *grid) findReferences() {
	if g.Schema == nil || len(g.Schema.Rules) == 0 {
		return
	}
	for _, f := range g.Schema.Rules {
		r, err := rule.Parse(f)
		if err != nil || r.Kind != lang.RuleReferences || len(r.Columns) != 1 {
			continue
		}
		if i := slices.IndexFunc(g.columns, func(c *Column) bool { return c.field == r.Columns[0] }); i >= 0 {
			g.columns[i].References = g.session.schemas.TableName(r.Table)
		}
	}
}

// Choices returns the values that a column offers and that match search: the rows of the table that it refers
// to, including the user's new rows, or else the values of its drop-down list.
func (d *Session) Choices(ctx context.Context, tableName, column, search string) (Choices, error) {
	g, err := d.openGrid(ctx, tableName)
	if err != nil {
		return Choices{}, err
	}
	c, err := g.column(column)
	if err != nil {
		return Choices{}, err
	}
	if c.References == "" {
		return g.listChoices(ctx, c, search)
	}
	return d.referenceChoices(ctx, c.References, search)
}

// listChoices returns the values of a workbook's drop-down list. A value that equals search comes first, and
// then those that begin with it.
func (g *grid) listChoices(ctx context.Context, c *Column, search string) (Choices, error) {
	if _, err := g.session.withResults(ctx, g.Name, true); err != nil {
		return Choices{}, err
	}

	wanted := fulltext.AppendFolded(nil, []byte(search))
	var equal, beginning, others []Choice
	for _, text := range g.results.List(c.Name).Values {
		if enc, err := c.parse(display.Format{}, text, nil); err == nil {
			text = c.formats.Format(nil).Exact(enc) // as the user would type it
		}
		switch folded := fulltext.AppendFolded(nil, []byte(text)); {
		case bytes.Equal(folded, wanted):
			equal = append(equal, Choice{Text: text})
		case bytes.HasPrefix(folded, wanted):
			beginning = append(beginning, Choice{Text: text})
		case bytes.Contains(folded, wanted):
			others = append(others, Choice{Text: text})
		}
	}
	all := slices.Concat(equal, beginning, others)
	return Choices{Items: append([]Choice{}, all[:min(len(all), maxChoices)]...), More: len(all) > maxChoices}, nil
}

func (d *Session) referenceChoices(ctx context.Context, tableName, search string) (Choices, error) {
	out := Choices{Items: []Choice{}}
	b, err := d.newWindowBuilder(ctx, tableName)
	if err != nil || b.keyColumns != 1 {
		return out, err
	}
	g := b.grid
	key := slices.IndexFunc(g.columns, func(c *Column) bool { return c.Key })
	title := slices.IndexFunc(g.columns, func(c *Column) bool { return c.Title })

	view := View{Search: search, searched: [2]string{g.columns[key].Name, g.columns[max(title, 0)].Name}}
	ids, total, err := b.selectRows(ctx, Request{View: view, Count: maxChoices})
	if err != nil {
		return out, err
	}
	filter, err := g.newRowFilter(view)
	if err != nil {
		return out, err
	}
	out.More = total > len(ids)

	typed, _ := g.columns[key].parse(g.columns[key].typingFormat(nil, false), search, nil) // other texts are no key
	tuple, stored, err := g.rowWithKey(ctx, typed)
	if err != nil {
		return out, err
	}
	if stored != nil { // it is offered first, so that typing 1 does not choose 10
		ids = slices.Insert(ids, 0, hex.EncodeToString(tuple))
	}
	for _, id := range append(ids, b.tail...) {
		row, values, err := b.committedRow(ctx, id)
		if err != nil {
			return out, err
		}
		if c := b.mine[id]; c != nil {
			row.Hidden, values = row.Hidden || c.Kind == Deleted, b.overlay(values, c)
		}
		choice := Choice{Text: g.columns[key].text(values[key])}
		if title >= 0 && isTypable(values[title]) {
			choice.Title = g.columns[title].text(values[title])
		}
		if !row.Hidden && choice.Text != "" && filter.matches(nil, values) && !slices.Contains(out.Items, choice) {
			out.Items = append(out.Items, choice)
		}
	}
	return out, nil
}

// rowWithKey returns the committed row, or nil, that has an encoded value in the table's only key column.
func (g *grid) rowWithKey(ctx context.Context, enc []byte) (tuple, stored []byte, err error) {
	key := g.columns[slices.IndexFunc(g.columns, func(c *Column) bool { return c.Key })]
	if part, ok := format.KeyOf(key.declared.Type, enc); ok {
		tuple = rowkey.Append(nil, part)
		stored, err = g.storedRow(ctx, g.session.head.ID, tuple)
	}
	return tuple, stored, err
}

// nameReferences sets row.Names. A partial clone may lack the other table, and then shows only keys.
func (g *grid) nameReferences(ctx context.Context, row *Row, values [][]byte) error {
	for i, c := range g.columns {
		if c.References == "" || isEmpty(values[i]) {
			continue
		}
		name, err := g.session.titleOf(ctx, c.References, values[i])
		if err != nil && !plumbing.IsLacking(err) && !errors.Is(err, plumbing.ErrOtherTable) && !errors.Is(err, query.ErrNoTable) {
			return err
		}
		if name != "" {
			row.Names[i] = name
		}
	}
	return nil
}

// titleOf returns the title of the committed row whose key is the encoded value key, or "".
func (d *Session) titleOf(ctx context.Context, tableName string, key []byte) (string, error) {
	g, err := d.openGrid(ctx, tableName)
	if err != nil || g.keyColumns != 1 {
		return "", err
	}
	title := slices.IndexFunc(g.columns, func(c *Column) bool { return c.Title })
	if title < 0 {
		return "", nil
	}
	_, stored, err := g.rowWithKey(ctx, key)
	enc, _ := table.Lookup(stored, g.columns[title].field)
	text, _ := value.AsText(enc)
	return inputerr.Abbreviate(string(text)), err
}
