package vm

import (
	"bytes"
	"errors"
	"sync"

	"aergo/contract/lang"
	"aergo/contract/rule"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
)

// declarer derives the accesses of transactions from the state before their block.
type declarer struct {
	rt   *Runtime
	base execution.View

	mu    sync.RWMutex
	ruled map[string]*rule.Set // by the state key of the schema; nil for a table without rules
}

// Declarer returns the [execution.Declarer] that lists the rows which each transaction of a block reads and
// writes. base is the state before the block.
func (rt *Runtime) Declarer(base execution.View) execution.Declarer {
	return &declarer{rt: rt, base: base, ruled: map[string]*rule.Set{}}
}

// ruleSet returns the rules that a table had before the block. The argument schema is the key of the table's
// schema row in the state.
func (d *declarer) ruleSet(schema []byte) (*rule.Set, error) {
	d.mu.RLock()
	s, known := d.ruled[string(schema)]
	d.mu.RUnlock()
	if known {
		return s, nil
	}
	row, ok, err := d.base.Row(schema)
	if err != nil {
		return nil, err
	}
	if ok {
		_, name, _, err := key.Split(schema)
		if err != nil {
			return nil, err
		}
		if _, s, err = d.rt.enforcer.Table(name, row); err != nil {
			return nil, err
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.ruled[string(schema)] = s
	return s, nil
}

// Declare calls add for the accesses that follow from the transaction alone, without a state. A call may then
// access anything.
func (rt *Runtime) Declare(tx *object.Transaction, dict any, resolver execution.Resolver, add func(execution.Access)) {
	if tx.Kind == object.TransactionCall {
		add(execution.Access{Part: execution.PartAll})
		return
	}
	rt.Runtime.Declare(tx, dict, resolver, add)
}

// Declare implements execution.Declarer.
func (d *declarer) Declare(tx *object.Transaction, dict any, resolver execution.Resolver, add func(execution.Access)) error {
	if tx.Kind == object.TransactionCall {
		_, err := d.DeclareCall(tx, dict, add)
		return err
	}
	ruled := false
	var err error
	d.rt.Runtime.Declare(tx, dict, resolver, func(a execution.Access) {
		switch {
		case a.Part != execution.PartRow:
		case a.Premise == execution.DependsOnRules && !ruled && err == nil:
			var s *rule.Set
			s, err = d.ruleSet(a.Key)
			ruled = s != nil
		case a.Premise == execution.DependsOnAll:
			ruled = true
		case a.Mode != execution.Read && bytes.HasPrefix(a.Key, d.rt.contractRows):
			a.Premise = execution.DependsOnAll
			add(execution.Access{Part: execution.PartAll}) // whether the change is allowed depends on all tables
		}
		if a.Part == execution.PartRow && a.Mode != execution.Read && isSchema(a.Key) {
			add(execution.Access{Key: a.Key, Part: execution.PartField, Field: closedField(), Mode: execution.Read})
		}
		if a.Part == execution.PartField && a.Field == table.KeyField && isSchema(a.Key) && editions.Of(d.rt.Edition()).Handovers {
			add(execution.Access{Key: a.Key, Part: execution.PartField, Field: handoverField(), Mode: execution.Read})
		}
		add(a)
	})
	if err != nil || !ruled {
		return err
	}
	d.rt.Operations(tx, dict, func(ops []table.Op) { err = d.declareRules(ops, resolver, add) })
	return err
}

// DeclareRuled implements execution.Declarer. If both sides of a merge have changed a row, the transaction
// alone determines neither the row's values nor the extra entries that the table's rules store for the row.
// So such a transaction does not run in parallel with any other.
func (d *declarer) DeclareRuled(ruling *execution.Ruling, add func(execution.Access)) error {
	for i := range ruling.Effects {
		_, name, _, err := key.Split(ruling.Effects[i].Key)
		if err != nil {
			continue // the key belongs to no table
		}
		schema, err := key.Schema(name)
		if err != nil {
			return err
		}
		s, err := d.ruleSet(schema)
		if err != nil {
			return err
		}
		if s != nil && s.AffectsEntries(nil) {
			add(execution.Access{Part: execution.PartAll})
			return nil
		}
	}
	return nil
}

// AppendRowKey implements execution.PlainDeclarer.
func (*declarer) AppendRowKey(dst []byte, tx *object.Transaction, dict any) (keys, schemaKey []byte) {
	return table.AppendRowKey(dst, tx, dict)
}

// PlainPremise implements execution.PlainDeclarer. A table is plain if its rules concern one row at a time,
// and it is not the table of contracts. Unreadable rules are left to Declare, which reports the error.
func (d *declarer) PlainPremise(schemaKey []byte) execution.Dependency {
	_, name, _, err := key.Split(schemaKey)
	if err != nil || name == ContractTable {
		return 0
	}
	switch rules, err := d.ruleSet(schemaKey); {
	case err == nil && rules == nil:
		return execution.DependsOnRules
	case err == nil && !rules.AffectsEntries(nil) && !rules.Referenced && rules.By == "" && len(rules.Handovers) == 0:
		return execution.DependsOnAll
	}
	return 0
}

// declareRules declares the accesses that enforcing the rules of tables adds to ops.
func (d *declarer) declareRules(ops []table.Op, resolver execution.Resolver, add func(execution.Access)) error {
	for i := range ops {
		if d.rt.ChangesRules(&ops[i]) { // a change of rules checks all rows
			add(execution.Access{Part: execution.PartAll})
			continue
		}
		schema := ops[i].SchemaKey()
		s, err := d.ruleSet(schema)
		if err != nil {
			return err
		}
		if s == nil {
			continue
		}
		add(execution.Access{Key: schema, Part: execution.PartRow, Mode: execution.Read, Premise: execution.DependsOnAll})
		repairs := resolver != nil && resolver.Mends(ops[i].Table)
		if repairs { // a repaired value may be longer than the original
			add(execution.Access{Key: ops[i].Key, Part: execution.PartRow, Mode: execution.Write, GrowBytes: table.MaxRowBytes})
		}
		isGuarded := false
		if s.AffectsEntries(nil) { // otherwise it has no references
			isGuarded, err = d.rt.refersToGuarded(dependencyReader{d.base, &accessRecorder{add: add}}, s)
		}
		if err != nil {
			return err
		}
		if !s.Declare(&ops[i], add) || isGuarded || repairs && s.AffectsEntries(nil) {
			add(execution.Access{Part: execution.PartAll})
		}
	}
	return nil
}

// errUnpredictable ends the prediction of a call whose accesses are known only at run time.
var errUnpredictable = errors.New("a call may touch any row")

// DeclareCall implements execution.CallDeclarer.
func (d *declarer) DeclareCall(tx *object.Transaction, dict any, add func(execution.Access)) (uint32, error) {
	c, err := ReadCall(tx, dict)
	if err != nil {
		return 0, nil //nolint:nilerr // it is excluded for that
	}
	if d.rt.isSystemCall(d.base, c) { // system calls are rare, and slower to predict than to run
		return 0, d.declareWholeTables(c, add)
	}
	limit := min(d.rt.stepLimit(tx, d.base), lang.PredictionSteps)
	f := &accessRecorder{base: d.base, add: add, steps: limit, tables: map[*lang.Table]*openTable{}}
	err = d.predict(f, c)
	if _, ok := errors.AsType[*lang.Refusal](err); ok {
		err = nil
	} else if errors.Is(err, errUnpredictable) {
		err = d.declareUnpredictable(f, c)
	}
	return uint32(limit - f.steps), err
}

func (d *declarer) declareUnpredictable(f *accessRecorder, c *Call) error {
	isReserved, err := f.reserveTables(c)
	if err != nil {
		return err
	}
	if isReserved {
		return nil
	}
	return d.declareWholeTables(c, f.add)
}

// declareWholeTables declares all rows of the tables that a call may change.
func (d *declarer) declareWholeTables(c *Call, add func(execution.Access)) error {
	reach, err := d.rt.Reach(d.base, c)
	if err != nil {
		return err
	}
	if reach.IsOpen {
		add(execution.Access{Part: execution.PartAll})
	}
	for _, name := range reach.Writes {
		add(execution.Access{Part: execution.PartAll, Key: key.TablePrefix(name)})
	}
	add(execution.Access{Part: execution.PartAll, Key: key.TablePrefix(ContractTable)}) // an upgrade is recorded in the contract's row
	return nil
}
