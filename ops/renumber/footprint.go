package renumber

import (
	"errors"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/contract/evm"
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
	after   object.Hash // its block; zero for a batch that runs alone
	age     int         // higher for earlier transactions
	isCall  bool
	rows    map[string]access
	created []string // ascending
	written []string // the fields that it has changed in existing rows
}

// errErased is the error for a block that no longer executes as it did, because values have been erased.
var errErased = errors.New("the block has erased values")

// trace executes s again.
func (j *job) trace(s *stretch) (all []*footprint, err error) {
	traced := uint64(0)
	add := func(t branch.TxTrace) error {
		traced++
		if t.Index < s.skipped {
			return nil
		}
		f := newFootprint(&t, j.tables)
		f.tx, f.before, f.after = branch.TxID{Batch: t.Batch.ID, Index: t.Index - s.skipped}, s.parent.ID, s.block.ID
		if len(f.rows) > 0 {
			all = append(all, f)
		}
		return nil
	}

	if s.batch.Batch != nil {
		err = j.Ledger.TraceBatch(j.ctx, s.batch, add)
		if err == nil && traced < s.batch.Count && s.parent.Header != nil && j.Ledger.IsVouchedFor(j.ctx, s.parent) {
			err = errErased
		}
		return all, err
	}

	err = j.Ledger.Trace(j.ctx, s.block, add)
	isErased := j.Ledger.IsVouchedFor(j.ctx, s.block) || j.Ledger.IsVouchedFor(j.ctx, s.parent)
	if !isErased || err != nil && !errors.Is(err, branch.ErrInvalid) && !errors.Is(err, branch.ErrErased) {
		return all, err
	}
	// A trace silently omits a call that is refused without the erased value.
	applied, countErr := j.countApplied(s.block)
	if countErr == nil && (err != nil || traced < applied) {
		return all, errErased
	}
	return all, countErr
}

func (j *job) countApplied(b branch.Block) (n uint64, _ error) {
	body, err := j.Ledger.Body(j.ctx, b)
	if err != nil {
		return 0, err
	}
	for _, e := range body.Entries {
		for _, run := range e.Runs {
			if run.Verdict == object.VerdictApplied {
				n += run.Count
			}
		}
	}
	return n, nil
}

// newFootprint returns the rows that t has used in some tables.
func newFootprint(t *branch.TxTrace, tables []string) *footprint {
	f := &footprint{batch: t.Batch, isCall: t.IsOfContract, rows: map[string]access{}}
	for _, row := range t.Read {
		f.record(tables, row, named)
	}
	for i := range t.Effects {
		how := changed
		if t.Before[i] == nil {
			how = created
		}
		f.record(tables, string(t.Effects[i].Key), how)
		f.recordFields(tables, t.Before[i], t.After[i])
		if !f.isCall && isForAnyRow(&t.Effects[i]) {
			delete(f.rows, string(t.Effects[i].Key))
		}
	}
	slices.Sort(f.created)
	return f
}

// isForAnyRow reports whether e is an increment that would create its row. As in the merge rules, it means
// whichever row has the key.
func isForAnyRow(e *execution.Effect) bool {
	return e.Ensure && !slices.ContainsFunc(e.Fields, func(f execution.FieldEffect) bool { return f.Kind <= execution.FieldUnset })
}

func (f *footprint) record(tables []string, row string, how access) {
	kind, name, _, err := rowkey.Split([]byte(row))
	if err != nil || kind != rowkey.KindRow || !slices.Contains(tables, name) {
		return
	}
	f.rows[row] = max(f.rows[row], how)
	if how == created {
		f.created = append(f.created, row)
	}
}

