package document

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"aergo/format"
	"aergo/format/jsonscan"
	"aergo/repo/state/key"
	"aergo/table/value"
)

// Edit returns a file with some rows changed. rows is the sorted result of reading it with opt.
func Edit(syntax Syntax, text []byte, rows *format.Table, changes []format.Change, opt format.Options) ([]byte, error) {
	f, err := open(syntax, text, opt)
	if err != nil {
		return nil, err
	}
	targets, positions := f.targets(), positionsOf(rows)

	var added []*target
	for _, c := range changes {
		row, isThere := rows.Find(c.Tuple)
		if c.Removed {
			if isThere {
				targets[positions[row]].row = nil
			}
			continue
		}

		var t *target
		var fields []value.Field
		if isThere {
			t = targets[positions[row]]
			fields, err = f.fieldsOf(f.rows.entries[positions[row]])
		} else {
			t, fields, err = f.newTarget(c.Tuple)
			added = append(added, t)
		}
		if err != nil {
			return nil, err
		}
		for _, field := range c.Fields {
			fields = slices.DeleteFunc(fields, func(old value.Field) bool { return old.Name == field.Name })
			fields = append(fields, value.Field{Name: field.Name, Enc: rows.InLayout(field.Name, field.After)})
		}
		if t.row, err = f.rowOf(fields); err != nil {
			return nil, err
		}
	}
	return f.patch(f.placeNewRows(targets, added))
}

// targets returns a [target], the desired content of a row, for each of the file's rows. Initially each
// target equals its row, so it requests no change.
func (f *file) targets() []*target {
	targets := make([]*target, len(f.rows.entries))
	for i, e := range f.rows.entries {
		targets[i] = &target{id: f.idOf(e.name, e.value), row: withoutEmpty(e.value)}
		if e.value.isNull() {
			targets[i].row = &node{kind: mapping}
		}
	}
	return targets
}

// idOf returns a text that identifies a row: its name, or the values of its key. It is empty without a key.
func (f *file) idOf(name string, row *node) string {
	if f.hasIDs() {
		return name
	}
	parts := make([]string, len(f.key))
	for i, column := range f.key {
		if e := memberAt(row, value.SplitPath(column)); e != nil && e.value.kind == scalar {
			parts[i] = string(value.AppendPlain(nil, e.value.enc))
		}
	}
	return strings.Join(parts, "\x00")
}

func memberAt(n *node, path []string) (e *entry) {
	for _, name := range path {
		e = n.member(name)
		if e == nil {
			return nil
		}
		n = e.value
	}
	return e
}

// newTarget returns a [target] that describes a new row to write, with the encoded key tuple. It also returns
// the fields that hold the key.
func (f *file) newTarget(tuple []byte) (t *target, fields []value.Field, err error) {
	if len(f.key) == 0 {
		return &target{isNew: true}, nil, nil
	}
	components, err := key.Decode(tuple)
	if err != nil || len(components) != len(f.key) {
		return nil, nil, format.NewError(format.ErrRefused, "a row's key does not fit the columns %q", f.key)
	}

	parts := make([]string, len(components))
	for i, c := range components {
		parts[i] = c.String()
		n := textNode(parts[i])
		if c.Type() == key.TypeInt {
			n = parseNumber(parts[i])
		}
		if !f.hasIDs() {
			fields = append(fields, value.Field{Name: f.key[i], Enc: n.enc})
		}
	}
	return &target{id: strings.Join(parts, "\x00"), isNew: true}, fields, nil
}

// rowOf builds the mapping node for a row from its non-empty fields, with the key's fields first.
func (f *file) rowOf(fields []value.Field) (*node, error) {
	return f.mappingOf(slices.DeleteFunc(fields, func(field value.Field) bool { return format.IsEmpty(field.Enc) }))
}

func (f *file) mappingOf(fields []value.Field) (*node, error) {
	slices.SortFunc(fields, compareFields)
	for i := 1; i < len(fields); i++ {
		if fields[i].Name == fields[i-1].Name {
			return nil, format.NewError(format.ErrLayout, "a row would have two members named %q", fields[i].Name)
		}
	}
	row, err := JSON.parse(jsonscan.UnfoldDeep(value.AppendExactJSONObject(nil, fields)), 0)
	if err != nil {
		return nil, err
	}
	first := &node{}
	for _, name := range f.key {
		first.entries = append(first.entries, &entry{name: name})
	}
	row.entries = orderedEntries(row, first)
	return row, nil
}

// placeNewRows merges the added rows into the old rows: in order of id if the file is sorted, and otherwise
// at the end.
func (f *file) placeNewRows(old, added []*target) []*target {
	all := slices.Concat(old, added)
	if len(f.key) == 0 || len(old) < 2 {
		return all
	}
	for _, compare := range []func(a, b string) int{compareNumbers, strings.Compare, compareFolded} {
		byID := func(a, b *target) int { return compare(a.id, b.id) }
		if slices.IsSortedFunc(old, byID) {
			slices.SortStableFunc(all, byID)
			break
		}
	}
	return all
}

// compareNumbers orders whole numbers by value, and before all other texts.
func compareNumbers(a, b string) int {
	x, errA := strconv.ParseInt(a, 10, 64)
	y, errB := strconv.ParseInt(b, 10, 64)
	switch {
	case errA == nil && errB == nil:
		return cmp.Compare(x, y)
	case errA == nil:
		return -1
	case errB == nil:
		return 1
	}
	return strings.Compare(a, b)
}

func compareFolded(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) }

// Reshape is like Edit, but drops and renames columns. Adding a column changes nothing, since rows omit their
// empty members.
func Reshape(syntax Syntax, text []byte, s format.Shape, opt format.Options) ([]byte, error) {
	f, err := open(syntax, text, opt)
	if err != nil {
		return nil, err
	}
	if len(s.Drop)+len(s.Names) == 0 {
		return f.text, nil
	}
	targets := f.targets()
	var renames []splice
	for i, e := range f.rows.entries {
		fields, err := f.fieldsOf(e)
		if err != nil {
			return nil, err
		}
		fields = slices.DeleteFunc(fields, func(field value.Field) bool { return slices.Contains(s.Drop, field.Name) })
		for j := range fields {
			fields[j].Name = cmp.Or(s.Names[fields[j].Name], fields[j].Name)
		}
		if targets[i].row, err = f.rowOf(fields); err != nil {
			return nil, err
		}
		renames = append(renames, f.renameMembers(e.value, s.Names)...)
	}

	// Try replacing only the names first, so that members keep their positions and comments.
	if next, ok := f.reopen(f.apply(renames)); ok && next.hasRowsOf(targets) {
		f = next
	}
	return f.patch(targets)
}

// renameMembers returns the splices that rename a row's members, for the columns whose paths change only in
// their last element.
func (f *file) renameMembers(row *node, names map[string]string) (splices []splice) {
	for _, old := range slices.Sorted(maps.Keys(names)) {
		from, to := value.SplitPath(old), value.SplitPath(names[old])
		e := memberAt(row, from)
		if e != nil && !e.isInherited && !row.isOpaque && slices.Equal(from[:len(from)-1], to[:len(to)-1]) {
			splices = append(splices, splice{span{e.from, e.nameEnd}, f.writeName(to[len(to)-1], e)})
		}
	}
	return slices.Compact(splices)
}
