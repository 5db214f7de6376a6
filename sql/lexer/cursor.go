package lexer

import "slices"

// Cursor is a parser's position among the tokens of a source. Its methods take words in lower case.
type Cursor struct {
	Source string
	Tokens []Token // the last token has the kind End
	Pos    int     // index of the next token
}

// MaxTokens bounds the tokens of a Cursor, and so the memory that a parser takes for a statement.
const MaxTokens = 1 << 19

// Cursor splits the given parts of source into tokens, and returns a cursor at the first token. If no parts
// are given, it uses all of source. If there are more than MaxTokens tokens, it allocates nothing and returns
// false.
func (x Syntax) Cursor(source string, parts ...Span) (Cursor, bool) {
	if parts == nil {
		parts = []Span{{0, len(source)}}
	}
	all := func(yield func(Token) bool) {
		for _, part := range parts {
			text := source[:part.To]
			for t := x.Scan(text, part.From); t.Kind != End; t = x.Scan(text, t.After()) {
				if !yield(t) {
					return
				}
			}
		}
	}

	count := 0
	for range all {
		count++
		if count > MaxTokens {
			return Cursor{}, false
		}
	}
	tokens := slices.AppendSeq(make([]Token, 0, count+1), all)
	return Cursor{Source: source, Tokens: append(tokens, Token{Kind: End, At: len(source)})}, true
}

// Next returns the next token without taking it.
func (c *Cursor) Next() Token { return c.Tokens[c.Pos] }

// Peek returns the token n places after the next one, or before it if n is negative. Beyond either end it
// returns the nearest token.
func (c *Cursor) Peek(n int) Token { return c.Tokens[min(max(c.Pos+n, 0), len(c.Tokens)-1)] }

// Take returns the next token and moves past it, unless it is the End.
func (c *Cursor) Take() Token {
	t := c.Next()
	if t.Kind != End {
		c.Pos++
	}
	return t
}

// Is reports whether the next token is one of the words.
func (c *Cursor) Is(words ...string) bool { return slices.Contains(words, c.Next().Word) }

// Has reports whether all the words come next, in this order.
func (c *Cursor) Has(words ...string) bool {
	for i, word := range words {
		if c.Peek(i).Word != word {
			return false
		}
	}
	return true
}

// Accept is like Has, but also consumes the words if they come next.
func (c *Cursor) Accept(words ...string) bool {
	ok := c.Has(words...)
	if ok {
		c.Pos += len(words)
	}
	return ok
}

// Since returns the source text of the tokens that were consumed since position pos.
func (c *Cursor) Since(pos int) string {
	if c.Pos <= pos {
		return ""
	}
	return c.Source[c.Tokens[pos].At:c.Peek(-1).After()]
}

// List reads one or more items that are separated by commas.
func List[T any](c *Cursor, item func() T) []T {
	all := []T{item()}
	for c.Accept(",") {
		all = append(all, item())
	}
	return all
}
