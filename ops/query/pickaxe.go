package query

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/migration"
	"aergo/table/value"
)

// A pickaxe finds the commits that change how often a table has a text. It reads a row as a line of CSV
// without quotes, so that a text may span cells, as it may in git. The names of the columns are a line too.
//
// Rows that two states share have the text equally often, so only the others are read. The exception is a
// commit that changes the columns, and with them all lines.
type pickaxe struct {
	repo        *plumbing.Repository
	scope       scope
	text        []byte
	ignoresCase bool
	skipsMerges bool
	skipsHidden bool
	line        []byte // scratch
}

// newPickaxe returns the pickaxe of a request. only is nil for all tables.
func newPickaxe(r *plumbing.Repository, req LogRequest, only *scope) *pickaxe {
	p := &pickaxe{repo: r, text: []byte(req.Text), ignoresCase: req.IgnoresCase, skipsMerges: req.Merged, skipsHidden: only == nil}
	if p.ignoresCase {
		p.text = bytes.ToLower(p.text)
	}
	if only != nil {
		p.scope = *only
		return p
	}
	p.scope = rowsScope(r)
	p.scope.spans = append(p.scope.spans, migration.SchemaSpan())
	return p
}

// findTables returns the names of the tables in which a has changed how often the text occurs.
//
// A shallow clone may have a merged commit without its state. The commit then matches if its merge does,
// since it may be the one.
func (p *pickaxe) findTables(ctx context.Context, a *ancestor) ([]string, error) {
	if p.skipsMerges && !a.Absorbed.IsZero() {
		if isAlone, err := plumbing.LacksBody(ctx, p.repo.Loaded(), a.Absorbed); err != nil || !isAlone {
			return nil, err
		}
	}
	names, err := p.compare(ctx, a.Block)
	if plumbing.IsLacking(err) && !a.isOnChain() {
		names, err = p.compare(ctx, a.via)
	}
	return names, plumbing.IgnoreLacking(err)
}

// A side is the state before or after a block.
type side struct {
	tree    state.Tree
	schemas *Schemas
	sign    int
}

// compare returns the tables in which the text's count differs between b and its first parent.
func (p *pickaxe) compare(ctx context.Context, b branch.Block) (names []string, _ error) {
	if b.Parent.IsZero() {
		return nil, nil
	}
	l := p.repo.Loaded()
	parent, err := l.Block(ctx, b.Parent)
	if err != nil {
		return nil, err
	}
	sides := [2]side{{tree: l.State(parent), sign: -1}, {tree: l.State(b), sign: 1}}
	for i := range sides {
		sides[i].schemas = pastSchemas(ctx, l, sides[i].tree)
	}

	growth, redefined := map[string]int{}, []string(nil)
	err = p.scope.diff(ctx, sides[0].tree, sides[1].tree, func(k, old, new []byte) error {
		kind, id, tuple, err := rowkey.Split(k)
		if err != nil || p.skipsHidden && (IsHidden(id) || id == TrackedFilesTable) || p.repo.CheckCanRead(id) != nil {
			return err
		}
		if kind == rowkey.KindSchema {
			redefined = append(redefined, id)
			return nil
		}
		for i, row := range [...][]byte{old, new} {
			n, err := p.countInRow(ctx, sides[i].schemas, id, tuple, row)
			if err != nil {
				return err
			}
			growth[id] += sides[i].sign * n
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, id := range redefined {
		if growth[id], err = p.recount(ctx, sides, id, growth[id]); err != nil {
			return nil, err
		}
	}

	for _, id := range slices.Sorted(maps.Keys(growth)) {
		if growth[id] != 0 {
			names = append(names, sides[1].schemas.TableName(id))
		}
	}
	return names, nil
}

// recount returns by how much the count has grown in a table whose schema has changed. inRows is its growth
// in the rows that differ.
func (p *pickaxe) recount(ctx context.Context, sides [2]side, id string, inRows int) (int, error) {
	var fields [2][]string
	inHeadings := 0
	for i, s := range sides {
		schema, err := s.schemas.Of(id)
		if err != nil {
			return 0, err
		}
		p.line = p.line[:0]
		for _, c := range searchedColumns(schema) {
			fields[i] = append(fields[i], c.Field())
			if c.Name != LineTextField {
				p.line = append(append(p.line, c.Name...), ',')
			}
		}
		inHeadings += s.sign * p.countInLine()
	}
	if slices.Equal(fields[0], fields[1]) {
		return inHeadings + inRows, nil
	}

	span, inRows := tableScope(id).spans[0], 0
	for _, s := range sides {
		err := s.tree.Range(ctx, span.From, span.To, func(k, row []byte) error {
			n, err := p.countInRow(ctx, s.schemas, id, k[len(span.From):], row)
			inRows += s.sign * n
			return err
		})
		if err != nil {
			return 0, err
		}
	}
	return inHeadings + inRows, nil
}

// searchedColumns returns the columns that a table's file shows.
func searchedColumns(schema *table.Schema) []table.Column {
	switch {
	case schema == nil:
		return nil
	case slices.Equal(schema.Key, []string{LinePlaceColumn}):
		return []table.Column{{Name: LineTextField}}
	case hiddenkey.Is(schema.Key):
		return slices.DeleteFunc(slices.Clone(schema.Columns), func(c table.Column) bool { return c.Name == hiddenkey.Column })
	}
	return schema.Columns
}

// countInRow counts the text in a stored row, which is nil if it does not exist.
func (p *pickaxe) countInRow(ctx context.Context, schemas *Schemas, id string, tuple, row []byte) (int, error) {
	if row == nil {
		return 0, nil
	}
	schema, err := schemas.Of(id)
	if err != nil {
		return 0, err
	}
	key, err := rowkey.Decode(tuple)
	if err != nil {
		return 0, err
	}
	var keyNames []string
	if schema != nil {
		keyNames = schema.Key
	}

	p.line, row = p.line[:0], schema.Show(row)
	for _, part := range key[min(len(key), len(keyNames)):] { // the parts that have no column
		p.line = append(append(p.line, part.String()...), ',')
	}
	columns := searchedColumns(schema)
	for i := range columns {
		if at := slices.Index(keyNames, columns[i].Name); at >= 0 && at < len(key) {
			p.line = append(append(p.line, key[at].String()...), ',')
			continue
		}
		cell, _ := table.Lookup(row, columns[i].Name)
		if err := p.appendCell(ctx, cell); err != nil {
			return 0, err
		}
	}
	for name, cell := range table.Fields(row) {
		if _, isColumn := schema.Column(string(name)); isColumn {
			continue
		}
		if err := p.appendCell(ctx, cell); err != nil {
			return 0, err
		}
	}
	return p.countInLine(), nil
}

func (p *pickaxe) appendCell(ctx context.Context, enc []byte) error {
	enc, err := Of(p.repo).ReadValue(ctx, enc)
	if value.KindOf(enc) != value.KindNull {
		p.line = value.AppendPlain(p.line, enc)
	}
	p.line = append(p.line, ',')
	return err
}

// countInLine counts the text in p.line, in which a comma follows each cell.
func (p *pickaxe) countInLine() int {
	line := bytes.TrimSuffix(p.line, []byte(","))
	if p.ignoresCase {
		line = bytes.ToLower(line)
	}
	return bytes.Count(line, p.text)
}
