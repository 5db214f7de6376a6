package migrating

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/migration"
	"aergo/table/operation"
	"aergo/table/value"
)

// An Order is a cherry-pick or a replay that brings migrations. Their transactions write the rows that their
// author had, and the branch's other rows need a commit before them, and one after.
type Order struct {
	head  state.Tree
	plans []*plan
	// first has the first write of each cell. A row that is added or deleted has the empty field.
	first map[[2]string]operation.Arg
	// removed has the rows that the order deletes without having added them.
	removed []string
	// added has the rows that one commit adds and no other writes, and defined the fields of schemas that
	// each commit sets. The head that it was signed on stands for a commit, since an amended one may have
	// several batches.
	added   map[string]object.Hash
	defined map[definition]bool
}

type definition struct {
	signedOn      object.Hash
	schema, field string
}

// ReadOrder examines the transactions that are about to run on head.
func (s Site) ReadOrder(ctx context.Context, head state.Tree, items []object.Selection) (*Order, error) {
	o, defined := &Order{head: head, first: map[[2]string]operation.Arg{}}, map[string]table.StoredSchema{}
	err := s.eachOperation(ctx, items, func(_ *object.Transaction, op *operation.Op) {
		for i := 0; i < len(op.Fields) && op.Code == operation.Define; i++ {
			if defined[string(op.Key)] == nil {
				defined[string(op.Key)] = table.StoredSchema{}
			}
			defined[string(op.Key)][op.Fields[i].Name] = bytes.Clone(op.Fields[i].Value)
		}
	})
	if err != nil {
		return nil, err
	}
	for _, k := range slices.Sorted(maps.Keys(defined)) {
		old, err := readSchema(ctx, head, []byte(k))
		if err != nil {
			return nil, err
		}
		migrated := table.StoredSchema{}
		maps.Copy(migrated, old)
		maps.Copy(migrated, defined[k])
		maps.DeleteFunc(migrated, func(_ string, enc []byte) bool { return value.Absent(enc) })
		p, err := s.newPlan([]byte(k), migrated, old)
		if err != nil {
			return nil, err
		}
		if len(old) > 0 && len(p.fills)+len(p.conversions) > 0 {
			o.plans = append(o.plans, p)
		}
	}
	if o.plans == nil {
		return o, nil
	}
	o.added, o.defined = map[string]object.Hash{}, map[definition]bool{}
	for i, item := range items {
		batch, err := s.Ledger.Batch(ctx, item.Batch)
		if err != nil {
			return nil, err
		}
		note := func(_ *object.Transaction, op *operation.Op) { o.noteWrites(batch.Mark.Block, op) }
		if err := s.eachOperation(ctx, items[i:i+1], note); err != nil {
			return nil, err
		}
	}
	return o, nil
}

// NeedsMerge reports whether some transactions have a data step, or give a key to a table that head has.
func (s Site) NeedsMerge(ctx context.Context, head state.Tree, items []object.Selection) (bool, error) {
	var schemas [][]byte
	hasDataStep := false
	err := s.eachOperation(ctx, items, func(tx *object.Transaction, op *operation.Op) {
		hasDataStep = hasDataStep || migration.ReadRecord(tx.Extensions).HasDataStep()
		if op.Code == operation.Define && op.Writes(table.KeyField) {
			schemas = append(schemas, bytes.Clone(op.Key))
		}
	})
	if err != nil {
		return false, err
	}
	for _, k := range schemas {
		if _, exists, err := head.Get(ctx, k); err != nil || exists {
			return exists, err
		}
	}
	return hasDataStep, nil
}

func (s Site) eachOperation(ctx context.Context, items []object.Selection, fn func(*object.Transaction, *operation.Op)) error {
	chunks := branch.ChunkReader{Chain: s.Ledger.Chain}
	each := branch.WithOperations(s.Ledger.Runtime, func(t branch.StoredTx, ops []operation.Op) {
		for i := range ops {
			fn(t.Tx, &ops[i])
		}
	})
	for _, item := range items {
		if err := chunks.Each(ctx, item.Batch, []object.Run{{First: item.First, Count: item.Count}}, each); err != nil {
			return err
		}
	}
	return nil
}

func (o *Order) noteWrites(signedOn object.Hash, op *operation.Op) {
	switch row := string(op.Key); {
	case op.Code == operation.Define:
		for _, f := range op.Fields {
			o.defined[definition{signedOn, row, f.Name}] = true
		}
	case op.Code == operation.Insert:
		o.added[row] = signedOn
	case o.added[row] != signedOn:
		delete(o.added, row)
	}
	if op.Code == operation.Del && !o.writes(string(op.Key), "") {
		o.removed = append(o.removed, string(op.Key))
	}
	if op.Code.IsWholeRow() {
		o.first[[2]string{string(op.Key)}] = operation.Arg{}
	}
	for _, f := range op.Fields {
		if at := [2]string{string(op.Key), f.Name}; o.first[at].Name == "" && !op.Code.IsDelta() {
			o.first[at] = operation.Arg{Name: f.Name, Seen: bytes.Clone(f.Seen)}
		}
	}
}

func (o *Order) writes(row, field string) bool {
	_, isWhole := o.first[[2]string{row}]
	return isWhole || o.first[[2]string{row, field}].Name != ""
}