// recordFields records the changed fields of a row, and the rows that their values refer to without a foreign
// key, which would have looked them up. The only sign is a column's name: invoice or invoice_id for the table
// invoices.
func (f *footprint) recordFields(tables []string, before, after []byte) {
	for field, v := range table.Fields(after) {
		old, _ := table.Lookup(before, string(field))
		if value.Same(old, v) {
			continue
		}
		if before != nil {
			f.written = append(f.written, string(field))
		}
		stem := strings.TrimSuffix(string(field), "_id")
		for _, name := range tables {
			if name != stem && strings.TrimSuffix(name, "s") != stem {
				continue
			}
			if key, err := keytext.ComponentFromJSON(value.TypeAny, v); err == nil {
				f.record(tables, string(rowkey.RowFromEncoded(name, rowkey.Append(nil, key))), named)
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
		return here[at], !follows && (user.rows[u.row] != untouched || how == changed), nil
	case user.rows[u.row] == untouched || user.rows[u.row] == created:
		return "", false, nil
	}
	if name == evm.AccountTable {
		isAstray, err = j.reachesOtherContract(u)
	} else {
		isAstray, err = j.namesComputedKey(u)
	}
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

// compareContents reports whether a use may go astray although its row's creator cannot be traced: the user
// names the row by a number, and the row differs on ours in a field that the user has not changed.
func (j *job) compareContents(u use) (bool, error) {
	if names, err := j.namesComputedKey(u); err != nil || !names {
		return false, err
	}

	seen, err := j.readVersions(u, u.user.before, u.user.after)
	if err != nil {
		return false, err
	}
	here, err := j.readVersions(u, j.head.Parent, j.head.ID)
	isSeen := func(version string) bool { return slices.Contains(seen, version) }
	return len(here) > 0 && !slices.ContainsFunc(here, isSeen), err
}

// readVersions returns the row of u at those blocks that have it, without the fields that the user changes.
func (j *job) readVersions(u use, blocks ...object.Hash) (versions []string, _ error) {
	for _, id := range slices.DeleteFunc(blocks, object.Hash.IsZero) {
		b, err := j.Ledger.Block(j.ctx, id)
		if err != nil {
			return nil, err
		}
		row, exists, err := j.Ledger.State(b).Get(j.ctx, []byte(u.row))
		if j.noteGap(err) != nil {
			return nil, err
		}
		if !exists {
			continue
		}
		isWritten := func(f value.Field) bool { return slices.Contains(u.user.written, f.Name) }
		if row, err = table.AppendRow(nil, slices.DeleteFunc(table.FieldList(row), isWritten)); err != nil {
			return nil, err
		}
		versions = append(versions, string(row))
	}
	return versions, nil
}

// namesComputedKey reports whether the user was given a number from the row's key that the creator was not.
// A key that callers choose means the same row everywhere, whichever call has created it.
func (j *job) namesComputedKey(u use) (bool, error) {
	chosen := []rowkey.Component{rowkey.Text(u.user.batch.Author.Name)}
	if u.creator != nil {
		args, err := j.readArguments(u.creator)
		if err != nil {
			return false, err
		}
		chosen = append(args, rowkey.Text(u.creator.batch.Author.Name))
	}
	given, err := j.readArguments(u.user)
	return sharesComponent(listComputed(u.row, chosen), given), err
}

// listComputed returns the components of a row's key that hold a number, and are not among the chosen ones.
func listComputed(row string, chosen []rowkey.Component) []rowkey.Component {
	_, components, _ := rowkey.Parse([]byte(row)) // the runtime has made the key
	return slices.DeleteFunc(components, func(c rowkey.Component) bool {
		return !strings.ContainsAny(c.String(), "0123456789") || slices.Contains(chosen, c)
	})
}

func sharesComponent(a, b []rowkey.Component) bool {
	return slices.ContainsFunc(a, func(c rowkey.Component) bool { return slices.Contains(b, c) })
}

// readArguments calls listArguments for the transaction of f.
func (j *job) readArguments(f *footprint) (args []rowkey.Component, err error) {
	read := func(_ uint64, tx *object.Transaction, dict any) (err error) {
		args, err = listArguments(tx, dict)
		return err
	}
	err = j.chunks.Transactions(j.ctx, f.batch, f.tx.Index, 1, branch.WithNames(j.Ledger.Runtime, read))
	return args, err
}

// listArguments returns the arguments of a call that could be part of a key.
func listArguments(tx *object.Transaction, dict any) (args []rowkey.Component, _ error) {
	if tx.Kind != object.TransactionCall {
		return nil, nil
	}
	call, err := vm.ReadCall(tx, dict)
	if err != nil {
		return nil, err
	}
	for _, arg := range call.Args {
		if c, err := keytext.ComponentFromJSON(value.TypeAny, arg); err == nil {
			args = append(args, c)
		}
	}
	return args, nil
}
