package display

import (
	"aergo/format/form"
	"aergo/ops/exchange"
)

// DescribeFormConflict is the [exchange.FormDescriber] for all formats. It describes the versions, and
// the location of the conflict in the file.
func DescribeFormConflict(c *exchange.OpenCell, row []byte, field string, load func(enc []byte) ([]byte, error)) {
	if f, err := form.FromRow(row, load); err == nil {
		if at := f.Locate(c.Key[0].String(), field); at != "" {
			c.Summary = "location in the file: " + at
		}
	}
	for _, v := range c.Versions() {
		enc, err := load(v.Value)
		if words, ok := form.Describe(field, enc); ok && err == nil { // a partial clone may lack the value
			v.Words = words
		}
	}
}
