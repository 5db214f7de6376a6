package syntax

import (
	"strings"

	"aergo/contract/lang"
)

// IncludeMark begins the comments that mark included text: see package include.
const IncludeMark = "-- INCLUDE '"

// Inclusion is a line INCLUDE 'file';.
type Inclusion struct {
	File     string
	From, To int // offsets of the whole line, without the newline
}

// Inclusions returns the INCLUDE lines of source that appear where a table or a function could begin. It
// stops at the first invalid token, and leaves that error to Parse. The error is a *lang.Error.
func Inclusions(source string) ([]Inclusion, error) {
	var tokens []token
	for at := skipSpace(source, 0); at >= 0 && at < len(source); at = skipSpace(source, tokens[len(tokens)-1].to) {
		t, err := scanToken(source, at, Second)
		if err != nil {
			break
		}
		tokens = append(tokens, t)
	}

	var all []Inclusion
	for i := 0; i+1 < len(tokens); i++ {
		if !tokens[i].is("INCLUDE") || tokens[i+1].kind != tokenText || i > 0 && !tokens[i-1].is(";") {
			continue
		}
		in := Inclusion{File: tokens[i+1].text, From: strings.LastIndexByte(source[:tokens[i].from], '\n') + 1}
		line, _, _ := strings.Cut(source[in.From:], "\n")
		in.To = in.From + len(line)

		isAlone := i+2 < len(tokens) && tokens[i+2].is(";") && tokens[i+2].to <= in.To && isSpace(source[in.From:tokens[i].from])
		if !isAlone || !isSpace(source[tokens[i+2].to:in.To]) {
			return nil, lang.ErrorAt(source, tokens[i].from, "write INCLUDE 'file.sql';", "INCLUDE must be on its own line, and end with ;")
		}
		all = append(all, in)
	}
	return all, nil
}

// isSpace reports whether text consists of white space and complete comments.
func isSpace(text string) bool { return skipSpace(text, 0) == len(text) }

// CheckTokens returns a *lang.Error if source cannot be split into tokens.
func CheckTokens(source string) error {
	_, err := lex(source, 0, Second)
	return err
}
