package erase

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// A trial runs versions of one transaction at its place in a block.
type trial struct {
	overlay   *branch.Overlay
	span      *branch.Span
	index     uint64
	dict      any
	key       []byte // of the erased row
	isCovered bool   // a tag has decided about the block's calls
}

// An outcome is what a call has done in a trial.
type outcome struct {
	refusal    *object.Exclusion // nil if it was applied
	rows       map[string][]byte // the erased row and the changed ones; nil if absent
	changesRow bool
}

// run runs tx as if the erased row were the given one, and keeps no change.
func (t trial) run(tx *object.Transaction, row []byte) (outcome, error) {
	was, existed, err := t.overlay.Row(t.key)
	if err != nil {
		return outcome{}, err
	}
	t.overlay.Edit([]state.Edit{{Key: t.key, Value: row, Delete: row == nil}})
	defer t.overlay.Edit([]state.Edit{{Key: t.key, Value: was, Delete: !existed}})

	ran, err := t.overlay.Run(t.span, t.index, tx, t.dict, false)
	if err != nil {
		return outcome{}, err
	}
	out := outcome{refusal: ran.Exclusion, rows: map[string][]byte{string(t.key): row}}
	for i, e := range ran.Effects {
		out.rows[string(e.Key)], out.changesRow = t.overlay.RowAfter(i), out.changesRow || bytes.Equal(e.Key, t.key)
	}
	return out, nil
}

// trySpan runs the transactions of t's span. Before each call, it tries the call without each erased value.
func (d *redaction) trySpan(ctx context.Context, runtime branch.Runtime, t trial) error {
	return d.eachTransaction(ctx, runtime, t.span, func(index uint64, c call, dict any) error {
		t.key, t.index, t.dict = d.key, index, dict
		if len(c.args) > 0 {
			if err := d.tryArguments(t, c); err != nil {
				return err
			}
		}
		_, err := t.overlay.Run(t.span, index, c.tx, dict, true)
		return err
	})
}

func (d *redaction) tryArguments(t trial, c call) error {
	before, _, err := t.overlay.Row(d.key)
	if err != nil {
		return err
	}
	original, err := t.run(c.tx, before)
	if err != nil {
		return err
	}

	args, row := c.args, before // without the values that have passed so far
	for i, arg := range c.args {
		field, isErased := d.fieldOfArgument(t, c, arg, before, original)
		if !isErased || slices.IndexFunc(c.args, isSame(arg)) < i {
			continue
		}
		a := d.argumentOf(c, arg)
		a.field, a.isTried, a.isOfRow = field, true, a.isOfRow || original.changesRow

		nextArgs, nextRow := slices.Clone(args), d.withoutValue(row, arg)
		for j := range nextArgs {
			if bytes.Equal(c.args[j], arg) {
				nextArgs[j] = d.replacement(field)
			}
		}
		tried, err := t.run(c.with(nextArgs), nextRow)
		if err != nil {
			return err
		}
		if a.isNumber && !t.isCovered {
			isChance, err := t.isChance(c.tx, field, before, original, tried)
			if err != nil {
				return err
			}
			a.isLeft = a.isLeft || isChance
		}

		switch obstacle, err := d.compare(t, original, tried); {
		case err != nil:
			return err
		case obstacle != "" && t.isCovered && tried.refusal == nil: // a refusal may come from an erasure that the signer lacked
			return madeUpError(c.chunk)
		case obstacle != "":
			a.obstacle = obstacle
		case t.isCovered || !a.isLeft:
			args, row = nextArgs, nextRow
		}
	}
	return nil
}

func isSame(enc []byte) func([]byte) bool {
	return func(other []byte) bool { return bytes.Equal(enc, other) }
}

