package erase

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/contract/vm"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table/value"
)

// A merge runs a call again, so an erased value is replaced among its arguments only if the call then does
// the same, apart from erased cells. The signer tries that in every block that ran the call, and names each
// replaced argument in the tag (see [erasure.ArgumentHash]). So everybody computes the same chunks, whichever
// blocks they have, and a tag that names no argument changes no call.
//
// Whoever receives the tag tries the named arguments too, and refuses it if another row would change. In work
// that the tag does not cover, they decide about the calls that change the erased row as the signer would.

// An argument is an erased value that is passed to one call, once or several times.
type argument struct {
	call     string // as BATCH.INDEX
	field    string // the erased field that has the value
	isTried  bool
	isOfRow  bool   // the call changes the erased row
	isNumber bool   // or true or false: such a value may equal an erased one by chance
	isLeft   bool   // it equals the value by chance, or a tag covers the call and has left it
	obstacle string // what the call does differently without the value; empty for nothing
}

// A call is a contract call at its place in a chunk.
type call struct {
	name  string // as BATCH.INDEX
	chunk object.Hash
	index uint64
	tx    *object.Transaction
	args  [][]byte
}

// readCall returns the call in tx, or false if tx is no valid call. dict holds the names of its chunk.
func readCall(chunk object.Hash, index uint64, tx *object.Transaction, dict any) (call, bool) {
	if tx.Kind != object.TransactionCall {
		return call{}, false
	}
	decoded, err := vm.ReadCall(tx, dict)
	if err != nil {
		return call{}, false
	}
	return call{chunk: chunk, index: index, tx: tx, args: decoded.Args}, true
}

// with returns the transaction of c with other arguments. They end the payload.
func (c call) with(args [][]byte) *object.Transaction {
	tx := *c.tx
	tx.Payload = slices.Concat(tx.Payload[:len(tx.Payload)-len(slices.Concat(c.args...))], slices.Concat(args...))
	return &tx
}

func (c call) hashOf(arg []byte) object.Hash { return erasure.ArgumentHash(c.chunk, c.index, arg) }

// redactCall replaces the arguments of c that the tag names, or that have passed all trials. It reports
// whether there are any.
func (d *redaction) redactCall(c call) bool {
	args := slices.Clone(c.args)
	for i, arg := range args {
		h := c.hashOf(arg)
		field, isReplaced := d.declared[h]
		if a := d.arguments[h]; !isReplaced && a != nil {
			field, isReplaced = a.field, a.isTried && !a.isLeft && a.obstacle == "" && (a.isOfRow || d.declared == nil)
		}
		if !isReplaced {
			continue
		}
		args[i] = d.redactValue(field, arg)
		if !bytes.Equal(args[i], arg) && d.addValue(field, h) {
			d.out.extras++
		}
	}
	if slices.EqualFunc(args, c.args, bytes.Equal) {
		return false
	}
	*c.tx = *c.with(args)
	return true
}

// eachTransaction calls fn for the transactions of a span. c.args is nil unless the transaction is a call.
func (d *redaction) eachTransaction(
	ctx context.Context, runtime branch.Runtime, span *branch.Span, fn func(index uint64, c call, dict any) error,
) error {
	chunks, start := span.Batch.Chunks, uint64(0)
	visit := func(index uint64, tx *object.Transaction, dict any) error {
		for index >= start+chunks[0].Count {
			chunks, start = chunks[1:], start+chunks[0].Count
		}
		c, isCall := readCall(chunks[0].Hash, index-start, tx, dict)
		c.tx = tx
		if isCall {
			c.name = fmt.Sprintf("%s.%d", span.Batch.ID.Short(), index)
		}
		return fn(index, c, dict)
	}
	return d.ledger.Transactions(ctx, span.Batch, span.First, span.Count, branch.WithNames(runtime, visit))
}

