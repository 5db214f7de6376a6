package pgschema

import (
	"strings"

	"aergo/ops/sequence"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
)

// Sequence is the definition of a sequence. Its current value is not versioned: see package sequence.
type Sequence struct {
	Name string `json:"name"`
	Type string `json:"type"` // smallint, integer or bigint
	sequence.Definition
}

// NextValueCall returns the default of a column that takes its values from a sequence.
func NextValueCall(name string) string {
	return "nextval(" + lexer.Literal(QuoteStored(name)) + "::regclass)"
}

// SequenceOf returns the stored name of the sequence in a result of NextValueCall, or "" for another default.
func SequenceOf(expression string) string {
	c, _ := lexer.Postgres.Cursor(expression)
	if !c.Accept("nextval", "(") || c.Next().Kind != lexer.String {
		return ""
	}
	names, err := pgparse.ParseName(c.Take().Unquoted())
	if err != nil || !c.Accept("::", "regclass", ")") || c.Next().Kind != lexer.End {
		return ""
	}
	last := len(names) - 1
	return StoredName(strings.Join(names[:last], "."), names[last])
}
