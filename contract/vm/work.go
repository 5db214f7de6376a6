package vm

import (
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

// Limits of what a call emits.
const (
	MaxEvents     = execution.MaxEvents
	maxEventBytes = 64 << 10
	// maxBuiltinEventBytes holds in a call of a built-in contract: Ethereum's logs have some 300 bytes each.
	maxBuiltinEventBytes = 512 << 10
)

// work is a call under way: what it has changed lies on top of the view. It implements lang.Ledger.
type work struct {
	stack
	view    execution.View
	tables  map[*lang.Table]*opened
	byName  map[string]*opened
	indexes indexes
	changes changes
	events  []execution.Event
	told    int // bytes of them
	marks   []mark
	session wasm.Session
	isTimed bool // it has asked for its block
	isMoved bool // a merge or a replay has brought it
	tracer  *tracer

	isKeyReplaced bool // that has signed it
}

type opened struct {
	*relation.Table
	set *rule.Set // nil without rules
}

func (rt *Runtime) newWork(view execution.View, t *tracer) *work {
	return &work{stack: stack{rt: rt, reader: view}, view: view, tables: map[*lang.Table]*opened{}, byName: map[string]*opened{}, tracer: t}
}

// open returns a table, nil if there is none.
func (rt *Runtime) open(view execution.Reader, name string) (*opened, error) {
	k, err := key.Schema(name)
	if err != nil {
		return nil, refuse("%s", err)
	}
	row, ok, err := view.Row(k)
	if err != nil || !ok {
		return nil, err
	}
	t, set, err := rt.book.Table(name, row)
	if err != nil {
		return nil, err
	}
	if t == nil {
		return nil, refuse("table %s states no key, so that a program cannot tell its rows apart", name)
	}
	return &opened{t, set}, nil
}

// Table implements lang.Ledger.
func (w *work) Table(name string) (*lang.Table, error) {
	t := w.byName[name]
	if t == nil {
		var err error
		if t, err = w.rt.open(w.view, name); err != nil || t == nil {
			return nil, err
		}
		w.keep(t)
	}

	// Only a transaction's own call has made sure of this, and any writer can take a name that is still free.
	if len(w.frames) > 0 && w.top().isForged(t) {
		return nil, taken(t.Name, w.top().Contract)
	}
	return t.Table.Table, nil
}

// keep notes a table for the rest of the call.
func (w *work) keep(t *opened) { w.byName[t.Name], w.tables[t.Table.Table] = t, t }

// Row implements lang.Ledger.
func (w *work) Row(of *lang.Table, k []lang.Value) (lang.Row, error) {
	t := w.tables[of]
	tuple, ok, err := t.Tuple(k)
	if err != nil || !ok {
		return nil, err
	}
	at, err := w.at(t, tuple)
	if err == nil {
		err = w.mayRead(t, tuple, at.exists)
	}
	if err != nil || !at.exists {
		return nil, err
	}
	return w.row(t, at.tuple, at.now), nil
}

// row returns a row as the contract sees it that runs.
func (w *work) row(t *opened, tuple, data []byte) *relation.Row {
	return &relation.Row{Table: t.Table, Tuple: tuple, Data: data, HasFiles: !w.top().isFirst()}
}

// at returns what the call has made of a row, or the row as it is.
func (w *work) at(t *opened, tuple []byte) (*workRow, error) {
	k := key.RowFromEncoded(t.Name, tuple)
	if r, ok := w.changes.rows.Get(string(k)); ok {
		return r, nil
	}
	row, ok, err := w.view.Row(k)
	return &workRow{key: k, tuple: tuple, before: row, now: row, existed: ok, exists: ok}, err
}

// change gives a row other fields, or with nil ends it.
func (w *work) change(t *opened, r *workRow, now []byte) error {
	if t.Name == ContractTable && editions.Of(w.rt.Edition()).GuardedContracts {
		return refuse("no function changes contracts")
	}
	if t.set != nil && t.set.By != "" && t.set.By != w.top().Name {
		return refuse("%s: only functions of contract %s change its rows", t.Name, t.set.By)
	}
	w.tracer.changed(&w.stack, t, r, now)
	w.changes.set(r, now)
	return nil
}

// newRow returns the fields and the key of a row to insert, with defaults in place of what is not said.
func (t *opened) newRow(columns []string, values []lang.Value) (tuple, data []byte, err error) {
	k := make([]lang.Value, len(t.Table.Key))
	var fields []value.Field
	for i, name := range columns {
		at := slices.IndexFunc(t.Columns, func(c lang.Column) bool { return c.Name == name })
		if at < 0 {
			return nil, nil, refuse("table %s has no column %s", t.Name, name)
		}
		if place := slices.Index(t.Table.Key, name); place >= 0 {
			k[place] = values[i]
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
			return nil, nil, refuse("a row of %s needs a value for %s, which is in the key", t.Name, t.Table.Key[i])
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
		err = refuse("%v is no key of table %s", k, t.Name)
	}
	if err != nil {
		return nil, nil, err
	}
	data, err = table.AppendRow([]byte{}, fields)
	if err != nil {
		return nil, nil, refuse("a row of %s: %s", t.Name, err)
	}
	return tuple, data, nil
}

// Insert implements lang.Ledger.
func (w *work) Insert(of *lang.Table, columns []string, values []lang.Value) error {
	t := w.tables[of]
	tuple, data, err := t.newRow(columns, values)
	if err != nil {
		return err
	}
	r, err := w.at(t, tuple)
	if err != nil {
		return err
	}
	if r.exists {
		return refuse("there is a row with this key in %s already", t.Name)
	}
	return w.change(t, r, data)
}

// Update implements lang.Ledger.
func (w *work) Update(of *lang.Table, row lang.Row, columns []string, values []lang.Value) error {
	t := w.tables[of]
	r, err := w.at(t, row.(*relation.Row).Tuple)
	if err != nil || !r.exists {
		return err
	}
	fields := table.FieldList(r.now)
	for i, name := range columns {
		at := slices.IndexFunc(t.Columns, func(c lang.Column) bool { return c.Name == name })
		f, err := t.Field(at, values[i])
		if err != nil {
			return err
		}
		place, found := slices.BinarySearchFunc(fields, f.Name, func(o value.Field, name string) int { return strings.Compare(o.Name, name) })
		switch {
		case found && value.Absent(f.Enc):
			fields = slices.Delete(fields, place, place+1)
		case found:
			fields[place] = f
		case !value.Absent(f.Enc):
			fields = slices.Insert(fields, place, f)
		}
	}
	data, err := table.AppendRow([]byte{}, fields)
	if err != nil {
		return refuse("a row of %s: %s", t.Name, err)
	}
	return w.change(t, r, data)
}

// Delete implements lang.Ledger.
func (w *work) Delete(of *lang.Table, row lang.Row) error {
	t := w.tables[of]
	r, err := w.at(t, row.(*relation.Row).Tuple)
	if err != nil || !r.exists {
		return err
	}
	return w.change(t, r, nil)
}

// Emit implements lang.Ledger.
func (w *work) Emit(name string, args []lang.Value) error {
	e := execution.Event{Contract: w.top().Name, Name: name}
	for _, a := range args {
		enc, err := a.Append(nil)
		if err != nil {
			return err
		}
		e.Values = append(e.Values, enc)
		w.told += len(enc)
	}

	most := maxEventBytes
	if w.frames[0].builtin != nil {
		most = maxBuiltinEventBytes
	}
	if w.events = append(w.events, e); len(w.events) > MaxEvents || w.told > most {
		return refuse("a call emits at most %d events of %d bytes together", MaxEvents, most)
	}
	w.tracer.emitted(&w.stack, name, args)
	return nil
}

// Call implements lang.Ledger.
func (w *work) Call(name, fn string, args []lang.Value, limit int) (lang.Value, int, error) {
	return w.callAs(w.Self(), name, fn, args, limit)
}

// callAs runs a function of another contract for a caller.
func (w *work) callAs(caller lang.Value, name, fn string, args []lang.Value, limit int) (lang.Value, int, error) {
	from := w.top().Contract
	f, err := w.enter(caller, name, fn)
	if err != nil {
		return lang.Value{}, 0, err
	}
	defer w.leave()

	if err := knowsFiles(w.top().Contract, args...); err != nil {
		return lang.Value{}, 0, err
	}
	answer, steps, err := w.run(f, args, limit)
	if refused := new(lang.Refusal); errors.As(err, &refused) && refused.Contract == "" {
		refused.Contract = name
	}
	if err == nil {
		err = knowsFiles(from, answer)
	}
	return answer, steps, err
}

// run runs a function of the topmost contract.
func (w *work) run(f *lang.Function, args []lang.Value, limit int) (lang.Value, int, error) {
	w.tracer.called(&w.stack, f, args)
	answer, steps, err := w.top().program.Run(w, w.invocation(f, args, limit))
	w.tracer.ended(&w.stack, answer, steps, err)
	return answer, steps, err
}

// knowsFiles refuses to hand a file to a contract whose language has none.
func knowsFiles(c *Contract, values ...lang.Value) error {
	if c.isFirst() && slices.ContainsFunc(values, func(v lang.Value) bool { return v.Kind() == lang.File }) {
		return refuse(lang.NoFiles)
	}
	return nil
}

// Block implements lang.Ledger.
func (w *work) Block() (height, time lang.Value) {
	w.isTimed = true
	b := w.view.Block()
	return lang.OfInt(int64(b.Height)), lang.OfInt(int64(b.TimeMillis))
}

// Member implements lang.Ledger.
func (w *work) Member(name string) lang.Member {
	m, ok := w.view.Member(name)
	w.isTimed = w.isTimed || m.IsTimed
	if !ok {
		return lang.Member{}
	}

	roles, _ := lang.Of(listOf(m.Roles)) // which refuses no list
	return lang.Member{Key: lang.OfBytes(string(m.Key[:])), Roles: roles, Permission: lang.OfText(m.Permission)}
}

// Reach implements lang.Ledger.
func (w *work) Reach(line, steps int) { w.tracer.reached(&w.stack, line, steps) }

// listOf returns texts as an encoded list.
func listOf(texts []string) []byte {
	elements := make([][]byte, len(texts))
	for i, text := range texts {
		elements[i] = value.AppendText(nil, text)
	}
	return value.AppendList(nil, elements...)
}
