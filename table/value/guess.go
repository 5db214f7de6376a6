package value

import "bytes"

// ColumnGuess finds the type of a column from its cells, such that the plain form of what each cell parses to
// is the cell again, byte for byte: integer if every cell is the plain form of one, else decimal, else bool,
// and text if there is any other cell. Cells that say null, and empty ones, fit every type. A column of these
// only is text.
type ColumnGuess struct {
	null     string
	hasNull  bool
	cells    bool // there was one that is neither null nor empty
	fraction bool // there was a number that is not whole
	digits   int  // behind the point of all numbers; -1 if that differs
	no       typeSet
}

// typeSet is a set of types that a cell has ruled out.
type typeSet uint8

const (
	noInteger typeSet = 1 << iota
	noDecimal
	noBool
	onlyText = noInteger | noDecimal | noBool
)

// NewColumnGuess returns a guess without cells. If hasNull, the cell that is exactly null says null;
// otherwise none does.
func NewColumnGuess(null string, hasNull bool) ColumnGuess {
	return ColumnGuess{null: null, hasNull: hasNull}
}

// Observe takes a cell into account. It keeps no reference to it.
func (g *ColumnGuess) Observe(cell []byte) {
	if g.no == onlyText || len(cell) == 0 || g.hasNull && string(cell) == g.null {
		return
	}
	first := !g.cells
	g.cells = true
	if g.no&noInteger == 0 && !IsInteger(cell) {
		g.no |= noInteger
	}
	if g.no&noDecimal == 0 && g.no&noInteger != 0 {
		if IsDecimal(cell) {
			g.count(cell, first)
		} else {
			g.no |= noDecimal
		}
	} else if first {
		g.digits = 0
	}
	if g.no&noBool == 0 && !IsBool(cell) {
		g.no |= noBool
	}
}

// count counts the digits of a number behind the point.
func (g *ColumnGuess) count(cell []byte, first bool) {
	digits := 0
	if point := bytes.IndexByte(cell, '.'); point >= 0 {
		digits = len(cell) - point - 1
		g.fraction = g.fraction || len(bytes.TrimRight(cell[point+1:], "0")) > 0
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
	case !g.cells:
		return TypeText
	case g.no&noInteger == 0:
		return TypeInteger
	case g.no&noDecimal == 0:
		return TypeDecimal
	case g.no&noBool == 0:
		return TypeBool
	}
	return TypeText
}

// TypeFrom returns the type for a column that already has one: the same if all cells fit it, counting 7.00 as
// an integer, and otherwise a wider one.
func (g *ColumnGuess) TypeFrom(before Type) Type {
	t := g.Type()
	if !g.cells || before == TypeInteger && t == TypeDecimal && !g.fraction {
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

// Infer returns the type of a column of sample cells none of which says null.
func Infer(cells ...[]byte) Type {
	g := NewColumnGuess("", false)
	for _, c := range cells {
		g.Observe(c)
	}
	return g.Type()
}
