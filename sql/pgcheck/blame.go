package pgcheck

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"unicode"

	"aergo/merge/hold"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/sql/builtin"
	"aergo/sql/pgschema"
	"aergo/table"
)

// A merge holds back the transactions that cause violations. This file tells it where to look for them. The
// words of a fault cannot be erased, so they name constraints, and never values.

func (t *relation) stateKey(tuple []byte) string { return string(rowkey.RowFromEncoded(t.ID, tuple)) }

// blameRow records that a row breaks c. f names the other rows and fields that are involved.
func (x *comparison) blameRow(t *relation, tuple []byte, c *constraint, cause error, f hold.Fault) error {
	f.Rows = slices.Insert(f.Rows, 0, t.stateKey(tuple))
	f.Fields = append(f.Fields, t.IDs(c.columns)...)
	f.Reason, f.Words = object.ReasonRule, c.label
	if len(c.columns) == 1 && !t.fields[c.columns[0]].InKey {
		f.Field = t.Columns[c.columns[0]].ID
	}

	changes, err := x.listRedefinitions()
	if err != nil {
		return err
	}
	for _, d := range changes {
		if d.table == t.ID || d.table == pgschema.ObjectTable {
			f.Rows, f.Fields = append(f.Rows, d.row), append(f.Fields, d.findNotes(c)...)
		}
	}
	x.bad.First, x.faults = cmp.Or(x.bad.First, t.refuse(tuple, c.label, cause)), append(x.faults, f)
	return nil
}

// blameDefinition records a flaw as the fault of the changed definitions, first of those that it names.
func (x *comparison) blameDefinition(flaw definitionFlaw) error {
	changes, err := x.listRedefinitions()
	if err != nil {
		return err
	}
	isSeparator := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '_' }
	f := hold.Fault{Words: "it does not fit the other side's definitions: " + flaw.subject}
	for _, word := range strings.FieldsFunc(flaw.subject+" "+flaw.mentions, isSeparator) {
		for _, d := range changes {
			if parts := strings.FieldsFunc(d.name, isSeparator); len(parts) > 0 && strings.EqualFold(parts[len(parts)-1], word) {
				f.Rows = append(f.Rows, d.row)
			}
		}
	}
	for _, d := range changes {
		f.Rows = append(f.Rows, d.row)
	}
	x.bad.First, x.faults = cmp.Or[error](x.bad.First, &flaw.ConstraintError), append(x.faults, f)
	return nil
}

// A redefinition is a schema, a view or another object that differs between the two states.
type redefinition struct {
	row, table string // its state key, and the table in that key
	name       string
	notes      []string // the changed fields of a schema that define constraints
}

// findNotes returns the changed notes that may define c: the one with its name, or else all.
func (d redefinition) findNotes(c *constraint) []string {
	name := c.label[strings.LastIndexByte(c.label, ' ')+1:]
	if at := slices.IndexFunc(d.notes, func(note string) bool { return strings.HasSuffix(note, "."+name) }); at >= 0 {
		return d.notes[at : at+1]
	}
	return d.notes
}

func (x *comparison) listRedefinitions() ([]redefinition, error) {
	if !x.redefines || x.redefinitions != nil {
		return x.redefinitions, nil
	}
	add := func(k, old, now []byte) error {
		kind, id, tuple, err := rowkey.Split(k)
		d := redefinition{row: string(k), table: id, name: showKey(tuple)}
		if kind == rowkey.KindSchema {
			d.name = cmp.Or(table.ReadStoredSchema(old).Name(), id)
		}
		for field, v := range table.Fields(now) {
			if was, _ := table.Lookup(old, string(field)); !bytes.Equal(was, v) && (Constraints{}).IsDefinition(field) {
				d.notes = append(d.notes, string(field))
			}
		}
		x.redefinitions = append(x.redefinitions, d)
		return err
	}
	objects, views := rowkey.TablePrefix(pgschema.ObjectTable), rowkey.TablePrefix(builtin.ViewTable)
	for _, prefix := range [][]byte{{byte(rowkey.KindSchema)}, objects, views} {
		keys := state.Span{From: prefix, To: rowkey.PrefixEnd(prefix)}
		if err := state.DiffWithin(x.after.ctx, x.before.tree, x.after.tree, keys, add); err != nil {
			return nil, err
		}
	}
	return x.redefinitions, nil
}
