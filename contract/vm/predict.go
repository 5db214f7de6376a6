package vm

import (
	"cmp"
	"slices"

	"aergo/contract/lang"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// accessRecorder records the accesses that a call may make, whichever rows exist. It implements lang.Ledger.
type accessRecorder struct {
	callStack
	base   execution.View
	add    func(execution.Access)
	steps  int // steps left for the prediction
	tables map[*lang.Table]*openTable
	last   *lang.Table // the most recent result of Table
}

// dependencyReader reads the state before the block while a transaction's accesses are being predicted. It
// declares each row that it reads as a row on which that prediction depends.
type dependencyReader struct {
	execution.Reader
	f *accessRecorder
}

// Row implements execution.Reader.
func (p dependencyReader) Row(k []byte) ([]byte, bool, error) {
	p.f.declareRead(k, execution.DependsOnAll)
	return p.Reader.Row(k)
}

// predict records the accesses of a call in f. It returns errUnpredictable if they cannot be predicted.
func (d *declarer) predict(f *accessRecorder, call *Call) error {
	add := f.add
	f.callStack = callStack{rt: d.rt, reader: dependencyReader{d.base, f}}
	c, fn, err := f.rt.findFunction(f.reader, call.Contract, call.Function)
	if err != nil {
		return err
	}
	if fn.Upgrade { // later calls depend on the upgraded contract
		k, _ := contractKey(c.Name)
		add(execution.Access{Key: k, Part: execution.PartRow, Mode: execution.Write, Premise: execution.DependsOnAll})
		return errUnpredictable
	}

	caller, _, err := f.rt.callerName(f.base, call)
	if err != nil {
		return err
	}
	args, err := call.values(c)
	if err != nil {
		return err
	}
	missing, err := c.missingTables(d.base, fn, args)
	if err != nil {
		return err
	}
	for _, t := range missing { // later transactions depend on the new table
		add(execution.Access{Key: t.key, Part: execution.PartRow, Mode: execution.Write, Premise: execution.DependsOnAll})
	}

	if name := c.handoverTable(fn, args); name != "" {
		if k, err := key.Schema(name); err == nil { // later transactions depend on the new rule
			add(execution.Access{Key: k, Part: execution.PartRow, Mode: execution.Write, Premise: execution.DependsOnAll})
			add(execution.Access{Part: execution.PartAll})
		}
	}

	f.begin(c, caller, call)
	return f.run(fn, args)
}

// run predicts the accesses of a call of fn, a function of the contract at the top of the call stack.
func (f *accessRecorder) run(fn *lang.Function, args []lang.Value) error {
	p, ok := f.top().program.(lang.Predictor)
	if !ok {
		return errUnpredictable
	}
	known, steps, err := p.Predict(f, f.invocation(fn, args, f.steps))
	f.steps -= steps
	if !known {
		return errUnpredictable
	}
	return err
}

func (f *accessRecorder) declareRead(k []byte, premise execution.Dependency) {
	f.add(execution.Access{Key: k, Part: execution.PartExistence, Mode: execution.Read})
	f.add(execution.Access{Key: k, Part: execution.PartRow, Mode: execution.Read, Premise: premise})
}

func (f *accessRecorder) declareWrite(k []byte, grows int) {
	f.add(execution.Access{Key: k, Part: execution.PartExistence, Mode: execution.Write})
	f.add(execution.Access{Key: k, Part: execution.PartRow, Mode: execution.Write, GrowBytes: grows})
}

// Table implements lang.Ledger.
func (f *accessRecorder) Table(name string) (*lang.Table, error) {
	if f.last != nil && f.last.Name == name { // its schema is declared already
		return f.last, nil
	}

	t, err := f.rt.open(f.reader, name)
	if err != nil || t == nil {
		return nil, err
	}
	if guard, err := f.guardOf(t); guard != nil || err != nil { // a guard's reads are known only at run time
		return nil, cmp.Or(err, errUnpredictable)
	}
	if refers, err := f.rt.refersToGuarded(f.reader, t.set); refers || err != nil {
		return nil, cmp.Or(err, errUnpredictable)
	}
	f.tables[t.Table.Table], f.last = t, t.Table.Table
	return t.Table.Table, nil
}

// Row implements lang.Ledger.
func (f *accessRecorder) Row(of *lang.Table, values []lang.Value) (lang.Row, error) {
	k, ok, err := f.tables[of].rowKey(values)
	if err != nil || !ok {
		return nil, err
	}
	f.declareRead(k.state, 0)
	return nil, nil
}

// Rows implements lang.Ledger.
func (f *accessRecorder) Rows(of *lang.Table, s lang.Search, _ func(lang.Row) (bool, error)) error {
	t := f.tables[of]
	tuple, ok, err := t.Tuple(s.Key)
	if err == nil && ok {
		f.add(execution.Access{Key: key.RowFromEncoded(t.Name, tuple), Part: execution.PartBelow, Mode: execution.Read})
	}
	return err
}

// Insert implements lang.Ledger.
func (f *accessRecorder) Insert(of *lang.Table, columns []string, values []lang.Value) error {
	t := f.tables[of]
	tuple, data, err := t.newRow(columns, values)
	if err != nil {
		return err
	}
	known := !slices.ContainsFunc(values, func(v lang.Value) bool { return !v.IsKnown() })
	for i, name := range columns {
		if !values[i].IsKnown() && slices.Contains(t.Table.Key, name) {
			return errUnpredictable
		}
	}
	grows := len(data) + rowOverheadBytes
	if !known {
		grows = t.maxGrowth(columns, values)
	}
	f.declareWrite(t.stateKey(tuple), grows)
	if t.set == nil {
		return nil
	}
	if !known && t.set.AffectsEntries(columns) || !t.set.DeclareNew(tuple, data, f.add) {
		return errUnpredictable
	}
	return nil
}

// rowOverheadBytes is an upper bound on the bytes that the encoding's headers add to a row or a field.
const rowOverheadBytes = 64

// maxGrowth returns an upper bound on the bytes by which storing values can lengthen a row.
func (t *openTable) maxGrowth(columns []string, values []lang.Value) int {
	total := rowOverheadBytes
	for i, name := range columns {
		at := t.ColumnIndex(name)
		switch {
		case at < 0:
		case values[i].IsKnown():
			if enc, err := values[i].Append(make([]byte, 0, 16)); err == nil {
				total += len(enc) + len(name) + rowOverheadBytes
			}
		case t.Columns[at].Type == value.TypeInteger.String(), t.Columns[at].Type == value.TypeDecimal.String(),
			t.Columns[at].Type == value.TypeBool.String():
			total += value.StoredBits/8 + len(name) + rowOverheadBytes
		default:
			return table.MaxRowBytes
		}
	}
	return total
}

// Update implements lang.Ledger.
func (f *accessRecorder) Update(of *lang.Table, row lang.Row, columns []string, values []lang.Value) error {
	t := f.tables[of]
	var ids []string
	for _, name := range columns {
		id, _ := t.ID(name)
		ids = append(ids, id)
	}
	return f.change(t, row, ids, t.maxGrowth(columns, values))
}

func (f *accessRecorder) change(t *openTable, row lang.Row, ids []string, grows int) error {
	at := row.(lang.PredictedRow)
	if len(at.Key) < len(t.Table.Key) || t.set != nil && t.set.AffectsEntries(ids) {
		return errUnpredictable
	}
	k, ok, err := t.rowKey(at.Key)
	if err != nil || !ok {
		return err
	}
	f.declareWrite(k.state, grows)
	if len(ids) == 0 && t.set != nil {
		t.set.DeclareDelete(k.state, f.add)
	}
	return nil
}

// Delete implements lang.Ledger.
func (f *accessRecorder) Delete(of *lang.Table, row lang.Row) error {
	return f.change(f.tables[of], row, nil, 0)
}

// Emit implements lang.Ledger.
func (f *accessRecorder) Emit(string, []lang.Value) error { return nil }

// Call implements lang.Ledger.
func (f *accessRecorder) Call(name, fn string, args []lang.Value, _ int) (lang.Value, int, error) {
	found, err := f.enter(f.Self(), name, fn)
	if err != nil {
		return lang.Value{}, 0, err
	}
	defer f.leave()
	return lang.Value{}, 0, f.run(found, args)
}

// Block implements lang.Ledger. The values are unknown, because a call's declared accesses must not depend on
// its block.
func (f *accessRecorder) Block() (height, time lang.Value) {
	return lang.OfUnknown(), lang.OfUnknown()
}

// Member implements lang.Ledger. Membership depends on the time.
func (f *accessRecorder) Member(string) lang.Member {
	return lang.Member{Key: lang.OfUnknown(), Roles: lang.OfUnknown(), Permission: lang.OfUnknown()}
}

// Mark implements lang.Ledger. Savepoints are ignored, because accesses that are undone must still be
// declared.
func (f *accessRecorder) Mark() lang.Mark { return 0 }

// Keep implements lang.Ledger.
func (f *accessRecorder) Keep(lang.Mark) (int, error) { return 0, nil }

// Revert implements lang.Ledger.
func (f *accessRecorder) Revert(lang.Mark) {}

// Reach implements lang.Ledger.
func (f *accessRecorder) Reach(int, int) {}
