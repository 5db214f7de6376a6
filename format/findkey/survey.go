package findkey

import (
	"bytes"
	"errors"
	"fmt"
	"hash/maphash"
	"unicode"

	"aergo/format"
	"aergo/format/locale"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/normalize"
	"aergo/table/value"
)

// columnStats summarizes the cells of a column.
type columnStats struct {
	fault    string // why the column cannot be a key, whatever its name
	empty    int    // line of the first empty cell
	onlyLast bool   // only the last row's cell is empty
	cells    int    // number of non-empty cells
	numerals int    // cells such as 7, 2.50 or 1.200,00 €
	decimals int    // numerals with digits after a point or a comma
	measures int    // decimals with a plus sign or a unit: +1.5, 21.5 °C
}

// maxKeyBytes is the maximum length of a plausible key. Longer cells are taken to be remarks.
const maxKeyBytes = 200

var errRuledOut = errors.New("column is no key")

// surveyColumn scans the cells of a column, and stops at the first that rules it out as a key.
func surveyColumn(t *format.Table, name string) (c columnStats, err error) {
	seed, seen := maphash.MakeSeed(), map[uint64]struct{}{}
	var text, tuple []byte
	var in table.Finder
	err = t.Each(func(i int, _, row []byte) error {
		enc, _ := in.Lookup(row, name)
		text = value.AppendPlain(text[:0], enc)
		cell := bytes.TrimSpace(text)
		if len(cell) == 0 || value.KindOf(enc) == value.KindNull {
			if c.empty == 0 {
				c.empty, c.onlyLast = t.Line(i), i == t.Len()-1
			}
			return nil
		}
		c.count(cell)
		name := key.Text(string(cell))
		tuple = key.Append(tuple[:0], name)
		if !normalize.IsCanonicalKey(tuple) { // equivalent spellings are the same key
			tuple = append(tuple[:0], normalize.CanonicalKey([]key.Component{name})...)
		}
		seen[maphash.Bytes(seed, tuple)] = struct{}{}
		switch kind := value.KindOf(enc); {
		case kind == value.KindBool || kind == value.KindList || len(cell) > maxKeyBytes:
			c.fault = fmt.Sprintf("the value on line %d cannot be a key", t.Line(i))
		case len(seen) < c.cells:
			c.fault = fmt.Sprintf("line %d repeats %q", t.Line(i), cell)
		default:
			return nil
		}
		return errRuledOut
	})
	if errors.Is(err, errRuledOut) {
		err = nil
	}
	return c, err
}

func (c *columnStats) count(cell []byte) {
	c.cells++
	isNumeral, isDecimal := classifyNumber(cell)
	switch {
	case isDecimal:
		c.decimals++
		c.numerals++
	case isNumeral:
		c.numerals++
	default:
		bare := bytes.TrimRightFunc(bytes.TrimPrefix(cell, []byte("+")), func(r rune) bool { return !unicode.IsDigit(r) })
		_, isDecimal = classifyNumber(bare)
		if isDecimal {
			c.measures++
		}
	}
}

// classifyNumber reports whether a cell is a number, and whether it has decimals, under either decimal mark.
// It errs towards decimals: rejecting a good key only makes the user pass an option, whereas a wrong key
// spoils the table.
func classifyNumber(cell []byte) (is, isDecimal bool) {
	for _, mark := range []byte(".,") {
		n, ok := locale.ReadNumeral(cell, mark)
		is, isDecimal = is || ok, isDecimal || ok && n.Scale > 0
		if ok && !bytes.ContainsAny(cell, ".,") {
			break
		}
	}
	return is, isDecimal
}

// rejectReason returns why the column cannot be the key, or "" if it can. rank is the rank of its name: the
// less the name suggests a key, the more readily the column is rejected.
func (c *columnStats) rejectReason(rank int, isFirst, isLenient bool) string {
	mostlyDecimals := c.decimals+c.measures > 0 && 2*(c.numerals+c.measures) >= c.cells
	switch {
	case c.fault != "":
		return c.fault
	case c.decimals > 0 && c.numerals == c.cells,
		rank >= likeTable && mostlyDecimals,
		rank >= likeTable && c.numerals > 0 && c.numerals == c.cells && !isFirst: // amounts may be distinct by chance
		return "it holds amounts"
	case c.empty > 0 && (isLenient || rank >= likeTable || !isFirst && !(c.onlyLast && c.cells > 2) || c.cells == 0):
		// If this case does not apply, a column is still the likely key even though it has an empty cell.
		// That cell is then a mistake or belongs to a totals row, and the import reports the cell.
		return fmt.Sprintf("it is empty on line %d", c.empty)
	}
	return ""
}