// fieldOfArgument returns the field whose erased value an argument is. A number counts only in a call that
// writes it there.
func (d *redaction) fieldOfArgument(t trial, c call, arg, before []byte, did outcome) (field string, ok bool) {
	if t.isCovered {
		field, ok = d.declared[c.hashOf(arg)]
		return field, ok
	}
	for _, f := range table.FieldList(did.rows[string(d.key)]) {
		if was, _ := table.Lookup(before, f.Name); bytes.Equal(f.Enc, arg) && !bytes.Equal(was, arg) && d.isErased(f.Name, arg) {
			return f.Name, true
		}
	}
	if a := d.arguments[c.hashOf(arg)]; a != nil && a.isTried {
		return a.field, true
	}
	field, ok = d.fields[object.Sum(arg)]
	return field, ok && !isNumberOrBool(arg)
}

// withoutValue returns the erased row with one value replaced.
func (d *redaction) withoutValue(row, enc []byte) []byte {
	fields := table.FieldList(row)
	for i, f := range fields {
		if bytes.Equal(f.Enc, enc) && d.isErased(f.Name, enc) {
			fields[i].Enc = d.replacement(f.Name)
		}
	}
	if fresh, err := table.AppendRow(nil, fields); err == nil && row != nil {
		return fresh
	}
	return row
}

// isChance reports whether a call has left a number in a field that only happens to be its argument. Either
// the field gets it without the argument too, or the argument is an amount: a deposit of 5 into an empty
// account leaves 5, but would leave 10 if it ran again.
func (t trial) isChance(tx *object.Transaction, field string, before []byte, original, without outcome) (bool, error) {
	fieldIn := func(o outcome) []byte {
		enc, _ := table.Lookup(o.rows[string(t.key)], field)
		return enc
	}
	if without.refusal == nil && bytes.Equal(fieldIn(without), fieldIn(original)) {
		return true, nil
	}
	again, err := t.run(tx, original.rows[string(t.key)])
	if again.refusal != nil {
		was, _ := table.Lookup(before, field)
		return value.IsNumber(was), err
	}
	return !bytes.Equal(fieldIn(again), fieldIn(original)), err
}

const refused = "would be refused"

// compare says what a call does differently in the outcome tried, apart from erased cells, or returns "".
func (d *redaction) compare(t trial, original, tried outcome) (string, error) {
	switch {
	case tried.refusal != nil && original.refusal == nil && tried.refusal.Reason.HasWords():
		return fmt.Sprintf("%s (%s)", refused, tried.refusal.Found), nil
	case (tried.refusal == nil) != (original.refusal == nil):
		return "would have another verdict", nil
	}

	keys := slices.AppendSeq(slices.Collect(maps.Keys(original.rows)), maps.Keys(tried.rows))
	slices.Sort(keys)
	for _, k := range slices.Compact(keys) {
		before, _, err := t.overlay.Row([]byte(k))
		if err != nil {
			return "", err
		}
		rows := [...][]byte{before, before}
		for i, o := range [...]outcome{original, tried} {
			if row, ok := o.rows[k]; ok {
				rows[i] = row
			}
		}
		if difference := d.compareRows(t, k, rows[0], rows[1]); difference != "" {
			return difference, nil
		}
	}
	return "", nil
}

func (d *redaction) compareRows(t trial, key string, original, tried []byte) string {
	_, name, tuple, err := rowkey.Split([]byte(key))
	if err != nil { // an entry of a rule, such as the hash of a unique value, follows from the rows
		return ""
	}
	if (original == nil) != (tried == nil) {
		return "would not do the same with the row " + describeRow(name, tuple)
	}
	for _, f := range slices.Concat(table.FieldList(original), table.FieldList(tried)) {
		was, _ := table.Lookup(original, f.Name)
		now, _ := table.Lookup(tried, f.Name)
		isErased := key == string(d.key) && (t.isCovered || d.isErased(f.Name, was)) ||
			d.erased.Erases(erasure.Value{Table: name, Key: string(tuple), Field: f.Name, Hash: object.Sum(was)})
		if !isErased && !value.Same(was, now) {
			return fmt.Sprintf("would write another value to %s %s, which is not erased", describeRow(name, tuple), f.Name)
		}
	}
	return ""
}

func describeRow(tableName string, tuple []byte) string {
	parts, _ := rowkey.Decode(tuple)
	text := fmt.Sprint(parts)
	return tableName + " " + text[1:len(text)-1]
}
