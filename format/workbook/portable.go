package workbook

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
)

// Each program spells formats in its own way, so the texts of two files from different programs say nothing
// about what a person has changed. A portable look does: it is a [Shape] with only those properties that all
// programs keep, such as "bold" and the channels of a colour. Charts, rules and most topics have none, and so
// a change of them stays unseen.

// PortableLook returns the portable look with some words, and measures that saving may change by one.
func PortableLook(words string, measures ...int) *Shape {
	return &Shape{Look: hashOf(words), Across: measures}
}

// PortableSize returns the portable look of a width or a height, which is 0 if it is automatic.
func PortableSize(size float64, isHidden bool) *Shape {
	const step = 1.04
	measure := int(math.Round(math.Log(max(size, 1)) / math.Log(step)))
	if isHidden {
		return PortableLook(Hidden)
	}
	return PortableLook("", measure)
}

// MeasureColor returns the measures of a color for [PortableLook]. Programs round lighter and darker shades
// differently.
func MeasureColor(rgb uint32) []int {
	const step = 3
	return []int{int(rgb>>16&255) / step, int(rgb>>8&255) / step, int(rgb&255) / step}
}

// SetPortable gives the detail at a its portable look, if there is such a detail.
func (d *Digester) SetPortable(a Address, look *Shape) {
	if detail, ok := d.details[a]; ok {
		detail.Portable = look
		d.details[a] = detail
	}
}

// SetUsual records the portable look of whatever has no detail of its own. a has an aspect, a sheet, and for
// the cells of a table their column. The aspect RowState stands for the heights and groups of all rows.
func (d *Digester) SetUsual(a Address, look *Shape) { d.usual[a] = look }

// portableAt returns the portable look that applies at a, or nil if there is none.
func portableAt(details map[Address]Detail, usual func(Address) *Shape, a Address) *Shape {
	if d, ok := details[a]; ok {
		return d.Portable
	}
	row, column := a, a
	row.setColumn(Line{})
	column.setRow(Line{})
	column.Key = ""
	if a.IsInTable() {
		return usual(column)
	}
	return cmp.Or(details[row].Portable, details[column].Portable, usual(Address{Sheet: a.Sheet, Aspect: a.Aspect}))
}

func (s *Snapshot) portableAt(a Address) *Shape {
	return portableAt(s.Details, func(a Address) *Shape { return s.Usual[a.String()] }, a)
}

func (f *Form) portableAt(a Address) *Shape {
	return portableAt(f.Details, func(a Address) *Shape { return f.usual[a] }, a)
}

// differsFrom reports whether two portable looks are known, and differ.
func (s *Shape) differsFrom(other *Shape) bool {
	return s != nil && other != nil && !s.equals(other, true)
}

// changesUsualFormat reports whether most cells in a column of a sheet's table look different than before.
func (s *Snapshot) changesUsualFormat(before *Snapshot, id string) bool {
	for name, look := range s.Usual {
		if a, _ := ParseAddress(name); a.Sheet == id && a.column() != (Line{}) && look.differsFrom(before.Usual[name]) {
			return true
		}
	}
	return false
}

// isSeen reports whether nothing that people work on is missed in a topic when another program saves it.
func isSeen(topic string) bool {
	return isOfColumns(topic) || slices.Contains([]string{
		Arrays, Notes, NativeTables, TableOptions, Links, Filters, Styles, Theme, Properties, DocumentProperties, CalculationOptions,
		Windows, LooseFiles,
	}, topic)
}

// isEditable reports whether any program lets people change a topic. They merely keep or drop the others.
func isEditable(topic string) bool {
	return isAddedByPeople(topic) || slices.Contains([]string{Pictures, Fonts, RowLooks, ColumnLooks, PageStyles}, topic)
}

// isAddedByPeople reports whether no program gives a sheet such a topic by merely saving it.
func isAddedByPeople(topic string) bool {
	return slices.Contains([]string{string(Validations), string(ConditionalFormats), PivotTables, NativeTables, Filters, PageBreaks}, topic)
}

// UnseenSince names what the workbook has of the things in which a change since before cannot be seen,
// because another program has saved one of the two. It returns nothing for a plain list.
func (s *Snapshot) UnseenSince(before *Snapshot) []string {
	names := map[string]bool{}
	for a, d := range s.Details {
		_, isOld := before.Details[a]
		if d.Portable == nil && !hasPortableGist(a) && !strings.HasPrefix(a.Key, builtInName) && (isOld || a.Aspect != Drawing) {
			names[a.Aspect.plural()] = true
		}
	}
	for id, topics := range s.Topics {
		for topic := range topics {
			_, isOld := before.Topics[id][topic]
			if rows := (Address{Sheet: id, Aspect: RowState}).String(); topic == RowLooks && s.Usual[rows] != nil &&
				s.Usual[rows].equals(before.Usual[rows], true) {
				continue
			}
			if !isSeen(topic) && (isOld && isEditable(topic) || !isOld && !isAddedByPeople(topic)) {
				names[topic] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

func (a Aspect) plural() string { return strings.TrimSuffix(string(a), "s") + "s" }

// LostSince names the kinds of [Book.Foreign] that the workbook has lost because another program has saved
// it.
func (s *Snapshot) LostSince(before *Snapshot) []string {
	if s.Program == before.Program {
		return nil
	}
	return Lost(before.Foreign, s.Foreign)
}

// Lost returns the kinds of [Book.Foreign] that are only in before.
func Lost(before, now []string) []string {
	return slices.DeleteFunc(slices.Clone(before), func(name string) bool { return slices.Contains(now, name) })
}

// NameProgram returns a result of [Book.Program] without the details of its build.
func NameProgram(program string) string {
	name, _, _ := strings.Cut(program, "$")
	return cmp.Or(name, "another program")
}
