package split

import (
	"context"
	"fmt"
	"slices"

	"aergo/contract/link/handover"
	"aergo/contract/relation"
	"aergo/contract/rule"
	"aergo/contract/vm"
	"aergo/repo"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
)

// source is the table being split, as of one block.
type source struct {
	api    repo.API
	at     string
	table  string
	by     string // the column to split by
	schema *table.Schema
	rows   uint64
	tables []repo.Table // all tables at the block

	rules     []*rule.Rule // the rules to copy
	contracts []string     // the contracts to copy
	notes     []string
}

// sourceAt reads the description of the table that req asks to split, as of the given block. It fails if the
// table cannot be split.
func sourceAt(ctx context.Context, api repo.API, req *Request, block object.Hash) (*source, error) {
	s := &source{api: api, at: block.String(), table: req.Table, by: req.By}
	tables, err := api.Tables(ctx, s.at)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(tables, func(t repo.Table) bool { return t.Name == s.table })
	if at < 0 {
		return nil, fmt.Errorf("table %q: %w", s.table, repo.ErrNoTable)
	}
	s.tables, s.rows = tables, tables[at].Rows
	if s.schema, err = api.Schema(ctx, s.table, s.at); err != nil {
		return nil, err
	}

	t := relation.Of(s.table, s.schema)
	switch set := rule.Of(s.table, s.schema); {
	case s.table == vm.ContractTable || set != nil && vm.New().IsBuiltin(set.By):
		return nil, refuse("run aergo ls to see the other tables", "table %s %s, and cannot be split", s.table, vm.BuiltIn)
	case t == nil:
		return nil, refuse("declare one with aergo schema TABLE --key COLUMN", "table %s has no declared key", s.table)
	case s.by == "":
		s.by = t.Key[0]
	case t.Table.ColumnIndex(s.by) < 0:
		return nil, refuse("run aergo schema TABLE to see the columns", "table %s has no column %q", s.table, s.by)
	}
	return s, s.findDependents(ctx)
}

func (s *source) note(format string, args ...any) {
	s.notes = append(s.notes, fmt.Sprintf(format, args...))
}

// parseTargets validates the targets of a request, and returns a Part for each. It reads no rows.
func (s *source) parseTargets(into []Target) (parts []*Part, err error) {
	column, _ := s.schema.Column(s.by)
	selections := make([]selection, len(into))
	for i, to := range into {
		if selections[i], err = parseSelection(to.Rows, column.Type); err != nil {
			return nil, refuse("write --into FOLDER=VALUE,VALUE or --into FOLDER=FROM..TO", "%s: %v", to.Name, err)
		}
		for j, other := range into[:i] {
			if other.Name == to.Name {
				return nil, refuse("list all its values in one --into", "two ledgers are named %s", to.Name)
			}
			if selections[j].overlaps(selections[i]) {
				return nil, refuse("a range FROM..TO includes FROM but not TO", "a row could belong to both %s and %s", other.Name, to.Name)
			}
		}
		parts = append(parts, &Part{Target: to, isRange: len(selections[i].values) == 0})
		parts[i].Condition = selections[i].condition(s.by)
	}
	return parts, nil
}

// withColumnNames returns a table that looks up fields by column name instead of ID, as needed for rows
// returned by the repository's API.
func withColumnNames(name string, schema *table.Schema) *relation.Table {
	shown := schema.Copy()
	for i := range shown.Columns {
		shown.Columns[i].ID = ""
	}
	return relation.Of(name, shown)
}

func keyOf(row repo.Row) string {
	key, _ := rowkey.Decode(row.Tuple) // a stored key is valid
	return keytext.Format(key)
}

// eachRow calls fn, in key order, for each row that meets the condition of one of parts, the sets of rows
// that move to other ledgers.
func (s *source) eachRow(ctx context.Context, parts []*Part, fn func(*Part, repo.Row) error) error {
	t := withColumnNames(s.table, s.schema)
	conditions := make([]rule.Handover, len(parts))
	for i, p := range parts {
		var err error
		if conditions[i], err = rule.NewHandover(t, p.Name, p.Condition); err != nil {
			return refuse("run aergo schema TABLE to see the column types", "%s: %v", p.Name, err)
		}
	}

	return s.api.Rows(ctx, s.table, s.at, func(row repo.Row) error {
		seen := &relation.Row{Table: t, Tuple: row.Tuple, Data: row.Data}
		for i, p := range parts {
			switch matches, err := conditions[i].Matches(seen); {
			case err != nil:
				return refuse("give the row another value, or split by another column",
					"row %s of %s: cannot evaluate %s: %v", keyOf(row), s.table, p.Condition, err)
			case matches:
				return fn(p, row)
			}
		}
		return nil
	})
}

// measure counts and hashes the rows in each [Part] of a split.
func (s *source) measure(ctx context.Context, parts []*Part) error {
	digests := map[*Part]*handover.Digest{}
	for _, p := range parts {
		digests[p] = &handover.Digest{}
	}
	referrers, err := s.referencedRows(ctx)
	if err != nil {
		return err
	}
	err = s.eachRow(ctx, parts, func(p *Part, row repo.Row) error {
		if by := referrers[string(row.Tuple)]; by != "" {
			return refuse("run aergo schema "+by+" to see the rule, and add --drop-rule to remove it",
				"rows of %s refer to row %s of %s, which would be moved", by, keyOf(row), s.table)
		}
		digests[p].Add(row.Tuple, row.Data)
		return nil
	})
	if err != nil {
		return err
	}

	for _, p := range parts {
		p.Count, p.digest = digests[p].Rows, digests[p].Sum()
		if p.Count == 0 && !p.isRange {
			return refuse("run aergo ls TABLE to see the rows", "no row of %s matches %s", s.table, p.Condition)
		}
	}
	return nil
}
