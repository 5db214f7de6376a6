package erase

import (
	"bytes"
	"fmt"
	"slices"

	"aergo/internal/lists"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/saved"
	"aergo/table/value"
)

// fixedNames is a [table.Namer] that looks names up in the name dictionary of an existing chunk of
// transactions. It never adds a name.
type fixedNames map[string]int

// Name implements table.Namer.
func (n fixedNames) Name(name string) int { return n[name] }

// redactChunk returns the chunk h with the erased values removed, or nil if it has none. Preconditions on
// these values are changed to match their replacements.
func (d *redaction) redactChunk(h object.Hash, data []byte) ([]byte, error) {
	c, err := object.DecodeChunk(data)
	if err != nil {
		return nil, err
	}
	isCall := func(tx object.Transaction) bool { return tx.Kind == object.TransactionCall }
	changed := !d.keepsStatements && d.redactStatements(h, c)
	mayHave := bytes.Contains(data, d.Tuple) || slices.ContainsFunc(c.Transactions, isCall) || slices.ContainsFunc(c.Names, saved.IsTable)
	if !changed && !mayHave {
		return nil, nil
	}

	names := fixedNames{}
	for i, name := range c.Names {
		names[name] = i
	}
	dict := table.NewDict(c.Names)
	decoder, builder := table.NewDecoder(dict), table.NewBuilder(names)
	long := map[string]bool{}
	for i := range c.Transactions {
		tx := &c.Transactions[i]
		if call, ok := readCall(h, uint64(i), tx, dict); ok {
			changed = d.redactCall(call) || changed
			continue
		}
		ops, err := decoder.Decode(tx.Payload)
		if tx.Kind != object.TransactionOperations || err != nil {
			continue // not row operations, or undecodable and so never applied
		}
		touched := false
		for j := range ops {
			touched = d.redactOperation(&ops[j]) || touched
			for _, arg := range ops[j].Fields {
				if _, ref, ok := value.AsLong(arg.Value); ok {
					long[ref.Name()] = true
				}
				if ref, ok := value.AsFile(arg.Value); ok {
					long[ref.Name()] = true
				}
			}
		}
		if !touched {
			continue
		}
		builder.Reset()
		for j := range ops {
			if err := builder.Add(&ops[j]); err != nil {
				return nil, err
			}
		}
		tx.Payload, changed = builder.AppendPayload(nil), true
	}
	if !changed {
		return nil, nil
	}
	for i, name := range c.Names { // a name in the dictionary would keep its object alive
		if object.IsStored(name) && !long[name] && !isFileArgument(c, name) {
			c.Names[i] = fmt.Sprintf("erased.%d", i)
		}
	}
	return c.Encode(), nil
}

// redactStatements removes the statements of each migration or computed UPDATE that has an erased value as it
// is, or that the erasure names. It reports whether there is any. These can no longer run again.
func (d *redaction) redactStatements(h object.Hash, c *object.Chunk) (changed bool) {
	for i := range c.Transactions {
		tx := &c.Transactions[i]
		isNamed := d.Table == recordsTable && d.takesStatements(statementMark(h, i), tx)
		if r := migration.ReadRecord(tx.Extensions); r != nil && (isNamed || slices.ContainsFunc(d.out.Words, r.Mentions)) {
			at := slices.IndexFunc(tx.Extensions, func(e object.Extension) bool { return e.ID == object.ExtensionStatements })
			r.Statements = nil
			tx.Extensions[at], changed = r.Extension(), true
		}
		updates := migration.ReadUpdates(tx.Extensions)
		for j, u := range updates {
			if isNamed || slices.ContainsFunc(d.out.Words, u.Mentions) {
				at := slices.IndexFunc(tx.Extensions, func(e object.Extension) bool { return e.ID == object.ExtensionUpdates })
				updates[j].Statement = nil
				tx.Extensions[at], changed = migration.UpdatesExtension(updates), true
			}
		}
	}
	return changed
}

// takesStatements reports whether the erasure names the statements of tx, and then adds them to its record.
func (d *redaction) takesStatements(mark []byte, tx *object.Transaction) bool {
	all := query.StatementsOf(tx)
	if all == nil || !d.Is(statementField, mark) {
		return false
	}
	d.addValue(statementField, object.Sum(mark))
	d.statements = append(d.statements, lists.Map(all, func(s query.RecordedStatement) string { return s.SQL })...)
	return true
}

// redactOperation removes the erased values from an operation, and reports whether it changed anything.
func (d *redaction) redactOperation(op *table.Op) bool {
	if !bytes.Equal(op.Key, d.key) || op.Code == table.Define {
		return d.redactSaved(op)
	}
	changed := false
	set := func(old *[]byte, fresh []byte) {
		changed = changed || !bytes.Equal(*old, fresh)
		*old = fresh
	}
	set(&op.RowSeen, d.replacementHash(op.RowSeen))
	for i := range op.Fields {
		arg := &op.Fields[i]
		set(&arg.Seen, d.replacementHash(arg.Seen))
		if op.Code == table.Incr && d.keepsAmounts {
			continue
		}
		fresh := d.redactValue(arg.Name, arg.Value)
		if op.Code == table.Incr && !value.IsNumber(fresh) {
			fresh = value.AppendUint(nil, 0)
		}
		set(&arg.Value, fresh)
	}
	return changed
}
