package shape

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"aergo/format"
	"aergo/repo"
	"aergo/table"
	"aergo/table/keytext"
)

// PendingSummary counts the uncommitted transactions that a command has added.
type PendingSummary struct {
	Branch       string `json:"branch"`
	Transactions uint64 `json:"transactions"`
	Unchanged    uint64 `json:"unchanged"`
	Pending      uint64 `json:"pending"`
	// Grown lists the columns whose type was widened because a value did not fit.
	Grown []WidenedColumn `json:"grown,omitempty"`
	// Exceptions are the values that did not fit their columns, and are stored as text.
	Exceptions []Exceptions `json:"exceptions,omitempty"`
	Counters   []Counter    `json:"counters,omitempty"`
}

// WidenedColumn is a column whose type was widened.
type WidenedColumn struct {
	Table  string `json:"table"`
	Column string `json:"column"`
	From   string `json:"from"`
	To     string `json:"to"`
}

// RowKey names a row.
type RowKey struct {
	Table string          `json:"table"`
	Key   json.RawMessage `json:"key"`
}

// OfPendingSummary returns the JSON form of a summary of pending transactions.
func OfPendingSummary(p repo.PendingSummary) PendingSummary {
	return PendingSummary{
		Branch: string(p.Branch), Transactions: p.Transactions, Unchanged: p.Unchanged, Pending: p.Pending,
		Grown: mapOrNil(p.Grown, ofWidenedColumn), Exceptions: OfExceptions(p.Exceptions), Counters: OfCounters(p.Counters),
	}
}

func ofWidenedColumn(g repo.WidenedColumn) WidenedColumn {
	return WidenedColumn{g.Table, g.Column, g.From.String(), g.To.String()}
}

// SchemaNotes returns a message, with a remedy, for each problem that concurrent changes have left in a
// table: clashing column names, and keys that are spelled in two ways.
func SchemaNotes(ctx context.Context, r repo.Reader, tableName, at string, s *table.Schema) ([]string, error) {
	var notes []string
	for _, c := range s.Columns {
		if c.Wants != "" {
			notes = append(notes, fmt.Sprintf("column %s cannot be named %s, because another column has that name; run aergo schema %s --rename %s=NAME",
				c.Name, c.Wants, tableName, c.Name))
		}
	}
	keys, err := r.DoubledKeys(ctx, tableName, at)
	if err != nil || len(keys) == 0 {
		return notes, err
	}
	names := mapSlice(keys, keytext.Format)
	return append(notes, fmt.Sprintf("two rows have the same key, spelled differently: %s; to combine them, run aergo schema %s --merge-keys",
		strings.Join(names, ", "), tableName)), nil
}

// NameFields updates the table and field names in exclusions to the names that these tables and fields have
// now.
func NameFields(ctx context.Context, r repo.Reader, list []repo.Exclusion) {
	schemas := map[string]*table.Schema{}
	for i := range list {
		x := &list[i]
		if _, known := schemas[x.Table]; !known && x.Table != "" {
			schemas[x.Table], _ = r.Schema(ctx, x.Table, "") // without a schema, the stored names are kept
		}
		schema := schemas[x.Table]
		if schema != nil && schema.Name != "" {
			x.Table = schema.Name
		}
		if x.Field == "" || len(x.Key) == 0 {
			continue
		}
		nameOf := func(field string) string {
			if c, ok := schema.For(field); ok {
				return c.Name
			}
			return field
		}
		x.Field = nameOf(x.Field)
		for j, field := range x.OtherFields {
			x.OtherFields[j] = nameOf(field)
		}
	}
}

// OtherColumns appends to columns the fields that occur in rows but not in the schema. Such fields were
// written before the schema existed, or on another branch.
func OtherColumns(columns []format.Column, rows func(fn func(repo.Row) error) error) ([]format.Column, error) {
	known := make(map[string]bool, len(columns))
	for _, c := range columns {
		known[c.Name] = true
	}
	err := rows(func(row repo.Row) error {
		for name := range table.Fields(row.Data) {
			if !known[string(name)] {
				known[string(name)] = true
				columns = append(columns, format.Column{Name: string(name), Position: len(columns)})
			}
		}
		return nil
	})
	return columns, err
}
