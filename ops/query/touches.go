package query

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"aergo/branch"
	"aergo/branch/accesslist"
	"aergo/repo/object"
	"aergo/table/execution"
)

// EachDeclared calls fn, in block order, for every access declared by a transaction of b that changed
// something. For a call with a published access list, it uses that list. It executes nothing. The access is
// valid until fn returns.
func EachDeclared(
	ctx context.Context, l *branch.Ledger, b branch.Block, body *object.Body, fn func(
		batch branch.Batch, index uint64, a execution.Access,
	) error,
) error {
	declarer, err := l.DeclarerFor(ctx, b)
	if err != nil {
		return err
	}
	published, err := l.Access(ctx, b)
	if err != nil {
		return err
	}
	lists, end := accesslist.ListsOf(published), 0

	var last *object.Chunk
	var dict any
	for i := range body.Entries {
		batch, err := l.Batch(ctx, body.Entries[i].Batch)
		if err != nil {
			return err
		}
		for _, run := range body.Entries[i].Runs {
			position := end
			end += int(run.Count)
			if !run.Verdict.Applied() || run.Verdict == object.VerdictNoop {
				continue
			}
			err := l.Transactions(ctx, batch, run.First, run.Count, func(index uint64, tx *object.Transaction, chunk *object.Chunk) (err error) {
				add := func(a execution.Access) {
					if err == nil {
						err = fn(batch, index, a)
					}
				}
				if list := lists.At(position + int(index-run.First)); list != nil {
					lists.Declare(list, add)
					return err
				}
				if chunk != last {
					last, dict = chunk, l.Runtime.Prepare(chunk.Names)
				}
				failed := declarer.Declare(tx, dict, nil, add)
				return cmp.Or(err, failed)
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// fieldWrite records that a transaction writes a field of a row. An empty field means the whole row.
type fieldWrite struct {
	batch branch.Batch
	index uint64
	field string
}

// writesField reports whether w writes the field, or any part of the row if field is empty.
func (w fieldWrite) writesField(field string) bool {
	return w.field == field || w.field == "" || field == ""
}

// errUnknownAccess means that a block must be executed to learn which rows its transactions change.
var errUnknownAccess = errors.New("a transaction may change any row")

// fieldWrites returns the writes of b's transactions to some rows of one table, by state key and in block
// order. It uses their declared accesses and access lists, and executes the block only if these are not
// precise enough.
func fieldWrites(ctx context.Context, l *branch.Ledger, b branch.Block, body *object.Body, rows []string) (map[string][]fieldWrite, error) {
	var writes map[string][]fieldWrite
	reset := func() {
		writes = make(map[string][]fieldWrite, len(rows))
		for _, k := range rows {
			writes[k] = nil
		}
	}
	add := func(key []byte, w fieldWrite) {
		if earlier, isWanted := writes[string(key)]; isWanted {
			writes[string(key)] = append(earlier, w)
		}
	}

	reset()
	err := EachDeclared(ctx, l, b, body, func(batch branch.Batch, index uint64, a execution.Access) error {
		switch {
		case a.Part == execution.PartAll && strings.HasPrefix(rows[0], string(a.Key)):
			return errUnknownAccess
		case a.Mode == execution.Read:
		case a.Part == execution.PartField || a.Part == execution.PartRow && a.Mode == execution.Write:
			add(a.Key, fieldWrite{batch, index, a.Field})
		}
		return nil
	})
	if !errors.Is(err, errUnknownAccess) {
		return writes, err
	}

	reset()
	err = l.Trace(ctx, b, func(t branch.TxTrace) error {
		for _, e := range t.Effects {
			if e.Kind != execution.EffectFields {
				add(e.Key, fieldWrite{t.Batch, t.Index, ""})
			}
			for _, f := range e.Fields {
				add(e.Key, fieldWrite{t.Batch, t.Index, f.Name})
			}
		}
		return nil
	})
	return writes, err
}
