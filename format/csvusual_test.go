package format

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/state/key"
	"aergo/table/largevalue"
	"aergo/table/value"
)

func pickOne[T any](rng *rand.Rand, options ...T) T { return options[rng.IntN(len(options))] }

func randomCSVText(rng *rand.Rand) (text string) {
	for range rng.IntN(4) {
		text += pickOne(rng, "a", "a text of more than 23 bytes", "é", ",", ";", "\t", `"`,
			"\n", "\r", " ", "#N/A", "\ufeff", "=1", strings.Repeat("long", 16), strings.Repeat("long", 64), "\xff", "7")
	}
	return text
}

// randomCSVRow returns a random row. Its key usually has the given number of parts, and its fields are
// usually a, b and c.
func randomCSVRow(t *testing.T, rng *rand.Rand, parts int) (tuple, row []byte) {
	for range pickOne(rng, parts, parts, parts, parts, rng.IntN(3)) {
		tuple = key.Append(tuple, pickOne(rng, key.Int(rng.Int64N(99)-9), key.Int(7), key.Text(randomCSVText(rng)), key.Bytes([]byte{1})))
	}
	var fields []value.Field
	for _, name := range []string{"a", pickOne(rng, "b", "b", "b", "b", "b", "bb"), "c"} {
		other, err := value.ParsePlain(nil, value.TypeAny, []byte(pickOne(rng, "-1.50", "12", "-3", "true", "null", "[1,2]", "0.001")))
		must.Do(t, err)
		if rng.IntN(5) > 0 {
			fields = append(fields, value.Field{Name: name, Enc: pickOne(rng, other, value.AppendText(nil, randomCSVText(rng)))})
		}
	}
	return tuple, largevalue.AppendInputRow(nil, fields)
}

func TestHasSpecialFindsBytesInTextsOfAnyLength(t *testing.T) {
	c, err := newCSVLineEncoder([]Column{{Name: "k", Key: true}}, CSVOptions{Dialect: Dialect{Delimiter: ";"}})
	must.Do(t, err)
	for n := range 70 {
		for _, last := range "\";\r\n,é" {
			text := strings.Repeat("a", n) + string(last)
			if got := c.hasSpecial([]byte(text)); got != (last != ',' && last != 'é') {
				t.Errorf("hasSpecial(%q) = %t", text, got)
			}
		}
	}
}

func TestUsualCSVLinesEqualTheGeneralOnes(t *testing.T) {
	rng, usual := random.New(t), 0
	for range 300 {
		parts := rng.IntN(3)
		columns := []Column{{Name: "l", Key: true}, {Name: "k", Key: true}, {Name: "c"}, {Name: "a"}, {Name: "b"}}[2-parts:]
		var opt CSVOptions
		d := &opt.Dialect
		d.Delimiter = pickOne(rng, "", "", ";", "\t", ".")
		pickOne(rng,
			func() {}, func() {}, func() {}, func() { d.Columns = []string{"b", "k"} }, func() { d.Columns = []string{"a", ""} },
			func() { d.Guarded = true }, func() { d.SpaceAfter = true }, func() { d.Quotes = QuoteTexts }, func() { opt.Null = new("a") },
			func() { columns = columns[:1] }, func() { columns = append(columns[1:], columns[0]) },
		)()
		c, err := newCSVLineEncoder(columns, opt)
		must.Do(t, err)
		c.cells, c.values = make([]outCell, len(columns)), make([][]byte, len(columns))

		for range 40 {
			tuple, row := randomCSVRow(t, rng, parts)
			got, ok := c.appendFastLine(nil, tuple, row)
			if !ok {
				continue
			}
			usual++
			if want, err := c.appendLine(nil, tuple, row); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("key %x, row %x in %+v: got %q, want %q, %v", tuple, row, opt, got, want, err)
			}
		}
	}
	if usual < 300 {
		t.Errorf("only %d lines took the short path", usual)
	}
}
