package worktree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"aergo/contract/table/format"
	"aergo/contract/table/format/notation"
	"aergo/contract/table/formats"
	"aergo/contract/value"
	"aergo/repo"
	"aergo/repo/state/key"
)

// FindKey returns the column of a file that is likely to be the key of a table. The error wraps ErrKey if the
// file can be read and has none.
func (r Reading) FindKey(data []byte, tableName string) (string, error) {
	return r.findKey(data, tableName, nil)
}

// findKey is FindKey. names are those that the key can have, if that is known.
func (r Reading) findKey(data []byte, tableName string, names []string) (string, error) {
	single := strings.ToLower(strings.TrimSuffix(tableName, "s"))
	candidates := append([]string{"id", single + "_id", single + " id", single + "id"}, usualKeys...)
	for _, word := range []string{"no", "no.", "nr", "nr.", "number", "code"} {
		candidates = append(candidates, single+"_"+word, single+" "+word, single+word)
	}
	var fault, passed error
	for _, name := range append(candidates, single) {
		for _, spelled := range spellings(name) {
			if names != nil && !slices.Contains(names, spelled) {
				continue
			}
			seen, err := r.numbersIn(data, spelled)
			switch {
			case seen.areDecimals(), name == single && seen.areAmounts():
				passed = cmp.Or(passed, fmt.Errorf("%w: %q holds amounts, which do not name rows", ErrKey, spelled))
			case err == nil:
				return spelled, nil
			case fault == nil && !errors.Is(err, format.ErrHeader) && !errors.Is(err, format.ErrDuplicate):
				fault = err
			}
		}
	}
	return "", cmp.Or(fault, passed, ErrKey)
}

// numbers counts what the cells of a column are, but for empty ones.
type numbers struct {
	cells    int
	numerals int // 7, 2.50, 1.200,00 €
	decimals int // those of them that have digits behind a point or a comma
	measures int // decimals with more around them: +1.5, 21.5 °C
}

// areDecimals says whether the column is one of decimal numbers. Such a key would make another row of each
// correction, and refuse the second row with the same amount.
func (n numbers) areDecimals() bool { return n.decimals > 0 && n.numerals == n.cells }

// areAmounts says whether a column that is called like its table is what the table tells of each row, as the
// price in a table of prices. Such a name is weak evidence, so whole numbers and a few words change nothing.
func (n numbers) areAmounts() bool {
	return n.numerals > 0 && n.numerals == n.cells || n.decimals+n.measures > 0 && 2*(n.numerals+n.measures) >= n.cells
}

// numbersIn reads a file with a column as its key, and counts the numbers in that. Its type does not tell:
// decimals in a key are texts. There can be counts beside an error, as JSON refuses such a key.
func (r Reading) numbersIn(data []byte, column string) (numbers, error) {
	opt := r.options([]string{column}, nil)
	c, fault := r.readBy(data, opt)
	err := fault
	if errors.Is(err, format.ErrType) {
		opt.Types = map[string]value.Type{column: value.TypeText}
		c, err = r.readBy(data, opt)
	}
	var n numbers
	if err != nil {
		return n, fault
	}
	err = c.rows.Each(func(_ int, tuple, _ []byte) error {
		comps, err := key.Decode(tuple)
		if err == nil {
			n.count(comps[0])
		}
		return err
	})
	return n, cmp.Or(fault, err)
}

func (n *numbers) count(c key.Component) {
	text, _ := c.Text()
	if c.Type() == key.TypeText && text == "" {
		return
	}
	n.cells++
	isNumeral, isDecimal := numeral(text)
	switch {
	case isDecimal:
		n.decimals++
		n.numerals++
	case isNumeral, c.Type() == key.TypeInt:
		n.numerals++
	default:
		bare := strings.TrimRightFunc(strings.TrimPrefix(text, "+"), func(r rune) bool { return !unicode.IsDigit(r) })
		if _, isDecimal = numeral(bare); isDecimal {
			n.measures++
		}
	}
}

// numeral says whether a cell is a number, and one with decimals, by either mark: a wrong refusal costs one
// option, and a wrong key the table.
func numeral(cell string) (is, isDecimal bool) {
	for _, mark := range []byte(".,") {
		n, ok := notation.ReadNumeral([]byte(cell), mark)
		is, isDecimal = is || ok, isDecimal || ok && n.Scale > 0
	}
	return is, isDecimal
}

// spellings are how people write the name of a column: member no, MEMBER NO, Member no, Member No and, of an id, Member ID.
func spellings(name string) []string {
	title := func(word string) string {
		r, n := utf8.DecodeRuneInString(word)
		return string(unicode.ToUpper(r)) + word[n:]
	}
	out := []string{name, strings.ToUpper(name), title(name)}
	if first, last, found := strings.Cut(name, " "); found {
		out = append(out, title(first)+" "+title(last))
	}
	if first, isID := strings.CutSuffix(name, "id"); isID && first != "" {
		out = append(out, first+"ID", title(first)+"ID", first+"Id", title(first)+"Id")
	}
	return slices.Compact(out)
}

// usualKeys are names that a column has whose values name the rows, the likeliest first.
var usualKeys = []string{"id", "key", "code", "uuid", "guid", "sku", "isbn", "iban", "number", "no", "nr", "no.", "nr.", "email", "e-mail", "login", "username", "user"}

// keyOf returns the columns of the key: those that are asked for, or the first that has a usual name, no value
// twice and no decimals. Of a workbook with several sheets it finds the first that has such a column.
func keyOf(data []byte, reading *Reading, tableName string, asked []string) ([]string, error) {
	headings, err := formats.Headings(reading.Format, data)
	if err != nil {
		return nil, err
	}
	if reading.Sheet != "" || len(headings) == 0 {
		headings = []formats.Heading{{Sheet: reading.Sheet}}
	}
	if len(asked) > 0 {
		headings = slices.DeleteFunc(headings, func(h formats.Heading) bool {
			return slices.ContainsFunc(asked, func(name string) bool { return !slices.Contains(h.Texts, name) })
		})
		if len(headings) == 1 {
			reading.Sheet = headings[0].Sheet
		}
		return asked, nil
	}
	none := ErrKey
	for _, h := range headings {
		on := *reading
		on.Sheet = h.Sheet
		column, err := on.findKey(data, tableName, h.Texts)
		if err == nil {
			*reading = on
			return []string{column}, nil
		}
		if !errors.Is(err, ErrKey) {
			return nil, err
		}
		if errors.Unwrap(none) == nil { // the first reason stays
			none = err
		}
	}
	return nil, none
}

// hasKey refuses a key that is asked for and is not the table's, which would else stay in silence.
func (t *Tree) hasKey(ctx context.Context, tableName string, asked []string) error {
	if len(asked) == 0 {
		return nil
	}
	schema, err := t.door.Schema(ctx, tableName, "")
	if err != nil || schema == nil || len(schema.Key) == 0 || slices.Equal(schema.Key, asked) {
		return err
	}
	return &otherKeyError{tableName, schema.Key}
}

// otherKeyError says that a table has its key already. It matches repo.ErrColumns, as in an import.
type otherKeyError struct {
	table string
	key   []string
}

func (e *otherKeyError) Error() string {
	return fmt.Sprintf("table %s has its key already: %s", e.table, strings.Join(e.key, ", "))
}

func (e *otherKeyError) Unwrap() error { return repo.ErrColumns }

func (e *otherKeyError) Hint() string {
	return "leave --key out, or make the table anew from the file: aergo sql 'DROP TABLE NAME', then aergo add FILE --key COLUMN"
}
