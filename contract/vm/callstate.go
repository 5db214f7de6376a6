package vm

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/contract/rule"
	"aergo/contract/wasm"
	"aergo/repo/editions"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// Limits on the events of a call.
const (
	MaxEvents     = execution.MaxEvents
	maxEventBytes = 64 << 10
	// maxBuiltinEventBytes replaces maxEventBytes in a call of a built-in contract, because Ethereum's logs
	// take about 300 bytes each.
	maxBuiltinEventBytes = 512 << 10
)

// callState is the state of a running call. It holds the call's changes in memory, on top of the rows of an
// execution.View. It implements lang.Ledger.
type callState struct {
	callStack
	view       execution.View
	tables     map[*lang.Table]*openTable
	byName     map[string]*openTable
	indexes    indexCache
	changes    changeSet
	events     []execution.Event
	eventBytes int // total size of the events' values
	marks      []mark
	session    wasm.Session
	isTimed    bool // the call depends on its block's height or time
	isMoved    bool // a merge or a replay has brought the call
	tracer     *tracer

	isKeyReplaced bool                // the signing key has been replaced
	sourceRow     execution.RowReader // reads the source of the merge that has brought the call; may be nil
}

// openTable is a table together with the state that one call, or the prediction of its accesses, keeps for
// it.
type openTable struct {
	*relation.Table
	set *rule.Set // nil without rules

	// Consecutive statements often use the same row, so the last key and row are cached.
	lastValues []lang.Value // the values that rowKey encoded last
	lastKey    rowKey
	lastRow    *stagedRow // the row that stagedRowOf last read from the view
}

// rowKey is a row's key, both as a key of the state tree and as the encoded tuple of its key columns.
type rowKey struct{ state, tuple []byte }

// rowKey encodes the values of a key, and reports false if no row can have them.
func (t *openTable) rowKey(values []lang.Value) (rowKey, bool, error) {
	if len(values) == 0 || !slices.Equal(values, t.lastValues) {
		tuple, ok, err := t.Tuple(values)
		if err != nil || !ok {
			return rowKey{}, false, err
		}
		t.lastValues = append(t.lastValues[:0], values...)
		t.lastKey = rowKey{key.RowFromEncoded(t.Name, tuple), tuple}
	}
	return t.lastKey, true, nil
}

// stateKey returns the state tree's key for the encoded tuple of a row's key columns. The caller must not
// change the result.
func (t *openTable) stateKey(tuple []byte) []byte {
	if len(tuple) > 0 && bytes.Equal(tuple, t.lastKey.tuple) {
		return t.lastKey.state
	}
	return key.RowFromEncoded(t.Name, tuple)
}

// newCallState is not a method, because every package that can reach a Runtime would then compile the B-tree
// of [changeSet] again.
func newCallState(rt *Runtime, view execution.View, t *tracer) *callState {
	return &callState{
		callStack: callStack{rt: rt, reader: view}, view: view, tables: map[*lang.Table]*openTable{}, byName: map[string]*openTable{}, tracer: t,
	}
}

// open returns the named table, or nil if it does not exist. It refuses a table without a key.
func (rt *Runtime) open(view execution.Reader, name string) (*openTable, error) {
	k, err := key.Schema(name)
	if err != nil {
		return nil, lang.Refuse("%s", err)
	}
	row, ok, err := view.Row(k)
	if err != nil || !ok {
		return nil, err
	}
	t, set, err := rt.enforcer.Table(name, row)
	if err != nil {
		return nil, err
	}
	if t == nil {
		return nil, lang.Refuse("table %s states no key, so that a program cannot tell its rows apart", name)
	}
	return &openTable{Table: t, set: set}, nil
}

// Table implements lang.Ledger.
func (w *callState) Table(name string) (*lang.Table, error) {
	t := w.byName[name]
	if t == nil {
		var err error
		if t, err = w.rt.open(w.view, name); err != nil || t == nil {
			return nil, err
		}
		w.cacheTable(t)
	}

	// If a built-in contract uses a table under one of its own table names, check that this contract has
	// created the table. Any writer can create a table under a name that is still free, and createTables
	// makes this check only when a transaction calls the contract directly.
	if len(w.frames) > 0 && w.top().isForged(t) {
		return nil, errTableTaken(t.Name, w.top().Contract)
	}
	return t.Table.Table, nil
}

// cacheTable caches t for the rest of the call.
func (w *callState) cacheTable(t *openTable) { w.byName[t.Name], w.tables[t.Table.Table] = t, t }

