package vm

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/contract/relation"
	"aergo/contract/rule"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
)

// guardOf returns the built-in contract whose [builtin.Guard] checks reads of t by the currently running
// contract, or nil.
func (s *callStack) guardOf(t *openTable) (*Contract, error) {
	if !strings.Contains(t.Name, ".") || s.top().builtin != nil {
		return nil, nil
	}

	// Guard the table even if no built-in contract owns it, since any writer can create a table that is named
	// like a table of rows quoted from another ledger.
	name := languages.Quoting
	if t.set != nil && s.rt.IsBuiltin(t.set.By) {
		name = t.set.By
	}
	by, err := s.rt.builtin(name)
	if by == nil || by.builtin.GuardOf(t.Name) == nil {
		return nil, err
	}
	return by, nil
}

// askGuard runs the function with which a built-in contract, the argument by, checks the read r (see
// [builtin.Guard]). From edition 3 on, that function reads tables on behalf of the contract, and so cannot be
// misled by a table that a writer has created under one of the contract's table names.
func (w *callState) askGuard(by *Contract, r builtin.Read) error {
	if w.Rules().CompleteQuotes {
		w.frames = append(w.frames, frame{Contract: by})
		defer w.leave()
	}
	return by.builtin.GuardOf(r.Table.Name)(w, r)
}

// checkRead runs the check that guards reads of the table t, if t has such a check, for the row whose encoded
// key is the argument tuple.
func (w *callState) checkRead(t *openTable, tuple []byte, exists bool) error {
	by, err := w.guardOf(t)
	if by == nil {
		return err
	}
	err = w.checkRow(by, t, tuple, exists)
	w.tracer.traceRead(&w.callStack, GuardedRead{Table: t.Name, From: tuple}, err)
	return err
}

func (w *callState) checkRow(by *Contract, t *openTable, tuple []byte, exists bool) error {
	k, err := t.KeyOf(tuple)
	if err != nil {
		return lang.Refuse("that is no key of table %s", t.Name)
	}
	return w.askGuard(by, builtin.Read{Table: t.Table.Table, Key: k, From: tuple, Exists: exists})
}

// checkSearch asks the contract that guards reads of t, if t has such a guard, whether the search s is
// allowed. prefix is the encoding of the search's key. checkSearch returns fn, wrapped so that the guard also
// checks each row that is found.
func (w *callState) checkSearch(t *openTable, prefix []byte, s lang.Search, fn rowFunc) (rowFunc, error) {
	by, err := w.guardOf(t)
	if by == nil {
		return fn, err
	}

	if from, to := t.Bounds(prefix, s); bytes.Compare(from, to) < 0 {
		if w.Rules().CompleteQuotes {
			err = w.askGuard(by, searchOf(t, from, to))
		}
		w.tracer.traceRead(&w.callStack, GuardedRead{Table: t.Name, From: from, To: to}, err)
	}
	return func(r lang.Row) (bool, error) {
		tuple := r.(*relation.Row).Tuple
		if err := w.checkRow(by, t, tuple, true); err != nil {
			w.tracer.traceRead(&w.callStack, GuardedRead{Table: t.Name, From: tuple}, err)
			return false, err
		}
		return fn(r)
	}, err
}

type rowFunc = func(lang.Row) (more bool, err error)

// checkReference implements rule.Enforcer.CheckReference: it refuses a reference to a quoted row if a
// contract function would not be allowed to read that row.
func (rt *Runtime) checkReference(view execution.View, row []byte, out *execution.Outcome) (why string, err error) {
	_, name, tuple, err := key.Split(row)
	if err != nil || !strings.Contains(name, ".") {
		return "", nil //nolint:nilerr // no table has such a row, which the rule says itself
	}
	by, t, err := rt.guardOfReferences(view, name)
	if by == nil {
		return "", err
	}
	exists, err := view.Exists(row)
	if err != nil {
		return "", err
	}

	w := newCallState(rt, view, nil)
	err = w.checkRow(by, t, tuple, exists)
	out.Timed = out.Timed || w.isTimed
	return splitRefusal(err)
}

// guardOfReferences returns the built-in contract that owns the named table and checks reads of it with a
// [builtin.Guard], and the table itself. Both are nil if the table has no such guard.
func (rt *Runtime) guardOfReferences(view execution.Reader, name string) (*Contract, *openTable, error) {
	t, err := rt.open(view, name)
	if errors.As(err, new(*lang.Refusal)) {
		return nil, nil, nil
	}
	if t == nil || t.set == nil {
		return nil, nil, err
	}
	by, err := rt.builtin(t.set.By)
	if by == nil || by.builtin.GuardOf(name) == nil {
		return nil, nil, err
	}
	return by, t, nil
}

