package directory

import (
	"cmp"
	"fmt"

	"aergo/internal/hint"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// The names of limits, which are rows of the table settings.
const (
	CallSteps  = "call_steps"
	BlockSteps = "block_steps"
)

// DefaultBlockSteps is the limit of a block where nobody has set one: a hundred calls of the most steps that
// AERGOSQL gives one, or many millions of transfers.
const DefaultBlockSteps = 10_000_000_000

// maxSteps bounds a limit, so that every reader of JSON holds it exactly.
const maxSteps = 1 << 53

// Limits bound the work of contracts in blocks from edition 2 on.
type Limits struct {
	CallSteps  uint64 // most steps of one call; 0 for the bounds of its language
	BlockSteps uint64 // most steps of all calls of one block
}

// Limit is a new value of one limit.
type Limit struct {
	Name  string // CallSteps or BlockSteps
	Steps uint64 // 0 takes the setting away
}

// Limits returns the limits that hold: those set here, else those of a clone's source, else the defaults.
func (d *Directory) Limits() Limits {
	above := Limits{BlockSteps: DefaultBlockSteps}
	if source := d.Source(); source != nil {
		above = source.Limits()
	}
	return Limits{cmp.Or(d.limits.CallSteps, above.CallSteps), cmp.Or(d.limits.BlockSteps, above.BlockSteps)}
}

// lookup returns the limit with a name, and nil if there is none.
func (l *Limits) lookup(name string) *uint64 {
	switch name {
	case CallSteps:
		return &l.CallSteps
	case BlockSteps:
		return &l.BlockSteps
	}
	return nil
}

// readLimit reads the fields of a limit's row.
func readLimit(to *uint64, name string, f *fieldReader) error {
	if *to = f.uint(fieldValue); *to == 0 || *to > maxSteps {
		return fmt.Errorf("setting %s is not between 1 and %d", name, uint64(maxSteps))
	}
	return f.end()
}

func (a *specBuilder) setLimit(l Limit) ([]table.Spec, error) {
	switch now := a.limits.lookup(l.Name); {
	case now == nil:
		return nil, fmt.Errorf("%w: unknown limit %q", ErrBadChange, l.Name)
	case l.Steps > maxSteps:
		return nil, hint.With(fmt.Errorf("%w: a limit cannot exceed %d steps", ErrBadChange, uint64(maxSteps)), "choose a smaller number")
	case l.Steps == *now:
		return nil, nil
	case l.Steps == 0:
		return []table.Spec{{Code: table.Del, Table: tableSettings, Key: []rowkey.Component{rowkey.Text(l.Name)}}}, nil
	}
	return []table.Spec{rowSpec(tableSettings, l.Name, value.Field{Name: fieldValue, Enc: value.AppendUint(nil, l.Steps)})}, nil
}
