package value

import "bytes"

// ColumnGuess infers the type of a column from its cells, such that parsing and then formatting each cell
// reproduces it byte for byte. The type is integer if every cell is an integer written exactly as AppendPlain
// would write it. Failing that, the same test is made for decimal and then for bool, and otherwise the type
// is text. Empty cells fit every type, and a column with only such cells is text.
type ColumnGuess struct {
	hasCells    bool // some cell was not empty
	hasFraction bool // some number was not an integer
	digits      int  // fractional digits of all numbers; -1 if they vary
	ruledOut    typeSet
}

// typeSet is a set of column types, used for the types that a cell's text does not fit.
type typeSet uint8

const (
	noInteger typeSet = 1 << iota
	noDecimal
	noBool
	onlyText = noInteger | noDecimal | noBool
)

// Observe takes a cell into account. It keeps no reference to it.
func (g *ColumnGuess) Observe(cell []byte) {
	if g.ruledOut == onlyText || len(cell) == 0 {
		return
	}
	first := !g.hasCells
	g.hasCells = true
	if g.ruledOut&noInteger == 0 && !IsInteger(cell) {
		g.ruledOut |= noInteger
	}
	if g.ruledOut&noDecimal == 0 && g.ruledOut&noInteger != 0 {
		if IsDecimal(cell) {
			g.countDigits(cell, first)
		} else {
			g.ruledOut |= noDecimal
		}
	} else if first {
		g.digits = 0
	}
	if g.ruledOut&noBool == 0 && !IsBool(cell) {
		g.ruledOut |= noBool
	}
}

// countDigits records the number of digits after the decimal point of cell.
func (g *ColumnGuess) countDigits(cell []byte, first bool) {
	digits := 0
	if point := bytes.IndexByte(cell, '.'); point >= 0 {
		digits = len(cell) - point - 1
		g.hasFraction = g.hasFraction || len(bytes.TrimRight(cell[point+1:], "0")) > 0
	}
	if first {
		g.digits = digits
	} else if g.digits != digits {
		g.digits = -1
	}
}

// Type returns the type that all cells so far agree on.
func (g *ColumnGuess) Type() Type {
	switch {
	case !g.hasCells:
		return TypeText
	case g.ruledOut&noInteger == 0:
		return TypeInteger
	case g.ruledOut&noDecimal == 0:
		return TypeDecimal
	case g.ruledOut&noBool == 0:
		return TypeBool
	}
	return TypeText
}

// TypeFrom returns the new type for a column whose type was before: the same type if all cells fit it,
// counting 7.00 as an integer, and otherwise a wider type.
func (g *ColumnGuess) TypeFrom(before Type) Type {
	t := g.Type()
	if !g.hasCells || before == TypeInteger && t == TypeDecimal && !g.hasFraction {
		return before
	}
	return before.Join(t)
}

// Digits returns how many digits all numbers have after the decimal point, 0 if that varies.
func (g *ColumnGuess) Digits() int {
	if g.Type() != TypeDecimal {
		return 0
	}
	return max(g.digits, 0)
}

// Infer returns the type of a column from sample cells.
func Infer(cells ...[]byte) Type {
	var g ColumnGuess
	for _, c := range cells {
		g.Observe(c)
	}
	return g.Type()
}
