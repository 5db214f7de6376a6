package sheets

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Digester makes the digests of a form from facts about it, whose order and repetitions say nothing. The zero value
// has none.
type Digester struct{ gist, looks facts }

type facts map[[sha256.Size]byte]bool

func (f *facts) add(parts []any) {
	if *f == nil {
		*f = facts{}
	}
	(*f)[sha256.Sum256(fmt.Appendln(nil, parts...))] = true
}

func (f facts) digest(before string) string {
	sum := sha256.New()
	sum.Write([]byte(before))
	for _, fact := range slices.SortedFunc(maps.Keys(f), func(a, b [sha256.Size]byte) int { return slices.Compare(a[:], b[:]) }) {
		sum.Write(fact[:])
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// Gist adds a fact that all programs write alike.
func (d *Digester) Gist(parts ...any) { d.gist.add(parts) }

// Look adds another fact.
func (d *Digester) Look(parts ...any) { d.looks.add(parts) }

// Form returns one that has all but its data.
func (d *Digester) Form(program string) Form {
	gist := d.gist.digest("")
	return Form{Digest: d.looks.digest(gist), Gist: gist, Program: program}
}

// Usual says what the cells of a table have: by column and by what they have, the marks of their rows.
type Usual map[int]map[string][]string

// Add adds a cell.
func (u Usual) Add(column int, has, mark string) {
	if u[column] == nil {
		u[column] = map[string][]string{}
	}
	u[column][has] = append(u[column][has], mark)
}

// each gives what most cells of a column have, without a mark, and what each of the others has.
func (u Usual) each(fn func(column int, has, mark string)) {
	for column, all := range u {
		most := slices.MaxFunc(slices.Collect(maps.Keys(all)), func(a, b string) int {
			if n := len(all[a]) - len(all[b]); n != 0 {
				return n
			}
			return strings.Compare(a, b)
		})
		for has, marks := range all {
			if has == most {
				marks = []string{""}
			}
			for _, mark := range marks {
				fn(column, has, mark)
			}
		}
	}
}

// Columns adds the formulas and the looks of a table's cells. It is no fact that a cell has none: a row that is
// typed below the others often has no looks, and a value may be typed over a formula.
func (d *Digester) Columns(formulas, looks Usual) {
	formulas.each(func(column int, has, mark string) {
		if has != "" {
			d.Gist("column", column, has, mark)
		}
	})
	looks.each(func(column int, has, mark string) {
		if has != "" {
			d.Look("column", column, has, mark)
		}
	})
}

// Alike returns a formula without what programs write in different ways.
func Alike(formula string) string {
	formula = strings.ToLower(formula)
	for _, other := range []string{" ", "'", "_xlfn.", "_xlws.", "()"} {
		formula = strings.ReplaceAll(formula, other, "")
	}
	return formula
}

// Typed returns what somebody has typed into a cell: its formula, which Alike has made, or its value.
func Typed(c Cell, formula string) string {
	switch formula {
	case "":
		return c.Text
	case "true", "false": // as LibreOffice writes such a value
		return formula
	}
	return "=" + formula
}