// tryCalls runs b again if one of its calls may have an erased value, and tries each without it.
func (d *redaction) tryCalls(ctx context.Context, b branch.Block) error {
	if d.Table == query.TrackedFilesTable || d.Table == recordsTable { // no call writes these
		return nil
	}
	isCovered := d.declared != nil && (d.covered == nil || d.covered.Of(b.ID) != nil)
	needsTrials, err := d.noteArguments(ctx, b, isCovered)
	if err != nil || !needsTrials {
		return plumbing.IgnoreLacking(err)
	}
	edition, err := branch.EditionOf(b)
	if err != nil {
		return err
	}

	err = d.ledger.Replay(ctx, b, func(overlay *branch.Overlay, span *branch.Span) error {
		return d.trySpan(ctx, d.ledger.RuntimeOf(edition), trial{overlay: overlay, span: span, isCovered: isCovered})
	})
	if errors.Is(err, branch.ErrErased) || errors.Is(err, branch.ErrInvalid) && !errors.Is(err, ErrOther) {
		return nil // it no longer executes, after an earlier erasure
	}
	return plumbing.IgnoreLacking(err)
}

// noteArguments records the arguments in b that have a known erased value, and reports whether b has calls to
// try. The signer tries them all, since a value that was overwritten in the same block is in no state.
func (d *redaction) noteArguments(ctx context.Context, b branch.Block, isCovered bool) (needsTrials bool, err error) {
	batches, body, err := d.ledger.Batches(ctx, b)
	if err != nil {
		return false, err
	}
	note := func(_ uint64, c call, _ any) error {
		for _, arg := range c.args {
			_, isErased := d.declared[object.Sum(arg)]
			switch {
			case d.declared == nil:
				needsTrials = true
				if slices.ContainsFunc(d.texts, func(text []byte) bool { return bytes.Contains(arg, text) }) {
					d.argumentOf(c, arg)
				}
			case isErased && isCovered:
				_, isNamed := d.declared[c.hashOf(arg)]
				d.argumentOf(c, arg).isLeft, needsTrials = true, needsTrials || isNamed
			case isErased:
				needsTrials = true
			}
		}
		return nil
	}

	for i, batch := range batches {
		for _, run := range body.Entries[i].Runs {
			if err := d.eachTransaction(ctx, d.ledger.Runtime, &branch.Span{Batch: batch, First: run.First, Count: run.Count}, note); err != nil {
				return false, err
			}
		}
	}
	return needsTrials, nil
}

func (d *redaction) argumentOf(c call, arg []byte) *argument {
	h := c.hashOf(arg)
	if d.arguments[h] == nil {
		d.arguments[h] = &argument{call: c.name, isNumber: isNumberOrBool(arg)}
	}
	return d.arguments[h]
}

func isNumberOrBool(enc []byte) bool {
	return value.IsNumber(enc) || value.KindOf(enc) == value.KindBool
}

// listCalls returns the calls that keep an erased value. Unless keepsCalls is set, it fails if one of them
// changes the erased row and cannot do so without the value.
func (d *redaction) listCalls(keepsCalls bool) (calls []string, err error) {
	var obstacles []string
	for _, a := range d.arguments {
		if a.isLeft || a.isTried && a.obstacle == "" {
			continue
		}
		calls = append(calls, a.call)
		if a.isOfRow && !a.isNumber && !keepsCalls {
			obstacles = append(obstacles, fmt.Sprintf("without the value of %s, call %s %s", a.field, a.call, a.obstacle))
		}
	}
	if len(obstacles) == 0 {
		slices.Sort(calls)
		return slices.Compact(calls), nil
	}

	first, otherwise := slices.Min(obstacles), "if the call has copied the value, erasing that row afterwards removes it from the call too"
	if strings.Contains(first, refused) {
		otherwise = "or choose a --reason that the call accepts in the value's place"
	}
	return nil, hint.With(fmt.Errorf("nothing was erased: %s%.0w", first, ErrFinal), "add --keep-calls to erase the rest; "+otherwise)
}

// isFileArgument reports whether name refers to a file that is an argument of a call in the chunk.
func isFileArgument(c *object.Chunk, name string) bool {
	ref, ok := object.ParseFileName(name)
	return ok && slices.ContainsFunc(c.Transactions, func(tx object.Transaction) bool {
		return tx.Kind == object.TransactionCall && bytes.Contains(tx.Payload, value.AppendFile(nil, ref))
	})
}
