package migrating

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
	"aergo/table/migration"
	"aergo/table/value"
)

// A migration converts the rows that a table shows, and not those that an open conflict lists beside them.
// These are stale: they stay in the old units, and so must not be chosen.

// Listed is a value or a whole row that an open conflict lists, and that the table does not show.
type Listed struct {
	Row, Cell string // the state key, and the field that is in conflict
	By        cellmerge.Tx
	Values    []value.Field
}

// CheckListed returns a *RowError if one of all has been listed since before a conversion of its column.
// It skips the columns named in replaced.
func (s Site) CheckListed(ctx context.Context, head branch.Block, all []Listed, replaced []value.Field) error {
	byTable := map[string][]Listed{}
	var tables []string
	for _, x := range all {
		kind, name, _, err := key.Split([]byte(x.Row))
		if err != nil || kind != key.KindRow {
			continue
		}
		if byTable[name] == nil {
			tables = append(tables, name)
		}
		byTable[name] = append(byTable[name], x)
	}

	for _, name := range tables {
		k, err := key.Schema(name)
		if err != nil {
			return err
		}
		schema, err := readSchema(ctx, s.Ledger.State(head), k)
		if err != nil {
			return err
		}
		for _, c := range migration.NewConversions(schema, nil) {
			column, _ := schema.Column(c.To.ID)
			isReplaced := slices.ContainsFunc(replaced, func(f value.Field) bool { return f.Name == column.Name })
			if c.IsFill || c.IsCast() || column.Dropped || isReplaced {
				continue
			}
			search := staleSearch{Site: s, schema: k, conversion: &c, hasConversion: map[object.Hash]bool{}}
			if err := search.check(ctx, head, byTable[name]); err != nil {
				return err
			}
		}
	}
	return nil
}

// staleSearch looks for listed values that have missed one conversion.
type staleSearch struct {
	Site
	schema        []byte // its state key
	conversion    *migration.Conversion
	hasConversion map[object.Hash]bool // by block
}

// check walks back from head to the blocks just before the conversion, and fails if one of them lists a
// suspect. Most conversions are older than the values' authors, which spares the walk.
func (s staleSearch) check(ctx context.Context, head branch.Block, all []Listed) error {
	suspects, err := s.findSuspects(ctx, all)
	if err != nil || suspects == nil {
		return err
	}
	isQueued := map[object.Hash]bool{{}: true}
	for queue := []object.Hash{head.ID}; len(queue) > 0; queue = queue[1:] {
		b, err := s.Ledger.Block(ctx, queue[0])
		if err != nil {
			return err
		}
		isConverted, err := s.isConverted(ctx, b.ID)
		if err == nil && !isConverted {
			err = s.checkUnlisted(ctx, b, suspects)
		}
		if err != nil {
			return err
		}
		for _, parent := range [...]object.Hash{b.Parent, b.Absorbed} {
			if isConverted && !isQueued[parent] {
				isQueued[parent], queue = true, append(queue, parent)
			}
		}
	}
	return nil
}

// findSuspects returns those of all that have a value in the column, from an author without the conversion.
// A merge may have converted such a value before it was listed.
func (s staleSearch) findSuspects(ctx context.Context, all []Listed) (suspects []Listed, _ error) {
	isConcerned := func(f value.Field) bool {
		return f.Name == s.conversion.To.ID && !value.Absent(f.Enc) && value.KindOf(f.Enc) != value.KindNull
	}
	signedOn := map[object.Hash]object.Hash{}
	for _, x := range all {
		if x.By == (cellmerge.Tx{}) || !slices.ContainsFunc(x.Values, isConcerned) {
			continue
		}
		if signedOn[x.By.Batch].IsZero() {
			batch, err := s.Ledger.Batch(ctx, x.By.Batch)
			if err != nil {
				return nil, err
			}
			signedOn[x.By.Batch] = batch.Mark.Block
		}
		isConverted, err := s.isConverted(ctx, signedOn[x.By.Batch])
		if err != nil {
			return nil, err
		}
		if !isConverted {
			suspects = append(suspects, x)
		}
	}
	return suspects, nil
}

func (s staleSearch) isConverted(ctx context.Context, block object.Hash) (bool, error) {
	if has, isKnown := s.hasConversion[block]; isKnown {
		return has, nil
	}
	b, err := s.Ledger.Block(ctx, block)
	if err != nil {
		return false, err
	}
	schema, err := readSchema(ctx, s.Ledger.State(b), s.schema)
	s.hasConversion[block] = schema[s.conversion.Field] != nil
	return s.hasConversion[block], err
}

func (s staleSearch) checkUnlisted(ctx context.Context, b branch.Block, suspects []Listed) error {
	records, err := conflicts.Open(ctx, s.Ledger.State(b))
	if err != nil {
		return err
	}
	for _, x := range suspects {
		if slices.ContainsFunc(records.Row(x.Row).Open[x.Cell], func(a cellmerge.Alternative) bool { return a.By == x.By }) {
			const problem = "was in conflict at the time, so its other value has missed that"
			return &RowError{Row: x.Row, Schema: string(s.schema), Conversion: s.conversion, Problem: problem}
		}
	}
	return records.Err()
}
