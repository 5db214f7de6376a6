package pgtable

import (
	"math"
	"slices"

	"aergo/ops/index"
	"aergo/sql/pgquery"
)

// prefix says which search conditions (terms) a lookup in a key or an index can use: the conditions that fix
// its leading columns, and the conditions that bound the next column. Each is given by its position in the
// list of terms.
type prefix struct {
	equal     []int // the terms with = or "in"
	low, high int   // the terms for the lower and upper bound; -1 for none
}

func (p prefix) terms() []int {
	return slices.DeleteFunc(append(slices.Clone(p.equal), p.low, p.high), func(i int) bool { return i < 0 })
}

// Decides implements pgquery.Summarizer. It reports whether the stored values of a column can be compared,
// without being decoded, with the value in term, a search condition on that column.
func (t *storedTable) Decides(term pgquery.Term) bool {
	c := &t.Columns[term.Column]
	isAlike := term.Type == c.Type || isInteger(term.Type) && isInteger(c.Type) || isText(term.Type) && isText(c.Type)
	return isAlike && !isWordSearch(term) && isOrdered(c)
}

func (t *storedTable) prefixOf(terms []pgquery.Term, columns []int) prefix {
	p := prefix{low: -1, high: -1}
	for _, column := range columns {
		find := func(operators ...string) int {
			return slices.IndexFunc(terms, func(k pgquery.Term) bool {
				return k.Column == column && slices.Contains(operators, k.Operator) && t.Decides(k)
			})
		}
		at := find("=")
		hasList := slices.ContainsFunc(p.equal, func(i int) bool { return terms[i].Operator == "in" })
		if at < 0 && !hasList { // a second list would multiply the number of ranges
			at = find("in")
		}
		if at < 0 {
			p.low, p.high = find(">", ">="), find("<", "<=")
			break
		}
		p.equal = append(p.equal, at)
	}
	return p
}

// guessedListLength is the assumed number of values in an IN list.
const guessedListLength = 10

// estimateRows estimates how many rows meet the search conditions that p selects, in a table whose number of
// rows is all. isUnique means that each combination of the fixed values matches at most one row.
func (p prefix) estimateRows(all float64, terms []pgquery.Term, isUnique bool) float64 {
	rows, lists := all, 1.0
	for _, i := range p.equal {
		rows = math.Cbrt(rows)
		if terms[i].Operator == "in" {
			lists = guessedListLength
		}
	}
	if isUnique {
		rows = 1
	}
	for _, bound := range [...]int{p.low, p.high} {
		if bound >= 0 {
			rows /= 4
		}
	}
	return min(rows*lists, all)
}

// access is a way to search a table.
type access struct {
	key     prefix
	index   *tableIndex // nil for none
	indexed prefix
	words   int // the term that a full-text index serves; -1 for none
	rows    float64
}

func (t *storedTable) chooseAccess(terms []pgquery.Term) access {
	a := access{key: t.prefixOf(terms, t.sorted), words: -1, rows: 1}
	isPoint := len(a.key.equal) == len(t.Table.Key)
	if isPoint && !slices.ContainsFunc(a.key.equal, func(i int) bool { return terms[i].Operator == "in" }) {
		return a // counting the table would cost more than reading the row
	}

	count, _ := t.Count() // an error will recur when the rows are read
	all := float64(max(count, 1))
	a.rows = a.key.estimateRows(all, terms, isPoint)
	for i := range t.indexes {
		d := &t.indexes[i]
		p := t.prefixOf(terms, d.columns)
		rows := p.estimateRows(all, terms, (d.Origin == index.Unique || d.Origin == index.Key) && len(p.equal) == len(d.columns))
		if rows < a.rows && !isPoint {
			a.index, a.indexed, a.rows = d, p, rows
		}
	}
	if at := slices.IndexFunc(terms, isWordSearch); at >= 0 && a.rows > all/index.WordRowsShare && t.canIndexWords() {
		a.index, a.words, a.rows = nil, at, all/index.WordRowsShare
	}
	return a
}

// Estimate implements pgquery.Table. Every access method returns the rows in key order.
func (t *storedTable) Estimate(terms []pgquery.Term) pgquery.Access {
	a := t.chooseAccess(terms)
	out := pgquery.Access{Method: "scan", Terms: a.key.terms(), Rows: a.rows, Order: t.sorted}
	for out.Fixed < len(a.key.equal) && terms[a.key.equal[out.Fixed]].Operator == "=" {
		out.Fixed++
	}
	switch {
	case a.words >= 0:
		out.Method, out.Terms = "words", []int{a.words}
	case a.index != nil:
		out.Method, out.Terms = "index "+a.index.Name, a.indexed.terms()
	case len(out.Terms) > 0:
		out.Method = "key"
	}
	return out
}
