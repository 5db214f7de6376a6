package vm

import (
	"bytes"
	"fmt"

	"aergo/contract/rule"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// Writers cannot reopen a table that a contract has closed: only an administrator can change its columns and
// rules, or the contract itself. No other contract can close the table, but other tables may refer to it. A
// contract without closed tables can be marked as closed in its row.

// OnlyAdministrators is part of the message for a change that needs an administrator.
const OnlyAdministrators = "so that only an administrator"

// IsClosed reports whether only an administrator may change the contract c.
func (rt *Runtime) IsClosed(view execution.Reader, c *Contract) (bool, error) {
	if c.builtin != nil || editions.Of(rt.Edition()).GuardedContracts && isMarkedClosed(c.row) {
		return true, nil
	}
	for _, made := range c.Tables {
		if !made.Closed {
			continue
		}
		t, err := rt.open(view, made.Name)
		if err != nil || t != nil && t.set != nil && t.set.By == c.Name {
			return err == nil, err
		}
	}
	return false, nil
}

// IsClosedAt reports whether a state key is the key of a closed table's schema, or of a closed contract.
func (rt *Runtime) IsClosedAt(view execution.Reader, k []byte) (bool, error) {
	_, name, tuple, err := key.Split(k)
	if err != nil {
		return false, err
	}
	if isSchema(k) {
		row, exists, err := view.Row(k)
		if err != nil || !exists {
			return false, err
		}
		_, set, err := rt.enforcer.Table(name, row)
		return set != nil && set.By != "", err
	}

	comps, err := key.Decode(tuple)
	if err != nil || name != ContractTable || len(comps) != 1 {
		return false, err
	}
	c, err := rt.Find(view, comps[0].String())
	if c == nil {
		return false, err
	}
	return rt.IsClosed(view, c)
}

func isMarkedClosed(row []byte) bool {
	enc, _ := table.Lookup(row, ClosedField)
	closed, _ := value.AsBool(enc)
	return closed
}

// closedField returns the name of the schema field that records which contract has closed the table.
func closedField() string { return table.RuleField(string(rule.Closed)) }

func isSchema(k []byte) bool { return len(k) > 0 && key.Kind(k[0]) == key.KindSchema }

// checkClosed checks a transaction's effects on schemas and contracts. It returns an exclusion if the author
// may not make them, and otherwise nil.
func (rt *Runtime) checkClosed(view execution.View, out *execution.Outcome) (*object.Exclusion, error) {
	for i := range out.Effects {
		e := &out.Effects[i]
		if !isSchema(e.Key) && !bytes.HasPrefix(e.Key, rt.contractRows) {
			continue
		}
		why := ""
		var err error
		switch kind, name, tuple, wrong := key.Split(e.Key); {
		case isSchema(e.Key) && wrong == nil:
			if why, err = rt.checkClosedTable(view, name, e); err == nil && why == "" {
				why, err = rt.checkHandovers(view, name, e)
			}
		case kind == key.KindRow && wrong == nil && name == ContractTable:
			if why, err = rt.checkClosedContract(view, e.Key, tuple); err == nil && why == "" {
				why, err = rt.checkContractRow(view, e)
			}
			if err == nil && why == "" {
				why, err = rt.checkAllowed(view, tuple, e, out)
			}
		}
		if err != nil {
			return nil, err
		}
		if why != "" {
			return &object.Exclusion{
				Reason: object.ReasonRule, Op: e.Op, Key: append([]byte(nil), e.Key...), Found: []byte(truncateReason(why)),
			}, nil
		}
	}
	return nil, nil
}

// closedBy returns the contract that enc, the value of closedField, names, or "" if it names none.
func closedBy(enc []byte) string {
	if enc == nil {
		return ""
	}
	r, err := rule.Parse(value.Field{Name: string(rule.Closed), Enc: enc})
	if err != nil {
		return ""
	}
	return r.By
}

// checkClosedTable returns the reason why e, a transaction's change to a table's schema, is not allowed
// because the table is closed or built in. It returns "" if the change is allowed.
func (rt *Runtime) checkClosedTable(view execution.View, name string, e *execution.Effect) (string, error) {
	closed := closedField()
	enc, _, err := view.Field(e.Key, closed)
	if err != nil {
		return "", err
	}
	by := closedBy(enc)
	if why := rt.checkBuiltinTable(name, by, e); why != "" || by == "" {
		return why, nil
	}

	onlyReferred := e.Kind == execution.EffectFields
	for _, f := range e.Fields {
		if f.Name == closed && f.Kind == execution.FieldSet && closedBy(f.Value) != by {
			return fmt.Sprintf("%s: contract %s has closed the table, and no other one can", name, by), nil
		}
		onlyReferred = onlyReferred && f.Kind == execution.FieldSet && f.Name == table.RuleField(string(rule.Referenced))
	}
	if onlyReferred || view.Administers() {
		return "", nil
	}
	return fmt.Sprintf("%s: contract %s has closed the table, %s changes its columns and rules", name, by, OnlyAdministrators), nil
}

// checkContractRow returns the reason why e, a change to the row that stores a contract, is invalid, or "".
// The change is invalid if the resulting row is marked as a program but does not compile.
func (rt *Runtime) checkContractRow(view execution.View, e *execution.Effect) (string, error) {
	before, exists, err := view.Row(e.Key)
	if err != nil {
		return "", err
	}
	row, exists, err := roweffect.Apply(nil, before, exists, e)
	if err != nil || !exists {
		return "", nil //nolint:nilerr // the executor leaves it out for that
	}
	if isProgram(row) && !rt.stillCompiles(before, row) { // blocks store this message, so it must not quote the compiler
		return ContractTable + ": the source is no contract: aergo contract set says why, and stores one that is", nil
	}
	return "", nil
}

// checkClosedContract returns the reason why the author may not change a closed or built-in contract, or ""
// if the change is allowed.
func (rt *Runtime) checkClosedContract(view execution.View, k, tuple []byte) (why string, err error) {
	comps, err := key.Decode(tuple)
	if err != nil || len(comps) != 1 {
		return "", err
	}
	if rt.IsBuiltin(comps[0].String()) {
		return fmt.Sprintf("%s: contract %s %s, and no other one has its name", ContractTable, comps[0], BuiltIn), nil
	}
	if editions.Of(rt.Edition()).GuardedContracts && !view.Administers() {
		row, _, err := view.Row(k)
		if err != nil {
			return "", err
		}
		if isMarkedClosed(row) {
			return fmt.Sprintf("%s: contract %s is closed, %s changes it", ContractTable, comps[0], OnlyAdministrators), nil
		}
	}
	err = view.Rows([]byte{byte(key.KindSchema)}, func(k, row []byte) (bool, error) {
		_, name, _, err := key.Split(k)
		if err != nil {
			return false, err
		}
		_, set, err := rt.enforcer.Table(name, row)
		if err == nil && set != nil && set.By == comps[0].String() && !view.Administers() {
			why = fmt.Sprintf("%s: contract %s has closed table %s, %s changes the contract", ContractTable, set.By, name, OnlyAdministrators)
		}
		return why == "", err
	})
	return why, err
}