// Row implements lang.Ledger.
func (w *callState) Row(of *lang.Table, values []lang.Value) (lang.Row, error) {
	t := w.tables[of]
	k, ok, err := t.rowKey(values)
	if err != nil || !ok {
		return nil, err
	}
	at, err := w.stagedRowOf(t, k.tuple)
	if err == nil {
		err = w.checkRead(t, k.tuple, at.exists)
	}
	if err != nil || !at.exists {
		return nil, err
	}
	return w.row(t, at.tuple, at.now), nil
}

// row wraps an encoded row for the running contract.
func (w *callState) row(t *openTable, tuple, data []byte) *relation.Row {
	return &relation.Row{Table: t.Table, Tuple: tuple, Data: data, HasFiles: !w.top().isFirstLanguage()}
}

// stagedRowOf returns the row with the call's changes so far, or a new stagedRow for the stored row.
func (w *callState) stagedRowOf(t *openTable, tuple []byte) (*stagedRow, error) {
	k := t.stateKey(tuple)
	if r := w.changes.get(k); r != nil {
		return r, nil
	}
	if t.lastRow == nil || !bytes.Equal(t.lastRow.key, k) {
		row, ok, err := w.view.Row(k)
		if err != nil {
			return nil, err
		}
		t.lastRow = &stagedRow{key: k, tuple: tuple, before: row, now: row, existed: ok, exists: ok}
	}
	return t.lastRow, nil
}

// change replaces the fields of the row r with the encoded fields in the argument now. If that argument is
// nil, it deletes r. It refuses if the running contract may not change the table.
func (w *callState) change(t *openTable, r *stagedRow, now []byte) error {
	if t.Name == ContractTable && editions.Of(w.rt.Edition()).GuardedContracts {
		return lang.Refuse("no function changes contracts")
	}
	if t.set != nil && t.set.By != "" && t.set.By != w.top().Name {
		return lang.Refuse("%s: only functions of contract %s change its rows", t.Name, t.set.By)
	}
	w.tracer.traceChange(&w.callStack, t, r, now)
	w.changes.set(r, now)
	return nil
}

