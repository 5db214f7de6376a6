package merging

import (
	"errors"
	"slices"

	"aergo/branch"
	"aergo/ops/edit"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/migration"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// If both sides of a merge have given a table hidden keys, each has created every row anew, and the merge
// would take the two for rivals unless they are identical. So both sides first get the same merged rows. A
// row in which both have changed a cell stays as it is, and conflicts.

// alignedRows returns the operations for the target and for the source, which both have the merge base's
// keys.
func (k *keySetter) alignedRows(target, source branch.Block) (ops [2][]table.Spec, err error) {
	for i, t := range k.tables {
		if t.isDoubleReturn() {
			if err := k.alignReturned(&k.tables[i], &ops); err != nil {
				return ops, err
			}
			continue
		}
		if !t.oursRekeyed || !t.theirsRekeyed || !hiddenkey.Is(t.ours.Key) || !hiddenkey.Is(t.theirs.Key) {
			continue
		}
		prefix, rows := rowkey.TablePrefix(t.table), migration.RowSpan(t.table)
		err := state.DiffWithin(k.ctx, k.ledger.State(target), k.ledger.State(source), rows, func(at, ours, theirs []byte) error {
			if ours == nil || theirs == nil {
				return nil
			}
			old, _, err := k.ledger.State(t.shared).Get(k.ctx, at)
			if err != nil {
				return err
			}
			comps, err := rowkey.Decode(slices.Clone(at[len(prefix):]))
			fields, ok := t.mergeCells(old, ours, theirs)
			fields = k.setNewColumnsAside(&t, fields)
			for side := 0; ok && side < len(ops); side++ {
				ops[side] = append(ops[side],
					table.Spec{Code: table.Del, Table: t.table, Key: comps},
					table.Spec{Code: table.Insert, Table: t.table, Key: comps, Fields: fields, Whole: true})
			}
			return err
		})
		if err != nil {
			return ops, err
		}
	}
	return ops, nil
}

// mergeCells returns the fields of a row with the changes of both sides, and with the source's hidden key. It
// returns false if they conflict, or if one side has dropped the column of a value.
func (t *keyChange) mergeCells(base, ours, theirs []byte) (fields []value.Field, ok bool) {
	for _, name := range roweffect.FieldNames(ours, theirs) {
		old, _ := table.Lookup(base, name)
		our, _ := table.Lookup(ours, name)
		merged, _ := table.Lookup(theirs, name)
		column, inOurs := t.ours.For(name)
		other, inTheirs := t.theirs.For(name)
		switch {
		case name == t.next[0]:
		case inOurs != inTheirs && !column.Dropped && !other.Dropped && old == nil:
			if inOurs {
				merged = our
			}
		case !inOurs || !inTheirs || column.Dropped || other.Dropped:
			return nil, false
		case value.Same(our, old), value.Same(our, merged) && !column.Counter:
		case value.Same(merged, old):
			merged = our
		default:
			return nil, false
		}
		if merged != nil {
			fields = append(fields, value.Field{Name: name, Enc: slices.Clone(merged)})
		}
	}
	return fields, true
}

// setNewColumnsAside returns the fields that both sides have columns for. The row gets the others back after
// the merge.
func (k *keySetter) setNewColumnsAside(t *keyChange, fields []value.Field) []value.Field {
	common, own := t.splitFields(fields)
	at := slices.IndexFunc(common, func(f value.Field) bool { return f.Name == t.next[0] })
	if own == nil || at < 0 {
		return fields
	}
	hidden, _ := value.AsText(common[at].Enc)
	key := []rowkey.Component{rowkey.Text(string(hidden))}
	k.aside = append(k.aside, table.Spec{Code: table.Put, Table: t.table, Key: key, Fields: own, Literal: true})
	return common
}

const (
	alignMessage   = "Prepare the moved rows for a merge"
	renewalMessage = "Delete rows under their old key"
)

// write makes a block on top of head with a transaction for each operation, if there are any.
func (k *keySetter) write(onBranch object.Hash, head branch.Block, ops []table.Spec, message string) (branch.Block, error) {
	if len(ops) == 0 {
		return head, nil
	}
	on := edit.Base{Ledger: k.ledger, Head: head, Pending: branch.NewPendingBatch(head)}
	if err := edit.WriteEach(k.ctx, k.change(), on, ops); err != nil {
		return head, err
	}
	return k.seal(onBranch, head, on.Pending, message)
}

// renewDeletions deletes once more, under the old key, the rows that the source has moved and then deleted,
// if the target has edited them. The conflict is then about the deletion. Otherwise the move would wait.
// It also writes k.renewals.
func (k *keySetter) renewDeletions(target, source branch.Block) (branch.Block, error) {
	source, err := k.writeEffects(source.Branch, source, k.renewals, renewalMessage)
	if err != nil {
		return source, k.blameMove(&k.tables[0], false, err)
	}
	for _, t := range k.tables {
		if !t.theirsRekeyed {
			continue
		}
		var ops []table.Spec
		prefix, rows := rowkey.TablePrefix(t.table), migration.RowSpan(t.table)
		err := state.DiffWithin(k.ctx, k.ledger.State(t.shared), k.ledger.State(target), rows, func(at, old, ours []byte) error {
			_, exists, err := k.ledger.State(source).Get(k.ctx, at)
			if !exists && old != nil && ours != nil {
				tuple := slices.Clone(at[len(prefix):])
				ops = append(ops, t.newSpec(table.Insert, tuple, table.FieldList(slices.Clone(ours))), t.newSpec(table.Del, tuple, nil))
			}
			return err
		})
		if err != nil {
			return source, err
		}
		source, err = k.write(source.Branch, source, ops, renewalMessage)
		if err != nil && !errors.Is(err, edit.ErrRefused) { // the source's rules may no longer allow such a row
			return source, err
		}
	}
	return source, nil
}
