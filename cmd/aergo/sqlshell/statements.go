package sqlshell

import (
	"strings"

	"aergo/sql/lexer"
)

// splitStatements cuts a text into the statements that a semicolon has ended, and the rest.
func splitStatements(syntax lexer.Syntax, text string) (statements []string, rest string) {
	from, isEmpty := 0, true
	for t := range syntax.Tokens(text) {
		if t.Word != ";" {
			isEmpty = false
			continue
		}
		if !isEmpty {
			statements = append(statements, strings.TrimSpace(text[from:t.After()]))
		}
		from, isEmpty = t.After(), true
	}
	if isEmpty {
		return statements, ""
	}
	return statements, text[from:]
}

// oneLine returns a statement without comments, on one line unless a string literal in it contains a newline.
func oneLine(syntax lexer.Syntax, statement string) string {
	var out strings.Builder
	after := 0
	for t := range syntax.Tokens(statement) {
		if out.Len() > 0 && t.At > after {
			out.WriteByte(' ')
		}
		out.WriteString(t.Text)
		after = t.After()
	}
	return out.String()
}

// firstWord returns the word that a statement begins with, in lower case.
func firstWord(statement string) string { return lexer.SQLite.Scan(statement, 0).Word }