// newRow returns the encoded key and fields of a row to insert, with defaults for the omitted columns.
func (t *openTable) newRow(columns []string, values []lang.Value) (tuple, data []byte, err error) {
	k := make([]lang.Value, len(t.Table.Key))
	var fields []value.Field
	for i, name := range columns {
		at := t.ColumnIndex(name)
		if at < 0 {
			return nil, nil, lang.Refuse("table %s has no column %s", t.Name, name)
		}
		if pos := slices.Index(t.Table.Key, name); pos >= 0 {
			k[pos] = values[i]
			continue
		}
		if !values[i].IsKnown() {
			continue
		}
		f, err := t.Field(at, values[i])
		if err != nil {
			return nil, nil, err
		}
		if !value.Absent(f.Enc) {
			fields = append(fields, f)
		}
	}
	for i, v := range k {
		if v.Kind() == lang.Null {
			return nil, nil, lang.Refuse("a row of %s needs a value for %s, which is in the key", t.Name, t.Table.Key[i])
		}
	}
	if t.set != nil {
		fields = t.set.WithDefaults(fields, columns)
	}
	slices.SortFunc(fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	if i := slices.IndexFunc(k, func(v lang.Value) bool { return !v.IsKnown() }); i >= 0 {
		k = k[:i]
	}
	tuple, ok, err := t.Tuple(k)
	if err == nil && !ok {
		err = lang.Refuse("%v is no key of table %s", k, t.Name)
	}
	if err != nil {
		return nil, nil, err
	}
	data, err = table.AppendRow(make([]byte, 0, 32), fields)
	if err != nil {
		return nil, nil, lang.Refuse("a row of %s: %s", t.Name, err)
	}
	return tuple, data, nil
}

// Insert implements lang.Ledger.
func (w *callState) Insert(of *lang.Table, columns []string, values []lang.Value) error {
	t := w.tables[of]
	tuple, data, err := t.newRow(columns, values)
	if err != nil {
		return err
	}
	r, err := w.stagedRowOf(t, tuple)
	if err != nil {
		return err
	}
	if r.exists {
		return lang.Refuse("there is a row with this key in %s already", t.Name)
	}
	return w.change(t, r, data)
}

// Update implements lang.Ledger.
func (w *callState) Update(of *lang.Table, row lang.Row, columns []string, values []lang.Value) error {
	t := w.tables[of]
	r, err := w.stagedRowOf(t, row.(*relation.Row).Tuple)
	if err != nil || !r.exists {
		return err
	}
	fields := table.FieldList(r.now)
	for i, name := range columns {
		at := t.ColumnIndex(name)
		f, err := t.Field(at, values[i])
		if err != nil {
			return err
		}
		pos, found := slices.BinarySearchFunc(fields, f.Name, func(o value.Field, name string) int { return strings.Compare(o.Name, name) })
		switch {
		case found && value.Absent(f.Enc):
			fields = slices.Delete(fields, pos, pos+1)
		case found:
			fields[pos] = f
		case !value.Absent(f.Enc):
			fields = slices.Insert(fields, pos, f)
		}
	}
	data, err := table.AppendRow(make([]byte, 0, len(r.now)+8), fields)
	if err != nil {
		return lang.Refuse("a row of %s: %s", t.Name, err)
	}
	return w.change(t, r, data)
}

// Delete implements lang.Ledger.
func (w *callState) Delete(of *lang.Table, row lang.Row) error {
	t := w.tables[of]
	r, err := w.stagedRowOf(t, row.(*relation.Row).Tuple)
	if err != nil || !r.exists {
		return err
	}
	return w.change(t, r, nil)
}

// Emit implements lang.Ledger.
func (w *callState) Emit(name string, args []lang.Value) error {
	e := execution.Event{Contract: w.top().Name, Name: name}
	e.Values = slices.Grow(e.Values, len(args))
	for _, a := range args {
		enc, err := a.Append(make([]byte, 0, len(a.Text())+8))
		if err != nil {
			return err
		}
		e.Values = append(e.Values, enc)
		w.eventBytes += len(enc)
	}

	most := maxEventBytes
	if w.frames[0].builtin != nil {
		most = maxBuiltinEventBytes
	}
	w.events = append(w.events, e)
	if len(w.events) > MaxEvents || w.eventBytes > most {
		return lang.Refuse("a call emits at most %d events of %d bytes together", MaxEvents, most)
	}
	w.tracer.traceEvent(&w.callStack, name, args)
	return nil
}

// Call implements lang.Ledger.
func (w *callState) Call(name, fn string, args []lang.Value, limit int) (lang.Value, int, error) {
	return w.callAs(w.Self(), name, fn, args, limit)
}

// callAs runs a function of another contract, which sees caller as its caller.
func (w *callState) callAs(caller lang.Value, name, fn string, args []lang.Value, limit int) (lang.Value, int, error) {
	from := w.top().Contract
	f, err := w.enter(caller, name, fn)
	if err != nil {
		return lang.Value{}, 0, err
	}
	defer w.leave()

	if err := checkFileSupport(w.top().Contract, args...); err != nil {
		return lang.Value{}, 0, err
	}
	answer, steps, err := w.run(f, args, limit)
	if refused, ok := errors.AsType[*lang.Refusal](err); ok && refused.Contract == "" {
		refused.Contract = name
	}
	if err == nil {
		err = checkFileSupport(from, answer)
	}
	return answer, steps, err
}

// run runs a function of the contract at the top of the call stack.
func (w *callState) run(f *lang.Function, args []lang.Value, limit int) (lang.Value, int, error) {
	w.tracer.traceCall(&w.callStack, f, args)
	in := w.invocation(f, args, limit)
	in.SkipsLines = w.tracer == nil
	answer, steps, err := w.top().program.Run(w, in)
	w.tracer.traceReturn(&w.callStack, answer, steps, err)
	return answer, steps, err
}

// checkFileSupport refuses to pass a file to a contract whose language does not support files.
func checkFileSupport(c *Contract, values ...lang.Value) error {
	if c.isFirstLanguage() && slices.ContainsFunc(values, func(v lang.Value) bool { return v.Kind() == lang.File }) {
		return lang.Refuse(lang.NoFiles)
	}
	return nil
}

// Block implements lang.Ledger.
func (w *callState) Block() (height, time lang.Value) {
	w.isTimed = true
	b := w.view.Block()
	return lang.OfInt(int64(b.Height)), lang.OfInt(int64(b.TimeMillis))
}

// Member implements lang.Ledger.
func (w *callState) Member(name string) lang.Member {
	m, ok := w.view.Member(name)
	w.isTimed = w.isTimed || m.IsTimed
	if !ok {
		return lang.Member{}
	}

	roles, _ := lang.Of(value.AppendTexts(nil, m.Roles)) // Of never refuses a list
	return lang.Member{Key: lang.OfBytes(string(m.Key[:])), Roles: roles, Permission: lang.OfText(m.Permission)}
}

// Reach implements lang.Ledger.
func (w *callState) Reach(line, steps int) { w.tracer.traceLine(&w.callStack, line, steps) }
