package pgjson

import (
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"aergo/sql/pgparse"
)

const (
	// MaxDepth bounds how deeply arrays and objects nest.
	MaxDepth = 1000
	// MaxBytes bounds the memory of a tree.
	MaxBytes = 64 << 20

	// A backslash followed by escapes[i] denotes the character escaped[i].
	escapes = `"\bfnrt/`
	escaped = "\"\\\b\f\n\r\t/"
)

type mode uint8

const (
	checking mode = iota // builds no tree
	verbatim
	normalizing
)

type parser struct {
	text  string
	at    int
	mode  mode
	bytes int // the size of the tree so far
}

// Check panics unless a text is JSON.
func Check(text string) { parse(text, checking) }

// ParseVerbatim returns a tree that keeps the order of keys, repeated keys and the text of each value.
func ParseVerbatim(text string) *Node { return parse(text, verbatim) }

// Parse parses JSON text into a tree, normalized as for the type jsonb.
func Parse(text string) *Node { return parse(text, normalizing) }

func parse(text string, m mode) *Node {
	p := parser{text: text, mode: m}
	n := p.value(0)
	p.skipSpace()
	if p.at < len(text) {
		panic(p.invalid())
	}
	return n
}

// CheckLimits panics if a tree is too deep or too large.
func CheckLimits(depth, bytes int) {
	if depth > MaxDepth {
		panic(pgparse.Errorf("54001", "JSON is nested more than %d levels deep", MaxDepth))
	}
	if bytes > MaxBytes {
		panic(pgparse.Errorf(pgparse.CodeLimit, "a JSON value needs more than %d MiB", MaxBytes>>20))
	}
}

func (p *parser) invalid() error {
	return pgparse.Errorf(pgparse.CodeInvalidText, "invalid input syntax for type json").
		WithHint("check the JSON near " + strconv.Quote(p.text[max(p.at-20, 0):min(p.at+20, len(p.text))]))
}

// skip consumes the next character if it is in oneOf, and reports whether it did.
func (p *parser) skip(oneOf string) bool {
	if p.at == len(p.text) || strings.IndexByte(oneOf, p.text[p.at]) < 0 {
		return false
	}
	p.at++
	return true
}

func (p *parser) skipAll(oneOf string) bool {
	start := p.at
	for p.skip(oneOf) {
	}
	return p.at > start
}

func (p *parser) skipSpace() { p.skipAll(" \t\n\r") }

func (p *parser) skipToken(token string) bool {
	p.skipSpace()
	return p.skip(token)
}

func (p *parser) require(ok bool) {
	if !ok {
		panic(p.invalid())
	}
}

func (p *parser) value(depth int) *Node {
	CheckLimits(depth, p.bytes)
	p.skipSpace()
	start := p.at

	var n Node
	switch {
	case p.skip(`"`):
		n = Node{Kind: String, Text: p.quoted()}
	case p.skip("["):
		n = p.container(Array, "]", depth)
	case p.skip("{"):
		n = p.container(Object, "}", depth)
	case p.skipAll("aeflnrstu"):
		if word := p.text[start:p.at]; word != "null" {
			p.require(word == "true" || word == "false")
			n = Node{Kind: Bool, Text: word}
		}
	default:
		n = p.number()
	}

	if p.mode == checking {
		return nil
	}
	node := n
	p.bytes += 96 + len(n.Text)
	if p.mode == verbatim {
		node.Raw = p.text[start:p.at]
	} else if n.Kind == Object {
		return NewObject(n.Keys, n.Items)
	}
	return &node
}

func (p *parser) container(kind Kind, closing string, depth int) Node {
	n := Node{Kind: kind}
	if p.skipToken(closing) {
		return n
	}
	for more := true; more; more = p.skipToken(",") {
		var key string
		if kind == Object {
			p.require(p.skipToken(`"`))
			key = p.quoted()
			p.require(p.skipToken(":"))
		}
		item := p.value(depth + 1)
		if item == nil {
			continue
		}
		n.Items = append(n.Items, item)
		if kind == Object {
			n.Keys = append(n.Keys, key)
		}
	}
	p.require(p.skipToken(closing))
	return n
}

func (p *parser) number() Node {
	const digits = "0123456789"
	start := p.at
	p.skip("-")
	p.require(p.skip("0") || p.skipAll(digits))
	if p.skip(".") {
		p.require(p.skipAll(digits))
	}
	if p.skip("eE") {
		p.skip("+-")
		p.require(p.skipAll(digits))
	}

	n := Node{Kind: Number, Text: p.text[start:p.at]}
	if p.mode == normalizing {
		n.Text = n.Numeric().String()
	}
	return n
}

// quoted reads a string after its opening quote.
func (p *parser) quoted() string {
	var decoded []byte
	for start := p.at; ; {
		p.require(p.at < len(p.text) && p.text[p.at] >= ' ')
		p.at++
		switch p.text[p.at-1] {
		case '"':
			return string(decoded) + p.text[start:p.at-1]
		case '\\':
			decoded = append(decoded, p.text[start:p.at-1]...)
			decoded = utf8.AppendRune(decoded, p.escape())
			start = p.at
		}
	}
}

func (p *parser) escape() rune {
	if p.skip(escapes) {
		return rune(escaped[strings.IndexByte(escapes, p.text[p.at-1])])
	}

	r := p.codeUnit()
	switch {
	case p.mode == checking:
	case r == 0:
		panic(pgparse.Errorf("22P05", `unsupported Unicode escape sequence: \u0000 cannot be converted to text`))
	case utf16.IsSurrogate(r):
		p.require(p.skip(`\`))
		r = utf16.DecodeRune(r, p.codeUnit())
		p.require(r != utf8.RuneError)
	}
	return r
}

func (p *parser) codeUnit() rune {
	p.require(p.skip("u") && p.at+4 <= len(p.text))
	unit, err := strconv.ParseUint(p.text[p.at:p.at+4], 16, 16)
	p.require(err == nil)
	p.at += 4
	return rune(unit)
}
