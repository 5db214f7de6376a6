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

// columnStats is what the cells of a column are.
type columnStats struct {
	fault    string // why it can be no key, whatever it is called
	empty    int    // line of the first empty cell
	onlyLast bool   // no other than that of the last row is empty
	cells    int    // that are not empty
	numerals int    // 7, 2.50, 1.200,00 €
	decimals int    // those of them that have digits behind a point or a comma
	measures int    // decimals with more around them: +1.5, 21.5 °C
}

// longestKey is how many bytes a cell has at most that names a row, and is no remark on it.
const longestKey = 200

var errEnough = errors.New("column is no key")

// surveyColumn looks at the cells of a column, up to the first that rules it out.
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
		if tuple = key.Append(tuple[:0], name); !normalize.IsCanonicalKey(tuple) { // two spellings name one row
			tuple = append(tuple[:0], normalize.CanonicalKey([]key.Component{name})...)
		}
		seen[maphash.Bytes(seed, tuple)] = struct{}{}
		switch kind := value.KindOf(enc); {
		case kind == value.KindBool || kind == value.KindList || len(cell) > longestKey:
			c.fault = fmt.Sprintf("the value on line %d cannot be a key", t.Line(i))
		case len(seen) < c.cells:
			c.fault = fmt.Sprintf("line %d repeats %q", t.Line(i), cell)
		default:
			return nil
		}
		return errEnough
	})
	if errors.Is(err, errEnough) {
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
		if _, isDecimal = classifyNumber(bare); isDecimal {
			c.measures++
		}
	}
}

// classifyNumber reports whether a cell is a number, and one with decimals, by either mark: a wrong refusal
// costs one option, and a wrong key the table.
func classifyNumber(cell []byte) (is, isDecimal bool) {
	for _, mark := range []byte(".,") {
		n, ok := locale.ReadNumeral(cell, mark)
		if is, isDecimal = is || ok, isDecimal || ok && n.Scale > 0; ok && !bytes.ContainsAny(cell, ".,") {
			break
		}
	}
	return is, isDecimal
}

// rejectReason returns why a column whose name has this rank is no key, and nothing if it is one. The less
// its name says, the less is enough.
func (c *columnStats) rejectReason(rank int, isFirst bool) string {
	mostlyDecimals := c.decimals+c.measures > 0 && 2*(c.numerals+c.measures) >= c.cells
	switch {
	case c.fault != "":
		return c.fault
	case c.decimals > 0 && c.numerals == c.cells,
		rank >= likeTable && mostlyDecimals,
		rank >= likeTable && c.numerals > 0 && c.numerals == c.cells && !isFirst: // measured amounts often differ by chance
		return "it holds amounts"
	case c.empty > 0 && (rank >= likeTable || !isFirst && !(c.onlyLast && c.cells > 2) || c.cells == 0):
		// Else it is a mistake in the key, or the line of totals: whoever reads the file says so.
		return fmt.Sprintf("it is empty on line %d", c.empty)
	}
	return ""
}
