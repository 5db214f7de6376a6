package aergosql

import (
	"fmt"
	"slices"

	"aergo/contract/lang"
	"aergo/table/decimal"
)

// performStatement executes an instruction that implements a statement, and returns the index of the
// instruction to run next.
func (m *machine) performStatement(in *instruction) (next int32, err error) {
	returns := false
	switch in.op {
	case opIf:
		return m.chooseBranch(in)
	case opRange:
		return m.startRange(in)
	case opEmit:
		return nextInstruction, m.emit(m.at(in.c).Text(), m.appendList(nil, in.b))
	case opNext:
		return m.nextIteration(in)
	case opReturn:
		return exitFunction, m.convertResult()
	case opExit:
		return exitFunction, m.checkNoResult()
	case opRequire:
		err = m.require(*m.at(in.b), m.code.blocks[in.c])
	case opEach:
		returns, err = m.loopOverList(int(in.a), *m.at(in.b), m.code.blocks[in.c])
	case opRows:
		returns, err = m.loopOverRows(m.code.blocks[in.c])
	case opTry:
		returns, err = m.try(int(in.a), m.code.blocks[in.c])
	case opInsert:
		err = m.insert(m.code.writes[in.c])
	case opUpdate, opDelete:
		err = m.unlessIgnored(m.change(m.code.writes[in.c], in.op == opDelete))
	default:
		err = fmt.Errorf("aergosql: opcode %d is no statement", in.op)
	}
	if returns {
		return exitFunction, err
	}
	return in.jump, err
}

func (m *machine) require(v lang.Value, b *block) error {
	if err := checkCondition(v); err != nil || v.IsTrue() {
		return err
	}

	words := b.name
	if b.message != nil {
		message, err := m.evalSpeculative(b.message, m.predicting)
		if err != nil || !v.IsKnown() {
			return err
		}
		words = message.Plain()
	}
	if !v.IsKnown() {
		return nil
	}
	return &lang.Refusal{Words: words}
}

// chooseBranch executes the conditional jump opIf when its condition is not a bool. The condition is then
// NULL, a value of a wrong kind, or a value that is not known while the call's accesses are being predicted.
func (m *machine) chooseBranch(in *instruction) (next int32, err error) {
	if v := *m.at(in.b); v.IsKnown() {
		return in.jump, checkCondition(v)
	}
	b := m.code.blocks[in.c]
	return b.bodies[len(b.conditions)].to, m.predictBranches(b, int(in.a))
}

// startRange checks the bounds of a loop over numbers, and jumps to the loop's opNext instruction.
func (m *machine) startRange(in *instruction) (next int32, err error) {
	first, last := m.registers[in.b], m.registers[in.b+1]
	if !first.IsKnown() || !last.IsKnown() {
		return in.jump + 1, m.predictLoop(int(in.a), m.code.blocks[in.c])
	}

	from, isWhole := first.Whole()
	to, ok := last.Whole()
	if !ok || !isWhole {
		return 0, lang.Refuse("FOR counts from one integer to another, and not from %.40s to %.40s", first, last)
	}
	m.registers[in.b], m.registers[in.b+1] = from, to
	if l := m.code.blocks[in.c].loop; l != nil && m.loops != nil && !m.isTraced {
		return m.shareLoop(in, l)
	}
	return in.jump, nil
}

// nextIteration starts the next iteration of a loop over numbers, or leaves the loop.
func (m *machine) nextIteration(in *instruction) (next int32, err error) {
	n := m.registers[in.b].Number()
	if n.Cmp(m.registers[in.b+1].Number()) > 0 {
		return nextInstruction, nil
	}
	m.registers[in.a], m.registers[in.b] = lang.OfExact(n), lang.OfExact(n.Add(decimal.Int(1)))
	return in.jump, m.charge(1)
}

func (m *machine) loopOverList(variable int, list lang.Value, b *block) (returns bool, err error) {
	if !list.IsKnown() {
		return false, m.predictLoop(variable, b)
	}

	err = m.eachElement(list, 0, func(v lang.Value) (more bool, err error) {
		if err := m.charge(1); err != nil {
			return false, err
		}
		m.registers[variable] = v
		returns, err = m.execute(b.bodies[0])
		return !returns, err
	})
	return returns, err
}

func (m *machine) loopOverRows(b *block) (returns bool, err error) {
	columns, err := m.resultNames(b.query.Query)
	if err != nil {
		return false, err
	}
	// All rows are read before the body runs, so that its changes do not affect them.
	var rows []resultRow
	err = m.eachResult(b.query, 0, func(values []lang.Value) (bool, error) {
		if len(rows) == maxSorted {
			return false, lang.Refuse("FOR goes over more than %d rows", maxSorted)
		}
		rows = append(rows, values)
		return true, nil
	})
	if err != nil {
		return false, err
	}

	at, level := len(m.scopes), m.queryLevel()
	m.scopes = append(m.scopes, scope{name: b.name, table: &lang.Table{Name: b.name, Columns: columns}, level: level, qualifiedOnly: true})
	if m.predicting {
		m.markUnknown(b.assigns)
	}
	for i := 0; i < len(rows) && err == nil && !returns; i++ {
		m.scopes[at].row = &rows[i]
		if m.predicting {
			err = m.speculate(b.bodies[0])
		} else {
			returns, err = m.execute(b.bodies[0])
		}
	}
	m.scopes = m.scopes[:at]
	return returns, err
}

// try runs a TRY statement. message is the variable that receives the refusal's message in CATCH, or the
// index none.
func (m *machine) try(message int, b *block) (returns bool, err error) {
	if err := m.charge(stepsTry + m.code.variables/partsPerStep); err != nil {
		return false, err
	}
	if m.predicting {
		return false, m.predictLoop(message, b)
	}

	mark, variables := m.ledger.Mark(), slices.Clone(m.variables())
	if returns, err = m.execute(b.bodies[0]); err == nil {
		var steps int
		steps, err = m.ledger.Keep(mark)
		m.steps += steps
		if err == nil {
			return returns, m.charge(0)
		}
	}

	m.ledger.Revert(mark)
	refused := refusalOf(err)
	if refused == nil {
		return false, err
	}
	if err := m.charge(catchCost(refused)); err != nil { // this fails if the body ran out of steps, so that cannot be caught
		return false, err
	}
	copy(m.registers, variables)
	m.result = lang.Value{}
	if message != none {
		m.registers[message] = lang.OfText(refused.Words)
	}
	return m.execute(b.bodies[1])
}

// catchCost returns the cost in steps of continuing after a refusal. It includes the refusal's message, which
// has not been charged yet.
func catchCost(r *lang.Refusal) int { return 1 + (len(r.Words)+r.ShownBytes)/partsPerStep }
