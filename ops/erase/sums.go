package erase

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

// A sum is a number that was computed from the one before it, by an increment or a call. Its earlier values
// must stay: a merge repeats the computation on the other branch's number. If a stock of 100 has become 105,
// and the 100 were erased, then merging the delivery would leave 5, and a push would take that to everybody.

// findSums returns the fields of a row that hold sums at head.
func findSums(ctx context.Context, l *branch.Ledger, head branch.Block, key, row []byte) (sums []string, err error) {
	numbers := slices.DeleteFunc(table.FieldList(row), func(f value.Field) bool { return !value.IsNumber(f.Enc) })
	for b := head; len(numbers) > 0 && !b.Parent.IsZero(); {
		parent, err := l.Block(ctx, b.Parent)
		if err != nil {
			return nil, err
		}
		earlier, _, err := l.State(parent).Get(ctx, key)
		if err != nil {
			return sums, ignoreLacking(err)
		}

		var unchanged []value.Field
		for _, f := range numbers {
			was, _ := table.Lookup(earlier, f.Name)
			if value.Same(was, f.Enc) {
				unchanged = append(unchanged, f)
				continue
			}
			isSet, err := setsField(ctx, l, b, key, f, was)
			if err != nil {
				return sums, ignoreLacking(err)
			}
			if !isSet {
				sums = append(sums, f.Name)
			}
		}
		b, numbers = parent, unchanged
	}
	return sums, nil
}

// setsField reports whether a transaction of b writes the value of f into a row, or passes it to a call.
// An argument proves nothing if the field was zero: a first deposit equals the new balance.
func setsField(ctx context.Context, l *branch.Ledger, b branch.Block, key []byte, f value.Field, was []byte) (isSet bool, err error) {
	wasZero := !value.Absent(was) && value.IsNumber(was) && len(bytes.Trim(value.AppendPlain(nil, was), "-0.")) == 0
	sets := func(op table.Op) bool {
		return !op.Code.IsDelta() && bytes.Equal(op.Key, key) &&
			slices.ContainsFunc(op.Fields, func(arg table.Arg) bool { return arg.Name == f.Name && value.Same(arg.Value, f.Enc) })
	}
	visit := func(_ uint64, tx *object.Transaction, dict any) error {
		if c, isCall := readCall(object.Hash{}, 0, tx, dict); isCall {
			isSet = isSet || !wasZero && slices.ContainsFunc(c.args, isSame(f.Enc))
		} else if names, ok := dict.(*table.Dict); ok && bytes.Contains(tx.Payload, f.Enc) {
			ops, _ := table.NewDecoder(names).Decode(tx.Payload) // an undecodable transaction sets nothing
			isSet = isSet || slices.ContainsFunc(ops, sets)
		}
		return nil
	}

	body, err := l.Body(ctx, b)
	if err != nil {
		return false, err
	}
	for _, entry := range body.Entries {
		batch, err := l.Batch(ctx, entry.Batch)
		if err != nil {
			return false, err
		}
		if err := l.Transactions(ctx, batch, 0, batch.Count, branch.WithNames(l.Runtime, visit)); err != nil {
			return false, err
		}
	}
	return isSet, nil
}

// keepSums makes t leave the sums in its row alone, and tell the user if they have earlier values. It fails
// if one of the named fields is a sum.
func (t *Target) keepSums(ctx context.Context, r *plumbing.Repository, key, row []byte, named map[string]bool) error {
	head, err := r.Resolve(ctx, "HEAD")
	if err != nil {
		return err
	}
	sums, err := findSums(ctx, r.Loaded(), head, key, row)
	if err != nil {
		return err
	}
	const reason = "the earlier numbers of %s stay, since merges compute its present number from them"
	if i := slices.IndexFunc(sums, func(field string) bool { return named[field] }); i >= 0 {
		return hint.With(fmt.Errorf("nothing was erased: "+reason+"%.0w", sums[i], ErrFinal),
			"delete the row with aergo del, commit, and erase it; you can then enter its present values again")
	}

	is, isReported := t.Is, map[string]bool{}
	t.Is = func(field string, enc []byte) bool {
		if !slices.Contains(sums, field) {
			return is(field, enc)
		}
		if is(field, enc) && !isReported[field] {
			isReported[field] = true
			r.Opts.Note(fmt.Sprintf(reason, field))
		}
		return false
	}
	return nil
}
