package erase

import (
	"bytes"
	"cmp"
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

// findSums returns the numeric fields of a row that hold sums at HEAD, or that will once other branches are
// merged.
func findSums(ctx context.Context, r *plumbing.Repository, key, row []byte) (sums []string, err error) {
	numbers := slices.DeleteFunc(table.FieldList(row), func(f value.Field) bool { return !value.IsNumber(f.Enc) })
	head, err := r.Resolve(ctx, "HEAD")
	if err != nil || len(numbers) == 0 {
		return nil, err
	}
	blocks, err := readHistory(ctx, r, r.Loaded().Chain)
	if err != nil {
		return nil, err
	}

	for _, f := range numbers {
		is, err := isSum(ctx, r.Loaded(), blocks, head.ID, key, f.Name)
		if err != nil {
			return nil, err
		}
		if is {
			sums = append(sums, f.Name)
		}
	}
	return sums, nil
}

// isSum reports whether a field was computed by its last change before head, or by a commit that head lacks.
// blocks are the whole history, ancestors first.
func isSum(ctx context.Context, l *branch.Ledger, blocks []branch.Block, head object.Hash, key []byte, field string) (bool, error) {
	isMerged, next := map[object.Hash]bool{head: true}, head // next follows head's chain to that change
	for _, b := range slices.Backward(blocks) {
		if isMerged[b.ID] {
			isMerged[b.Parent], isMerged[b.Absorbed] = true, true
		}
		if b.Parent.IsZero() || b.ID != next && (isMerged[b.ID] || !b.Absorbed.IsZero()) {
			continue
		}
		isChanged, isComputed, err := changeOf(ctx, l, b, key, field)
		if isComputed || plumbing.IgnoreLacking(err) != nil {
			return isComputed, err
		}
		if b.ID == next && !isChanged && err == nil {
			next = b.Parent
		}
	}
	return false, nil
}

// changeOf reports whether b gives a field another number, and whether it computes that number.
func changeOf(ctx context.Context, l *branch.Ledger, b branch.Block, key []byte, field string) (isChanged, isComputed bool, err error) {
	before, beforeErr := l.RowAt(ctx, b.Parent, key)
	after, _, afterErr := l.State(b).Get(ctx, key)
	was, _ := table.Lookup(before, field)
	now, _ := table.Lookup(after, field)
	if err := cmp.Or(beforeErr, afterErr); err != nil || value.Same(was, now) || value.Absent(now) || !value.IsNumber(now) {
		return false, false, err
	}
	isSet, err := setsField(ctx, l, b, key, value.Field{Name: field, Enc: now}, was)
	return true, !isSet && err == nil, err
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

	batches, _, err := l.Batches(ctx, b)
	for _, batch := range batches {
		if err := l.Transactions(ctx, batch, 0, batch.Count, branch.WithNames(l.Runtime, visit)); err != nil {
			return false, err
		}
	}
	return isSet, err
}

// keepSums makes t leave the sums in its row alone, and tell the user if they have earlier values. It fails
// if one of the named fields is a sum.
func (t *Target) keepSums(ctx context.Context, r *plumbing.Repository, key, row []byte, named map[string]bool) error {
	sums, err := findSums(ctx, r, key, row)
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
