package mempool

import (
	"bytes"
	"math/big"

	"aergo/branch"
	"aergo/internal/problem"
	"aergo/ops/query"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// Threshold separates ordinary changes from large ones by the amount that they move in a column.
//
// That amount is the sum of the column's increases or of its decreases, whichever is greater. So a transfer
// of 600 between two rows moves 600, and so does deleting a row that holds 600. A change of a value that is
// not a number is always large, because its amount is unknown.
type Threshold struct {
	Table, Column string
	Amount        string // the largest amount that is still ordinary, as a decimal number
}

// amountMeter adds up the amounts that transactions move in the column of a Threshold. It compares values
// before and after each transaction, so it measures the calls of contracts like direct edits.
type amountMeter struct {
	prefix []byte // of the state keys of the table's rows
	field  string
	limit  *big.Rat

	base   *branch.Overlay   // the state before the first transaction
	latest map[string][]byte // values that transactions have written, by state key

	increase, decrease big.Rat
	hasNonNumber       bool
}

// newAmountMeter returns an [amountMeter], which adds up the amounts that transactions running on base move
// in the column of t. It refuses a column that does not exist, since with a misspelt name no change would
// ever reach the threshold.
func newAmountMeter(t Threshold, base *branch.Overlay, schemas *query.Schemas) (*amountMeter, error) {
	limit, ok := parseAmount(t.Amount)
	if !ok {
		return nil, problem.Usagef("give a number that is not negative, such as 1000 or 99.50", "threshold: %q is not an amount", t.Amount)
	}
	id, err := schemas.TableID(t.Table)
	if err != nil {
		return nil, err
	}
	schema, err := schemas.Of(id)
	if err != nil {
		return nil, err
	}

	m := &amountMeter{prefix: rowkey.TablePrefix(id), field: t.Column, limit: limit, base: base, latest: map[string][]byte{}}
	if column, ok := schema.Column(t.Column); ok {
		m.field = column.Field()
		return m, nil
	}

	_, wasDeclared := schema.For(t.Column) // the column has been renamed or dropped
	exists := false
	if !wasDeclared && schema.IsOpen() {
		err = base.Rows(m.prefix, func(_, row []byte) (bool, error) {
			_, exists = table.Lookup(row, t.Column)
			return !exists, nil
		})
	}
	if err == nil && !exists {
		err = problem.Usagef("aergo ls lists the tables, and aergo ls TABLE shows their columns",
			"threshold: there is no column %q in a table %q", t.Column, t.Table)
	}
	return m, err
}

func parseAmount(text string) (*big.Rat, bool) {
	if !value.IsInteger([]byte(text)) && !value.IsDecimal([]byte(text)) {
		return nil, false
	}
	amount, ok := new(big.Rat).SetString(text)
	return amount, ok && amount.Sign() >= 0
}

// measure adds to m the changes to the measured field (m.field) made by the transaction that ran last on the
// overlay.
func (m *amountMeter) measure(after *branch.Overlay) error {
	for _, effect := range after.Effects() {
		if !bytes.HasPrefix(effect.Key, m.prefix) {
			continue
		}
		old, wasWritten := m.latest[string(effect.Key)]
		if !wasWritten {
			var err error
			if old, _, err = m.base.Field(effect.Key, m.field); err != nil {
				return err
			}
		}
		now, _, err := after.Field(effect.Key, m.field)
		if err != nil {
			return err
		}

		m.latest[string(effect.Key)] = bytes.Clone(now)
		m.addChange(old, now)
	}
	return nil
}

func (m *amountMeter) addChange(old, now []byte) {
	if value.Same(old, now) {
		return
	}
	from, to := amountOf(old), amountOf(now)
	switch {
	case from == nil || to == nil:
		m.hasNonNumber = true
	case to.Cmp(from) > 0:
		m.increase.Add(&m.increase, to.Sub(to, from))
	default:
		m.decrease.Add(&m.decrease, from.Sub(from, to))
	}
}

// amountOf returns the value of an encoded number, zero for an absent value or null, and nil for any other
// value.
func amountOf(enc []byte) *big.Rat {
	if value.Absent(enc) || value.KindOf(enc) == value.KindNull {
		return new(big.Rat)
	}
	n, ok := value.AsNumber(enc)
	if !ok {
		return nil
	}
	return new(big.Rat).SetFrac(n.Coefficient, new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n.Scale)), nil))
}

// takeIsLarge reports whether the transactions that were measured since the last call together exceed the
// threshold, and resets the meter.
func (m *amountMeter) takeIsLarge() bool {
	isLarge := m.hasNonNumber || m.increase.Cmp(m.limit) > 0 || m.decrease.Cmp(m.limit) > 0
	m.increase.SetInt64(0)
	m.decrease.SetInt64(0)
	m.hasNonNumber = false
	return isLarge
}