// Prepare returns the writes that give rows their fills beforehand, since a migration may require a value.
func (o *Order) Prepare(ctx context.Context) (effects []execution.Effect, _ error) {
	for _, p := range o.plans {
		fills, columns := cells{}, []string(nil)
		for _, f := range p.fills {
			fills[f.Name], columns = f.Enc, append(columns, table.ColumnField(f.Name))
		}
		err := o.head.Range(ctx, p.span().From, p.span().To, func(k, row []byte) error {
			due := slices.DeleteFunc(slices.Sorted(maps.Keys(fills)), func(field string) bool {
				_, has := table.Lookup(row, field)
				return has || o.writes(string(k), field)
			})
			if len(due) > 0 {
				effects = append(append(effects, write(p.key, cells(p.schema), columns)...), write(string(k), fills, due)...)
				columns = nil
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return effects, nil
}

// Complete returns the writes that convert rows in the state after the order.
func (o *Order) Complete(ctx context.Context, after state.Tree) (effects []execution.Effect, _ error) {
	for _, p := range o.plans {
		now, err := readSchema(ctx, after, []byte(p.key))
		if err != nil {
			return nil, err
		}
		p.conversions = slices.DeleteFunc(p.conversions, func(c migration.Conversion) bool { return now[c.Field] == nil })
		if len(p.conversions) == 0 {
			continue
		}
		if err := o.checkRowsExist(ctx, p); err != nil {
			return nil, err
		}
		err = p.withConverter(ctx, after, func() error {
			found, err := o.completeAdded(ctx, p, after)
			if err != nil {
				return err
			}
			effects = append(effects, found...)
			return o.head.Range(ctx, p.span().From, p.span().To, func(k, row []byte) error {
				found, err := o.completeRow(p, string(k), readCells(row))
				effects = append(effects, found...)
				return err
			})
		})
		if err != nil {
			return nil, err
		}
	}
	return effects, nil
}

// completeAdded converts the rows that the order adds, if their authors have not seen its migrations. They
// then come from different branches.
func (o *Order) completeAdded(ctx context.Context, p *plan, after state.Tree) (effects []execution.Effect, _ error) {
	plans := map[object.Hash]*plan{}
	for _, row := range slices.Sorted(maps.Keys(o.added)) {
		if !strings.HasPrefix(row, string(p.prefix)) {
			continue
		}
		signedOn := o.added[row]
		if plans[signedOn] == nil {
			missed, err := o.planUnseen(ctx, p, signedOn)
			if err != nil {
				return nil, err
			}
			plans[signedOn] = missed
		}
		if len(plans[signedOn].conversions) == 0 {
			continue
		}

		stored, exists, err := after.Get(ctx, []byte(row))
		if err != nil {
			return nil, err
		}
		if !exists {
			continue
		}
		found, err := plans[signedOn].convertRow(row, readCells(stored))
		if err != nil {
			return nil, err
		}
		effects = append(effects, found...)
	}
	return effects, nil
}

// planUnseen returns p with only the conversions of values that a commit neither has seen nor makes.
func (o *Order) planUnseen(ctx context.Context, p *plan, signedOn object.Hash) (*plan, error) {
	parent, err := p.Ledger.Block(ctx, signedOn)
	if err != nil {
		return nil, err
	}
	seen, err := readSchema(ctx, p.Ledger.State(parent), []byte(p.key))
	unseen := *p
	unseen.fills = nil
	unseen.conversions = slices.DeleteFunc(slices.Clone(p.conversions), func(c migration.Conversion) bool {
		return c.IsFill || seen[c.Field] != nil || o.defined[definition{signedOn, p.key, c.Field}]
	})
	return &unseen, err
}

// checkRowsExist fails if the order converts a row that the branch has deleted, which would bring it back.
func (o *Order) checkRowsExist(ctx context.Context, p *plan) error {
	var rows []string
	if slices.ContainsFunc(p.conversions, convertsKey) { // rows move by a deletion and an insertion
		rows = slices.DeleteFunc(slices.Clone(o.removed), func(row string) bool { return !strings.HasPrefix(row, string(p.prefix)) })
	}
	for at, f := range o.first {
		if f.Name != "" && strings.HasPrefix(at[0], string(p.prefix)) && !o.writes(at[0], "") && !operation.SeenMatches(f.Seen, nil) {
			rows = append(rows, at[0])
		}
	}
	slices.Sort(rows)
	for _, row := range slices.Compact(rows) {
		_, exists, err := o.head.Get(ctx, []byte(row))
		if err != nil {
			return err
		}
		if !exists {
			return p.refuse(row, &p.conversions[0], "was deleted")
		}
	}
	return nil
}

func (o *Order) completeRow(p *plan, row string, old cells) ([]execution.Effect, error) {
	for i, c := range p.conversions { // a replay forces its values
		if f := o.first[[2]string{row, c.To.ID}]; f.Name != "" && old[c.To.ID] != nil && !operation.SeenMatches(f.Seen, old[c.To.ID]) {
			return nil, p.refuse(row, &p.conversions[i], changedTwice)
		}
	}
	due := slices.DeleteFunc(p.listColumns(), func(field string) bool { return o.writes(row, field) })
	if len(due) == 0 {
		return nil, nil
	}
	now, err := p.migrate(row, old, nil)
	return write(row, now, slices.DeleteFunc(due, func(field string) bool { return bytes.Equal(now[field], old[field]) })), err
}
