package table

import (
	"fmt"
	"maps"
	"slices"

	"aergo/table/execution"
	"aergo/table/fieldeffect"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// overlay is a view of the state that includes the changes made by a transaction's earlier operations. It
// also combines these changes, so that the transaction ends up with one [execution.Effect] per row.
type overlay struct {
	base  *viewSource
	rows  map[string]*pendingRow
	order []*pendingRow // in the order of first use
}

// pendingRow accumulates a transaction's changes to one row.
type pendingRow struct {
	key []byte
	// If the flag whole is set, the underlying row is irrelevant. The row is then deleted if gone is set, and
	// otherwise fields is the entire row. If whole is not set, fields holds changes on top of the underlying
	// row.
	whole, gone bool
	ensure      bool
	fields      map[string]*pendingField
	op          uint64
	row         []byte // cached result of overlay.Row, or nil
}

// pendingField accumulates the changes to one field: a change of its value, such as a write or an increment,
// followed by changes to its list elements.
type pendingField struct {
	kind     execution.FieldEffectKind // FieldAdd if there are only element changes
	value    []byte
	elements map[string]elementChange
}

// elementChange records whether a list element was added, removed, or added and then removed. Adding and then
// removing differs from a plain removal: if the field was missing, it leaves an empty list there.
type elementChange struct{ added, removed bool }

func (o *overlay) reset(b *viewSource) {
	o.base = b
	if o.rows == nil {
		o.rows = map[string]*pendingRow{}
	}
	clear(o.rows)
	o.order = o.order[:0]
}

// Exists implements execution.Reader.
func (o *overlay) Exists(key []byte) (bool, error) {
	p := o.rows[string(key)]
	switch {
	case p == nil || !p.whole && !p.ensure:
		return o.base.Exists(key)
	case p.whole:
		return !p.gone, nil
	}
	return true, nil
}

// Field implements execution.Reader.
func (o *overlay) Field(key []byte, name string) ([]byte, bool, error) {
	p := o.rows[string(key)]
	if p == nil {
		return o.base.Field(key, name)
	}
	f := p.fields[name]
	var current []byte
	if !p.whole && (f == nil || f.isRelative()) {
		var err error
		current, _, err = o.base.Field(key, name)
		if err != nil {
			return nil, false, err
		}
	}
	if f == nil {
		return current, len(current) > 0, nil
	}
	return f.applyTo(name, current)
}

// Row implements execution.Reader.
func (o *overlay) Row(key []byte) ([]byte, bool, error) {
	p := o.rows[string(key)]
	switch {
	case p == nil:
		return o.base.Row(key)
	case p.gone:
		return nil, false, nil
	case p.row != nil:
		return p.row, true, nil
	}
	var below []byte
	exists := false
	if !p.whole {
		var err error
		below, exists, err = o.base.Row(key)
		if err != nil {
			return nil, false, err
		}
	}
	if !p.whole && !p.ensure && !exists {
		return nil, false, nil
	}
	row, err := roweffect.ApplyFields(nil, below, p.appendEffects(nil))
	if err != nil {
		return nil, false, err
	}
	p.row = row
	return row, true, nil
}

func (o *overlay) kind(key []byte, name string) (value.Kind, error) {
	p := o.rows[string(key)]
	if p == nil {
		return o.base.kind(key, name)
	}
	f := p.fields[name]
	switch {
	case f == nil && p.whole:
		return value.KindAbsent, nil
	case f == nil:
		return o.base.kind(key, name)
	case f.kind == execution.FieldUnset:
		return value.KindAbsent, nil
	case len(f.elements) > 0:
		return value.KindList, nil
	}
	return value.NatureOf(f.value), nil
}

func (o *overlay) contains(key []byte, name string, element []byte) (has, known bool, err error) {
	p := o.rows[string(key)]
	if p == nil {
		return o.base.contains(key, name, element)
	}
	f := p.fields[name]
	if f == nil {
		if p.whole {
			return false, true, nil
		}
		return o.base.contains(key, name, element)
	}
	if change, ok := f.elements[string(element)]; ok {
		return !change.removed, true, nil
	}
	if f.kind == execution.FieldAdd {
		return o.base.contains(key, name, element)
	}
	has, known = value.Holds(f.value, element)
	return has, known, nil
}

// addEffect applies e on top of the overlay, which retains e's slices.
func (o *overlay) addEffect(e *execution.Effect) error {
	p := o.rows[string(e.Key)]
	if p == nil {
		p = &pendingRow{key: e.Key, fields: map[string]*pendingField{}}
		o.rows[string(e.Key)] = p
		o.order = append(o.order, p)
	}
	p.op = e.Op
	p.row = nil

	switch e.Kind {
	case execution.EffectPut, execution.EffectDelete:
		p.whole, p.gone = true, e.Kind == execution.EffectDelete
		clear(p.fields)
		for name, v := range Fields(e.Row) {
			p.fields[string(name)] = &pendingField{kind: execution.FieldSet, value: v}
		}
		return nil
	}
	if e.Ensure {
		p.ensure, p.gone = true, false
	}
	for i := range e.Fields {
		if err := p.addFieldEffect(&e.Fields[i]); err != nil {
			return fmt.Errorf("field %q: %w", e.Fields[i].Name, err)
		}
	}
	return nil
}

func (p *pendingRow) addFieldEffect(e *execution.FieldEffect) error {
	f := p.fields[e.Name]
	if f == nil {
		f = &pendingField{kind: execution.FieldAdd}
		if p.whole {
			f.kind = execution.FieldUnset
		} else if e.Kind == execution.FieldIncr {
			f.kind, f.value = execution.FieldIncr, value.AppendUint(nil, 0)
		}
		p.fields[e.Name] = f
	}
	switch e.Kind {
	case execution.FieldSet, execution.FieldUnset:
		*f = pendingField{kind: e.Kind, value: e.Value}
	case execution.FieldIncr:
		return f.incr(e.Value)
	default:
		f.changeElement(e.Value, e.Kind == execution.FieldRemove)
	}
	return nil
}

func (f *pendingField) incr(amount []byte) error {
	if f.kind == execution.FieldUnset || f.kind == execution.FieldSet && value.KindOf(f.value) == value.KindNull {
		*f = pendingField{kind: execution.FieldSet, value: amount}
		return nil
	}
	sum, err := value.Add(f.value, amount)
	f.value = sum
	return err
}

func (f *pendingField) changeElement(element []byte, remove bool) {
	if f.kind == execution.FieldUnset {
		if remove {
			return
		}
		*f = pendingField{kind: execution.FieldSet, value: value.AppendList(nil)}
	}
	if f.elements == nil {
		f.elements = map[string]elementChange{}
	}
	had := f.elements[string(element)]
	f.elements[string(element)] = elementChange{added: had.added || !remove, removed: remove}
}

// isRelative reports whether the field's value depends on the value that it has in the state beneath the
// overlay.
func (f *pendingField) isRelative() bool {
	return f.kind == execution.FieldAdd || f.kind == execution.FieldIncr
}

// applyTo returns the field's value after the changes. The argument below is the underlying value, or nil if
// the field is absent.
func (f *pendingField) applyTo(name string, below []byte) ([]byte, bool, error) {
	return fieldeffect.Apply(nil, below, f.appendEffects(name, nil))
}

// appendEffects appends to dst the transaction's changes to the field, in the order that [execution.Effect]
// requires.
func (f *pendingField) appendEffects(name string, dst []execution.FieldEffect) []execution.FieldEffect {
	if len(f.elements) == 0 && f.kind != execution.FieldAdd {
		return append(dst, execution.FieldEffect{Name: name, Kind: f.kind, Value: f.value})
	}
	from := len(dst)
	for _, e := range slices.Sorted(maps.Keys(f.elements)) {
		change, element := f.elements[e], []byte(e)
		if change.added {
			dst = append(dst, execution.FieldEffect{Name: name, Kind: execution.FieldAdd, Value: element})
		}
		if change.removed {
			dst = append(dst, execution.FieldEffect{Name: name, Kind: execution.FieldRemove, Value: element})
		}
	}
	if f.kind != execution.FieldAdd {
		// The list was set by this transaction, so fold the element changes into that write.
		v, _, err := fieldeffect.Apply(nil, f.value, dst[from:])
		if err != nil {
			v = f.value
		}
		f.value, f.elements = v, nil
		return append(dst[:from], execution.FieldEffect{Name: name, Kind: execution.FieldSet, Value: v})
	}
	return dst
}

// appendEffects appends the changes to all fields of the row, sorted by field name.
func (p *pendingRow) appendEffects(dst []execution.FieldEffect) []execution.FieldEffect {
	for _, name := range slices.Sorted(maps.Keys(p.fields)) {
		dst = p.fields[name].appendEffects(name, dst)
	}
	return dst
}

// emit adds to out an [execution.Effect] that describes the change of each changed row, in the order in which
// the rows were first accessed.
func (o *overlay) emit(out *execution.Outcome) error {
	for _, p := range o.order {
		switch {
		case p.gone:
			out.Add(p.key, execution.EffectDelete).Op = p.op
		case p.whole:
			from := len(out.Memory)
			row, err := roweffect.ApplyFields(out.Memory, nil, p.appendEffects(nil))
			if err != nil {
				return err
			}
			out.Memory = row
			e := out.Add(p.key, execution.EffectPut)
			e.Row, e.Op = row[from:len(row):len(row)], p.op
		default:
			e := out.Add(p.key, execution.EffectFields)
			e.Ensure, e.Op = p.ensure, p.op
			e.Fields = p.appendEffects(e.Fields)
		}
	}
	return nil
}
