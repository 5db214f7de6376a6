package edit

import (
	"bytes"
	"slices"
	"strings"

	"aergo/contract/rule"
	"aergo/contract/vm"
	"aergo/ops/query"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/normalize"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// Like an import, a long run of new, moved or edited rows is only encoded. It passes through neither a trial
// run nor the overlay (see loadedRows), and a draft hands it to the pool with its effects (see branch.Load).
// So the effect of such rows must be evident: they fit their columns and rules as they are, and no rule
// relates them to other rows. Every other row is tried as usual, and so gets the usual error. Both ways make
// the same transactions, receipts and state.

// bulkAfterRows is the number of rows for one table from which it pays to prepare a bulkTable.
const bulkAfterRows = 32

// A bulkRun counts the latest transactions of a specWriter, as long as they write single rows of one table.
type bulkRun struct {
	tableID string
	rows    int
	table   *bulkTable // nil if the rows have to be tried
}

// A bulkTable is a table whose rows do not depend on each other.
type bulkTable struct {
	rules       *rule.Set // may be nil
	prefixBytes int       // of its state keys
	schemaKey   []byte
	key         []table.Column
	columns     []table.Column // the others, sorted by their stored names
	positions   map[string]int // in columns, by stored name

	tuple   []byte
	cells   [][]byte // by position
	args    []table.Arg
	effects []execution.FieldEffect
	builder *table.Builder
}

// isBulkWrite reports whether a transaction edits a row, or inserts one, perhaps after deleting one of the
// same table.
func isBulkWrite(specs []table.Spec) bool {
	is := func(s *table.Spec, code table.Code) bool {
		return s.Code == code && s.Flags == 0 && s.Call == nil && len(s.Unset) == 0 && s.Table == specs[0].Table
	}
	return len(specs) == 1 && (is(&specs[0], table.Insert) || is(&specs[0], table.Put) || is(&specs[0], table.Incr)) ||
		len(specs) == 2 && is(&specs[0], table.Del) && len(specs[0].Fields) == 0 && is(&specs[1], table.Insert)
}

// followRun updates w.run for the next transaction.
func (w *specWriter) followRun(specs []table.Spec) (err error) {
	switch {
	case !isBulkWrite(specs):
		w.run = bulkRun{}
		return nil
	case w.run.tableID != specs[0].Table:
		w.run = bulkRun{tableID: specs[0].Table}
	}
	w.run.rows++
	if w.run.rows == bulkAfterRows && rowkey.CheckTable(w.run.tableID) == nil {
		w.run.table, err = w.newBulkTable(w.run.tableID)
	}
	return err
}

// resumeRun continues the run of an earlier specWriter, if the pending transactions end with a load. Tried
// rows between two loads would cost two more updates of the state.
func (w *specWriter) resumeRun() error {
	loads := w.changes.loaded.ended
	if len(loads) == 0 || loads[len(loads)-1].End() != w.pending.Count() {
		return nil
	}
	_, id, _, err := rowkey.Split(loads[len(loads)-1].SchemaKey)
	if err != nil {
		return err
	}
	w.run = bulkRun{tableID: id, rows: bulkAfterRows}
	w.run.table, err = w.newBulkTable(id)
	return err
}

// newBulkTable returns nil if the rows of a table have to be tried.
func (w *specWriter) newBulkTable(id string) (*bulkTable, error) {
	if id == vm.ContractTable || w.conflicts.edition1.HasConflicts() {
		return nil, nil
	}
	schema, err := query.NewSchemas(w.ctx, w.overlay).SharedIn(w.change.Repo).Of(id)
	if err != nil {
		return nil, err
	}
	rules := rule.Of(id, schema)
	if schema.IsOpen() || len(schema.Key) == 0 || rules != nil && (rules.By != "" || rules.Handovers != nil || rules.AffectsEntries(nil)) {
		return nil, nil
	}

	t := &bulkTable{
		rules: rules, positions: map[string]int{}, prefixBytes: len(rowkey.TablePrefix(id)), builder: table.NewBuilder(w.pending.Open),
	}
	if t.schemaKey, err = rowkey.Schema(id); err != nil {
		return nil, err
	}
	for _, name := range schema.Key {
		c, _ := schema.Column(name)
		t.key = append(t.key, c)
	}
	t.columns = slices.DeleteFunc(slices.Clone(schema.Columns), func(c table.Column) bool { return slices.Contains(schema.Key, c.Name) })
	slices.SortFunc(t.columns, func(a, b table.Column) int { return strings.Compare(a.Field(), b.Field()) })
	for i := range t.columns {
		t.positions[t.columns[i].Field()] = i
	}
	t.cells = make([][]byte, len(t.columns))
	return t, nil
}

// addUntried adds a transaction of the current run if its effect is evident, and reports whether it is.
func (a *specAuthor) addUntried(specs []table.Spec) (bool, error) {
	isNormalized, err := a.isNormalized(specs)
	if err != nil || !isNormalized {
		return false, err
	}
	return a.writer.writeUntried(specs)
}

// isNormalized reports whether a Normalizer would leave a transaction of the current run as it is, provided
// that a new row's key is free, and an edited row exists. The key must be canonical: no other spelling of it
// can then be among the loaded rows, which the Normalizer does not see.
func (a *specAuthor) isNormalized(specs []table.Spec) (bool, error) {
	t := a.writer.run.table
	if t == nil || len(specs) != 1 || !isBulkWrite(specs) || a.normalizer.fill != nil {
		return false, nil
	}
	spec := &specs[0]
	isNew := spec.Code == table.Insert
	isDate := func(c table.Column) bool { return c.Type.IsDate() }
	if spec.Whole != isNew || spec.Table != a.writer.run.tableID || !t.fitsKey(spec.Key) || slices.ContainsFunc(t.key, isDate) {
		return false, nil
	}
	t.tuple = rowkey.Append(t.tuple[:0], spec.Key...)
	if !normalize.IsCanonicalKey(t.tuple) {
		return false, nil
	}
	for _, f := range spec.Fields {
		at, ok := t.positions[f.Name]
		if !ok {
			return false, nil
		}
		c := &t.columns[at]
		enc, err := a.normalizer.fitCell(spec.Table, *c, f.Enc)
		if err != nil {
			return false, err
		}
		mayChange := c.Name != f.Name || c.Found && isNew || c.Counter && !isNew
		if fitted, ok := normalize.Fit(enc, c.Type, int(c.Digits)); !ok || mayChange || !bytes.Equal(fitted, f.Enc) {
			return false, nil
		}
	}
	if !isNew {
		return true, nil
	}
	_, exists, err := a.normalizer.keys.FindVariant(spec.Table, spec.Key)
	return !exists, err
}

func (t *bulkTable) fitsKey(key []rowkey.Component) bool {
	return slices.EqualFunc(t.key, key, func(c table.Column, part rowkey.Component) bool {
		want, isStated := table.ComponentType(c.Type)
		return isStated && part.Type() == want
	})
}

// encodeRow returns the stored row for some fields, and leaves them in t.args. It returns nil unless all are
// short, and fit their columns.
func (t *bulkTable) encodeRow(fields []value.Field) []byte {
	if hasLong(fields) {
		return nil
	}
	clear(t.cells)
	for _, f := range fields {
		at, ok := t.positions[f.Name]
		kind := value.KindOf(f.Enc)
		isInline := kind != value.KindAbsent && kind != value.KindLong && kind != value.KindFile
		if !ok || !isInline || t.cells[at] != nil || !t.columns[at].Type.Fits(f.Enc) {
			return nil
		}
		t.cells[at] = f.Enc
	}

	t.args = t.args[:0]
	row := object.AppendArray(make([]byte, 0, fieldsBytes(fields)+2*len(fields)+1), 2*len(fields))
	for at, enc := range t.cells {
		if enc != nil {
			name := t.columns[at].Field()
			t.args, row = append(t.args, table.Arg{Name: name, Value: enc}), append(object.AppendText(row, name), enc...)
		}
	}
	return row
}

// writeUntried adds a transaction of the current run if its effect is evident, and reports whether it is.
func (w *specWriter) writeUntried(specs []table.Spec) (bool, error) {
	t, last := w.run.table, len(specs)-1
	if t == nil || !t.fitsKey(specs[last].Key) || last > 0 && t.rules != nil && t.rules.Referenced {
		return false, nil
	}
	row := t.encodeRow(specs[last].Fields)
	if row == nil {
		return false, nil
	}

	var ops [2]table.Op
	t.builder.Reset()
	for i := range specs {
		op := &ops[i]
		old, isEvident, err := w.prepareOp(op, &specs[i])
		if err != nil {
			return false, err
		}
		if isEvident && !op.Code.IsWholeRow() {
			row, isEvident = t.editRow(op, old)
		}
		if !isEvident || t.builder.Add(op) != nil {
			return false, nil //nolint:nilerr // the trial reports it
		}
	}
	if t.rules != nil && !t.rules.Admits(ops[last].Tuple, row) {
		return false, nil
	}

	w.rows.put(w.pending, t, ops[:len(specs)], row)
	w.payload = t.builder.AppendPayload(w.payload[:0])
	w.pending.Open.Add(&object.Transaction{Payload: w.payload, Extensions: w.markTransaction(specs)})
	return true, w.closeFullChunk()
}

// prepareOp fills in an operation, and returns the row that it finds. It reports whether the row is there to
// be deleted or edited, or the key of a new one is free.
func (w *specWriter) prepareOp(op *table.Op, spec *table.Spec) (old []byte, isEvident bool, _ error) {
	k, err := rowkey.Row(spec.Table, spec.Key...)
	if err != nil {
		return nil, false, nil //nolint:nilerr // the trial reports it
	}
	old, exists, err := w.rows.get(k, spec.Code)
	if err != nil {
		return nil, false, err
	}
	if exists == (spec.Code == table.Insert) || w.conflicts.edition2.IsWatching() && w.conflicts.edition2.Watches(k) {
		return nil, false, nil
	}
	*op = table.Op{Code: spec.Code, Table: spec.Table, Key: k, Tuple: k[w.run.table.prefixBytes:]}
	if spec.Code == table.Del {
		op.RowSeen = rowcodec.VersionOf(old)
	} else {
		op.Fields = w.run.table.args
	}
	return old, true, w.conflicts.edition2.Err()
}

// editRow gives a put its preconditions, and returns the row that a put or an incr makes of old. It reports
// whether that is evident: each field gets another value or a sum of numbers, and the row stays short.
func (t *bulkTable) editRow(op *table.Op, old []byte) (row []byte, isEvident bool) {
	op.SawRow, t.effects = op.Code == table.Put, t.effects[:0]
	for i := range op.Fields {
		f, kind := &op.Fields[i], execution.FieldSet
		was, _ := rowcodec.Lookup(old, f.Name)
		switch {
		case op.SawRow && !value.Equal(was, f.Value):
			f.Seen = operation.SeenHash(was)
		case !op.SawRow && value.IsNumber(was) && value.IsNumber(f.Value):
			kind = execution.FieldIncr
		default:
			return nil, false
		}
		t.effects = append(t.effects, execution.FieldEffect{Name: f.Name, Kind: kind, Value: f.Value})
	}
	row, err := roweffect.ApplyFields(nil, old, t.effects)
	return row, err == nil && len(row) <= table.ShortRowBytes && !bytes.Equal(row, old)
}
