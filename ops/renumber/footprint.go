package renumber

import (
	"errors"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/contract/vm"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/keytext"
	"aergo/table/value"
)

// access says what a transaction has done with a row.
type access uint8

const (
	untouched access = iota
	named            // looked up by its key, or referred to
	changed
	created
)

// footprint lists the rows that one run of a transaction has used, in the tables that calls may write.
type footprint struct {
	tx      branch.TxID
	batch   branch.Batch
	before  object.Hash // the parent of its block
	age     int         // higher for earlier transactions
	isCall  bool
	rows    map[string]access
	created []string // ascending
}

// errErased is the error for a block that no longer executes, because values have been erased from it.
var errErased = errors.New("the block has erased values")

// trace executes s again.
func (j *job) trace(s *stretch) (all []*footprint, err error) {
	add := func(t branch.TxTrace) error {
		if t.Index < s.skipped {
			return nil
		}
		f := &footprint{batch: t.Batch, before: s.parent.ID, isCall: t.IsOfContract, rows: map[string]access{}}
		f.tx = branch.TxID{Batch: t.Batch.ID, Index: t.Index - s.skipped}
		for _, row := range t.Read {
			j.record(f, row, named)
		}
		for i := range t.Effects {
			how := changed
			if t.Before[i] == nil {
				how = created
			}
			j.record(f, string(t.Effects[i].Key), how)
			j.recordReferences(f, t.Before[i], t.After[i])
			if !f.isCall && isForAnyRow(&t.Effects[i]) {
				delete(f.rows, string(t.Effects[i].Key))
			}
		}
		if len(f.rows) > 0 {
			slices.Sort(f.created)
			all = append(all, f)
		}
		return nil
	}

	if s.batch.Batch != nil {
		err = j.Ledger.TraceBatch(j.ctx, s.batch, add)
		return all, err
	}
	err = j.Ledger.Trace(j.ctx, s.block, add)
	if errors.Is(err, branch.ErrInvalid) && j.Ledger.IsVouchedFor(s.block) {
		err = errErased
	}
	return all, err
}

// isForAnyRow reports whether e is an increment that would create its row. As in the merge rules, it means
// whichever row has the key.
func isForAnyRow(e *execution.Effect) bool {
	return e.Ensure && !slices.ContainsFunc(e.Fields, func(f execution.FieldEffect) bool { return f.Kind <= execution.FieldUnset })
}

func (j *job) record(f *footprint, row string, how access) {
	kind, name, _, err := rowkey.Split([]byte(row))
	if err != nil || kind != rowkey.KindRow || !slices.Contains(j.tables, name) {
		return
	}
	f.rows[row] = max(f.rows[row], how)
	if how == created {
		f.created = append(f.created, row)
	}
}

// recordReferences records the rows that a row's new values refer to without a foreign key, which would have
// looked them up. The only sign is a column's name: invoice or invoice_id for the table invoices.
func (j *job) recordReferences(f *footprint, before, after []byte) {
	for field, v := range table.Fields(after) {
		stem := strings.TrimSuffix(string(field), "_id")
		for _, name := range j.tables {
			if name != stem && strings.TrimSuffix(name, "s") != stem {
				continue
			}
			old, _ := table.Lookup(before, string(field))
			key, err := keytext.ComponentFromJSON(value.TypeAny, v)
			if err == nil && !value.Same(old, v) {
				j.record(f, string(rowkey.RowFromEncoded(name, rowkey.Append(nil, key))), named)
			}
		}
	}
}

// takeUses removes the rows that f has created from users, which lists the later transactions by the rows
// that they use. It returns these uses if f is a call.
func (f *footprint) takeUses(users map[string][]*footprint) (uses []use) {
	for _, row := range f.created {
		if f.isCall {
			for _, user := range users[row] {
				uses = append(uses, use{row: row, creator: f, user: user})
			}
		}
		delete(users, row)
	}
	return uses
}

// compare reports whether a use goes astray on ours, where its transactions have the given footprints. now is
// the row's key on ours, or empty if the call has not created it there.
func (j *job) compare(u use, creator, user footprint) (now string, isAstray bool, err error) {
	if creator.rows[u.row] == changed || slices.Equal(creator.created, u.creator.created) {
		return u.row, false, nil
	}

	_, name, _, _ := rowkey.Split([]byte(u.row))
	there, here := u.creator.listOwnRows(name, &creator), creator.listOwnRows(name, u.creator)
	at := slices.Index(there, u.row)
	switch {
	case len(there) != len(here) && creator.rows[u.row] == created:
		return u.row, false, nil
	case at < len(here):
		// A transaction that finds the row by other means than its key follows it to the new one.
		how := u.user.rows[u.row]
		follows := here[at] == u.row || user.rows[here[at]] >= how && user.rows[here[at]] != created
		return here[at], !follows && (user.rows[u.row] != untouched || u.user.isCall && how == changed), nil
	case user.rows[u.row] == untouched || user.rows[u.row] == created:
		return "", false, nil
	}
	isAstray, err = j.namesComputedKey(u)
	return "", isAstray, err
}

// listOwnRows returns the rows that f has created in a table, except those that the call's other run has
// found and changed: a call that inserts or updates means the same row both times.
func (f *footprint) listOwnRows(name string, other *footprint) []string {
	prefix := string(rowkey.TablePrefix(name))
	return slices.DeleteFunc(slices.Clone(f.created), func(row string) bool {
		return !strings.HasPrefix(row, prefix) || other.rows[row] == changed
	})
}

// namesComputedKey reports whether the user was given a number from the row's key that the creator was not.
// A key that callers choose means the same row everywhere, whichever call has created it.
func (j *job) namesComputedKey(u use) (bool, error) {
	chosen, err := j.readArguments(u.creator)
	if err != nil {
		return false, err
	}
	given, err := j.readArguments(u.user)
	if err != nil {
		return false, err
	}
	_, _, tuple, _ := rowkey.Split([]byte(u.row))
	components, err := rowkey.Decode(tuple)
	return slices.ContainsFunc(components, func(c rowkey.Component) bool {
		isNumber := strings.ContainsAny(c.String(), "0123456789") && c != rowkey.Text(u.creator.batch.Author.Name)
		return isNumber && slices.Contains(given, c) && !slices.Contains(chosen, c)
	}), err
}

// readArguments returns the arguments of a call that could be part of a key.
func (j *job) readArguments(f *footprint) (args []rowkey.Component, err error) {
	read := func(_ uint64, tx *object.Transaction, dict any) error {
		if tx.Kind != object.TransactionCall {
			return nil
		}
		call, err := vm.ReadCall(tx, dict)
		if err != nil {
			return err
		}
		for _, arg := range call.Args {
			if c, err := keytext.ComponentFromJSON(value.TypeAny, arg); err == nil {
				args = append(args, c)
			}
		}
		return nil
	}
	err = j.chunks.Transactions(j.ctx, f.batch, f.tx.Index, 1, branch.WithNames(j.Ledger.Runtime, read))
	return args, err
}
