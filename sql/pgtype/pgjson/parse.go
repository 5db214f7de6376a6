package pgjson

import (
	"bytes"
	"encoding/json/jsontext"
	"strconv"
	"strings"
	"sync"

	"aergo/sql/pgparse"
)

const (
	// MaxDepth bounds how deeply arrays and objects nest.
	MaxDepth = 1000
	// MaxBytes bounds the memory of a tree.
	MaxBytes = 64 << 20
)

type mode uint8

const (
	checking mode = iota // builds no tree
	verbatim
	normalizing
)

type parser struct {
	in     jsontext.Decoder
	buffer bytes.Buffer // a copy of text, which the decoder reads in place
	text   string
	mode   mode
	bytes  int // the size of the tree so far
}

// parsers spares a small value the cost of a new decoder.
var parsers = sync.Pool{New: func() any { return new(parser) }}

// Check panics unless a text is JSON.
func Check(text string) { parse(text, checking) }

// ParseVerbatim returns a tree that keeps the order of keys, repeated keys and the text of each value.
func ParseVerbatim(text string) *Node { return parse(text, verbatim) }

// Parse parses JSON text into a tree, normalized as for the type jsonb.
func Parse(text string) *Node { return parse(text, normalizing) }

func parse(text string, m mode) *Node {
	p := parsers.Get().(*parser)
	defer parsers.Put(p)
	p.text, p.mode, p.bytes = text, m, 0
	p.buffer.Reset()
	p.buffer.WriteString(text)
	// A check accepts half a surrogate pair, as the input of Postgres' type json does.
	p.in.Reset(&p.buffer, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(m == checking))

	n := p.value(0)
	if strings.TrimLeft(text[p.in.InputOffset():], " \t\n\r") != "" {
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
	at := int(p.in.InputOffset())
	return pgparse.Errorf(pgparse.CodeInvalidText, "invalid input syntax for type json").
		WithHint("check the JSON near " + strconv.Quote(p.text[max(at-20, 0):min(at+20, len(p.text))]))
}

// next reads a token, and returns it with its offset.
func (p *parser) next() (_ jsontext.Token, start int) {
	for start = int(p.in.InputOffset()); start < len(p.text) && isSeparator(p.text[start]); {
		start++
	}
	token, err := p.in.ReadToken()
	if err != nil {
		panic(p.invalid())
	}
	return token, start
}

func isSeparator(c byte) bool { return c <= ' ' || c == ',' || c == ':' }

func (p *parser) value(depth int) *Node {
	CheckLimits(depth, p.bytes)
	token, start := p.next()
	var n Node
	switch written := p.text[start:p.in.InputOffset()]; token.Kind() {
	case '"':
		n = Node{Kind: String, Text: p.unquote(token, start)}
	case '[':
		n = p.container(Array, ']', depth)
	case '{':
		n = p.container(Object, '}', depth)
	case 't', 'f':
		n = Node{Kind: Bool, Text: written}
	case '0':
		n = Node{Kind: Number, Text: written}
		if p.mode == normalizing {
			n.Text = n.Numeric().String()
		}
	}
	if p.mode == checking {
		return nil
	}

	node := n
	p.bytes += 96 + len(n.Text)
	if p.mode == verbatim {
		node.Raw = p.text[start:p.in.InputOffset()]
	} else if n.Kind == Object {
		return NewObject(n.Keys, n.Items)
	}
	return &node
}

func (p *parser) container(kind Kind, closing jsontext.Kind, depth int) Node {
	n := Node{Kind: kind}
	for p.in.PeekKind() != closing {
		var key string
		if kind == Object {
			key = p.unquote(p.next())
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
	p.next()
	return n
}

// unquote returns the text of the string that has just been read.
func (p *parser) unquote(token jsontext.Token, start int) string {
	text := p.text[start+1 : p.in.InputOffset()-1]
	if p.mode == checking || !strings.Contains(text, `\`) {
		return text
	}
	text = token.String()
	if strings.Contains(text, "\x00") {
		panic(pgparse.Errorf("22P05", `unsupported Unicode escape sequence: \u0000 cannot be converted to text`))
	}
	return text
}
