package dialect

import (
	"slices"

	"aergo/sql/lexer"
)

// Text returns the statement as it was written.
func (s *Statement) Text() string {
	o := lexer.SQLite.Outline(s.source, s.at)
	return s.source[o.From:o.To]
}

// ComputesValues reports whether an UPDATE derives a value from stored ones, other than by adding to it.
func (s *Statement) ComputesValues() bool {
	finder := incrementFinder{target: s.change.target, others: s.change.from}
	return slices.ContainsFunc(s.change.sets, func(set assignment) bool {
		added, isSum := finder.remainder(set.value, set.column.text)
		return hasColumns(set.value) && (!isSum || added == nil)
	})
}

func hasColumns(e *expr) bool {
	return e != nil && (e.op == opColumn || e.query != nil || slices.ContainsFunc(e.args, hasColumns))
}

// NamedColumns returns the columns for which the WHERE of an UPDATE lists the values that they may have.
func (s *Statement) NamedColumns() []string { return listNamed(s.change.where) }

func listNamed(e *expr) []string {
	switch {
	case e == nil:
		return nil
	case e.op == opList && len(e.args) == 1:
		return listNamed(e.args[0])
	case e.op == opInfix && e.word == "and":
		return slices.Concat(listNamed(e.args[0]), listNamed(e.args[1]))
	case e.op == opInfix && e.word == "or":
		right := listNamed(e.args[1])
		return slices.DeleteFunc(listNamed(e.args[0]), func(name string) bool { return !slices.Contains(right, name) })
	case e.op == opInfix && (e.word == "=" || e.word == "=="), e.op == opIn && e.word == "in" && e.query == nil:
		if e.args[0].op == opColumn && !slices.ContainsFunc(e.args[1:], hasColumns) {
			parts := e.args[0].nameParts()
			return parts[len(parts)-1:]
		}
	}
	return nil
}