// refersToGuarded reports whether a table's rules refer to a table that has a [builtin.Guard], since a guard
// may read any row. It reads the schema of each referenced table that might have a guard, and the caller has
// to declare these reads.
func (rt *Runtime) refersToGuarded(view execution.Reader, set *rule.Set) (bool, error) {
	if set == nil || !editions.Of(rt.Edition()).GuardedReferences {
		return false, nil
	}
	for _, r := range set.Rules {
		if !mayBeGuarded(r) {
			continue
		}
		if by, _, err := rt.guardOfReferences(view, r.Table); by != nil || err != nil {
			return by != nil, err
		}
	}
	return false, nil
}

// mayBeGuarded reports whether r refers to a table that might have a guard.
func mayBeGuarded(r *rule.Rule) bool {
	return r.Kind == lang.RuleReferences && strings.Contains(r.Table, ".")
}

// IsPlainEdit implements execution.PlainDeclarer. No guard may have a say, since it may read any row.
func (d *declarer) IsPlainEdit(tx *object.Transaction, dict any) (ok bool) {
	d.rt.Operations(tx, dict, func(ops []table.Op) {
		if len(ops) == 1 && ops[0].Table != ContractTable {
			rules, err := d.ruleSet(ops[0].SchemaKey())
			ok = err == nil && rules != nil && !slices.ContainsFunc(rules.Rules, mayBeGuarded) && rules.IsConfined(&ops[0])
		}
	})
	return ok
}

// traceReferences records in the call's trace the new references from its changed rows to tables whose reads
// a [builtin.Guard] checks, such as tables of quotes.
func (w *callState) traceReferences() {
	if w.tracer == nil {
		return
	}
	for _, r := range w.changes.order {
		_, name, _, _ := key.Split(r.key)
		t := w.byName[name]
		if !r.exists || t == nil || t.set == nil {
			continue
		}

		var before []rule.Reference
		if r.existed {
			before, _ = t.set.References(r.tuple, r.before)
		}
		now, _ := t.set.References(r.tuple, r.now) // the rules report the error
		for _, ref := range now {
			isOld := slices.ContainsFunc(before, func(old rule.Reference) bool { return bytes.Equal(old.Row, ref.Row) })
			if _, to, tuple, err := key.Split(ref.Row); err == nil && !isOld && strings.Contains(to, ".") {
				why, _ := w.rt.checkReference(w.view, ref.Row, &execution.Outcome{})
				w.tracer.emit(&w.callStack, Step{Kind: StepRead, Read: &GuardedRead{Table: to, From: tuple, IsRefused: why != ""}})
			}
		}
	}
}

// TableGuard runs a table's [builtin.Guard] for reads from outside contracts, such as an SQL query. It is not
// safe for concurrent use.
type TableGuard struct{ *guardChecks }

// guardChecks has functions, and not the callState that they use: see newCallState.
type guardChecks struct {
	checkRow    func(tuple []byte) error
	checkSearch func(from, to []byte) error
}

// GuardOf returns the [TableGuard] that checks reads of a table that a built-in contract has created, or nil
// if the table has no such check.
func (rt *Runtime) GuardOf(view execution.View, name string) (*TableGuard, error) {
	by, t, err := rt.guardOfReferences(view, name)
	if by == nil {
		return nil, err
	}
	state := newCallState(rt, view, nil)
	return &TableGuard{&guardChecks{
		checkRow: func(tuple []byte) error {
			exists, err := view.Exists(key.RowFromEncoded(t.Name, tuple))
			if err != nil {
				return err
			}
			return state.checkRow(by, t, tuple, exists)
		},
		checkSearch: func(from, to []byte) error { return state.askGuard(by, searchOf(t, from, to)) },
	}}, nil
}

// CheckRow returns the reason why a contract's function would be refused if it read the row with the encoded
// key tuple, or "" if the read is allowed.
func (g *TableGuard) CheckRow(tuple []byte) (why string, err error) {
	return splitRefusal(g.checkRow(tuple))
}

// CheckSearch returns the reason why a contract's function would be refused if it searched the encoded keys
// with from <= key < to, or "" if the search is allowed.
func (g *TableGuard) CheckSearch(from, to []byte) (why string, err error) {
	return splitRefusal(g.checkSearch(from, to))
}

func searchOf(t *openTable, from, to []byte) builtin.Read {
	return builtin.Read{Table: t.Table.Table, From: from, To: to, Prefix: t.CommonPrefix(from, to)}
}

// splitRefusal returns the message of err if it is a refusal, and otherwise returns err.
func splitRefusal(err error) (string, error) {
	if refused, ok := errors.AsType[*lang.Refusal](err); ok {
		return refused.Words, nil
	}
	return "", err
}
