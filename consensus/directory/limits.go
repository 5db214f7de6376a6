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

// DefaultBlockSteps is the step limit of a block if none is set. It allows a hundred AERGOSQL calls of the
// maximum length, or many millions of transfers.
const DefaultBlockSteps = 10_000_000_000

// maxSteps is the largest limit, chosen so that every JSON parser can represent it exactly.
const maxSteps = 1 << 53

// Limits bound the work of contracts in blocks from edition 2 on.
type Limits struct {
	CallSteps  uint64 // maximum steps of one call; 0 for the limits of its language
	BlockSteps uint64 // maximum steps of all calls in one block
}

// Limit is a new value of one limit.
type Limit struct {
	Name  string // CallSteps or BlockSteps
	Steps uint64 // 0 removes the setting
}

// Limits returns the limits in effect. A limit that this Directory does not set comes from the Directory of
// the repository from which this repository was cloned, or else from the defaults.
func (d *Directory) Limits() Limits {
	above := Limits{BlockSteps: DefaultBlockSteps}
	if source := d.Source(); source != nil {
		above = source.Limits()
	}
	return Limits{cmp.Or(d.limits.CallSteps, above.CallSteps), cmp.Or(d.limits.BlockSteps, above.BlockSteps)}
}

// lookup returns a pointer to the limit with the given name, or nil if there is none.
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
	*to = f.uint(fieldValue)
	if *to == 0 || *to > maxSteps {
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
