package display

import (
	"bytes"
	"cmp"
	"context"

	"aergo/branch"
	"aergo/ops/query"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/keytext"
	"aergo/table/reserved"
	"aergo/table/rowname"
	"aergo/table/value"
)

func (t *Table) look(tuple []byte) rowname.Look {
	return rowname.Look{
		Compare: t.CompareColumns,
		Show:    func(f value.Field) string { return t.Column(f.Name).Format(tuple).Shown(f.Enc) },
	}
}

// TitleColumn returns the column whose texts name the table's rows for people, or "" if there is none.
func (t *Table) TitleColumn() string { return t.look(nil).TitleColumn(t.Schema) }

// RowName returns what people call the row with a key and some fields. Its values look as they do in the
// table's file. Leave out a field that must not name the row, such as one in conflict.
func (t *Table) RowName(key []rowkey.Component, fields []value.Field) rowname.Name {
	return t.look(rowkey.Append(nil, key...)).Name(t.Schema, key, fields)
}

// namingTable returns a table with the formats that the names of its rows need. Only a row with a hidden key
// is named by numbers. If the formats cannot be read, its name shows them plain.
func (c *Cache) namingTable(schema *table.Schema, read func() (formSource, error)) *Table {
	t := &Table{Schema: schema}
	if schema == nil || !hiddenkey.Is(schema.Key) {
		return t
	}
	if source, err := read(); err == nil {
		_ = c.fill(t, source)
	}
	return t
}

// ForNames returns the table with an ID at a block, for its method RowName. The schema may be nil.
func ForNames(ctx context.Context, l *branch.Ledger, at branch.Block, id string, schema *table.Schema) *Table {
	return new(Cache).namingTable(schema, func() (formSource, error) {
		source := formSource{
			isTable: func(known string) bool { return known == id },
			load:    func(enc []byte) ([]byte, error) { return value.Whole(ctx, l.Objects, enc) },
		}
		prefix := rowkey.TablePrefix(query.TrackedFilesTable)
		err := branch.NewOverlay(ctx, l.Runtime, l.State(at)).Rows(prefix, func(key, row []byte) (more bool, _ error) {
			source.files = append(source.files, newTrackedFile(key[len(prefix):], bytes.Clone(row)))
			return true, nil
		})
		return source, err
	})
}

// Rows reads rows and schemas at any revision. The API implements it.
type Rows interface {
	Get(ctx context.Context, table, key, at string) (query.Row, error)
	Schema(ctx context.Context, table, at string) (*table.Schema, error)
	Rows(ctx context.Context, table, at string, fn func(query.Row) error) error
	Tables(ctx context.Context, at string) ([]query.Table, error)
	ReadValue(ctx context.Context, enc []byte) ([]byte, error)
}

// Namer names the rows of a revision for programs that have only the API. It is not safe for concurrent use.
type Namer struct {
	rows    Rows
	cache   *Cache
	rev     string
	schemas map[string]*table.Schema
	tables  map[string]*Table
	ahead   readAhead
}

// NewNamer returns a Namer for a revision.
func NewNamer(rows Rows, rev string) *Namer {
	return &Namer{rows: rows, cache: &Cache{}, rev: rev, schemas: map[string]*table.Schema{}, tables: map[string]*Table{}}
}

func (n *Namer) schema(ctx context.Context, tableName string) *table.Schema {
	schema, ok := n.schemas[tableName]
	if !ok {
		schema, _ = n.rows.Schema(ctx, tableName, n.rev) // without it, the key names the row
		n.schemas[tableName] = schema
	}
	return schema
}

// table returns a table with the formats for the names of its rows.
func (n *Namer) table(ctx context.Context, tableName string) *Table {
	if t, ok := n.tables[tableName]; ok {
		return t
	}
	isTable := func(id string) bool {
		schema := n.schema(ctx, id)
		return schema != nil && cmp.Or(schema.Name, id) == tableName
	}
	n.tables[tableName] = n.cache.namingTable(n.schema(ctx, tableName), func() (formSource, error) {
		source := formSource{isTable: isTable, load: func(enc []byte) ([]byte, error) { return n.rows.ReadValue(ctx, enc) }}
		err := n.rows.Rows(ctx, query.TrackedFilesTable, n.rev, func(r query.Row) error {
			source.files = append(source.files, newTrackedFile(r.Tuple, bytes.Clone(r.Data)))
			return nil
		})
		return source, err
	})
	return n.tables[tableName]
}

// HidesKey reports whether a table has hidden keys.
func (n *Namer) HidesKey(ctx context.Context, tableName string) bool {
	schema := n.schema(ctx, tableName)
	return schema != nil && hiddenkey.Is(schema.Key)
}

// RowName returns what people call a row.
func (n *Namer) RowName(ctx context.Context, tableName string, key []rowkey.Component) rowname.Name {
	if name, ok := n.findAhead(ctx, tableName, key); ok {
		return name
	}
	var fields []value.Field
	if row, err := n.rows.Get(ctx, tableName, keytext.Format(key), n.rev); err == nil {
		fields = row.Fields
	}
	return n.table(ctx, tableName).RowName(key, fields)
}

// DifferenceName returns the name of a row that differs between an earlier revision and that of n.
func (n *Namer) DifferenceName(ctx context.Context, d query.Difference) rowname.Name {
	if d.Kind == query.Changed {
		if name, ok := n.findAhead(ctx, d.Table, d.Key); ok {
			return name
		}
	}
	fields := FieldsOf(d, func(key string) (query.Row, error) { return n.rows.Get(ctx, d.Table, key, n.rev) })
	t := *n.table(ctx, d.Table)
	if n.HasHiddenKey(ctx, d) && !n.HidesKey(ctx, d.Table) {
		t.Schema = t.Schema.Copy()
		t.Schema.Key = []string{hiddenkey.Column}
	}
	return t.RowName(d.Key, fields)
}

// HasHiddenKey reports whether a row that differs has a hidden key. Its table may have another key by now.
func (n *Namer) HasHiddenKey(ctx context.Context, d query.Difference) bool {
	if len(d.Key) != 1 || d.Key[0].Type() != rowkey.TypeText {
		return false
	}
	key := d.Key[0].String()
	from, to := hiddenkey.Find(key)
	return from == 0 && to == len(key) && (d.Kind == query.Removed || n.HidesKey(ctx, d.Table))
}

// FieldsOf returns all fields of the row that d describes: its current values, or its last values if it was
// removed.
func FieldsOf(d query.Difference, get func(key string) (query.Row, error)) (fields []value.Field) {
	if d.Kind == query.Changed {
		row, _ := get(keytext.Format(d.Key)) // on error, use only the difference's fields
		fields = row.Fields
	}
	for _, f := range d.Fields {
		switch {
		case d.Kind == query.Added:
			fields = append(fields, value.Field{Name: f.Name, Enc: f.New})
		case IsBlank(f.New):
			fields = append(fields, value.Field{Name: f.Name, Enc: f.Old})
		}
	}
	return fields
}

// IsInternal reports whether aergo maintains a table for its own use, such as aergo-files or aergo.contracts.
func IsInternal(table string) bool { return reserved.IsTable(table) }
