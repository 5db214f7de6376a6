// Package abi converts between contract values and the Solidity ABI encoding of arguments and results. It is
// frozen: blocks depend on the inputs that it accepts, on its output and on the text of its errors, each of
// which is a *lang.Refusal.
//
// It does not support fixed-point numbers, function pointers or ABI description files.
package abi

import (
	"strconv"
	"strings"

	"aergo/contract/aergosql/crypt"
	"aergo/contract/lang"
)

// Bounds of a signature.
const (
	maxSignatureBytes = 1024
	maxDepth          = 6        // nesting of arrays and tuples
	maxHeadBytes      = 64 << 10 // the head of one type
)

const wordBytes = 32

// Signature is a function's name with its parameter and result types.
type Signature struct {
	Name           string
	Takes, Returns Type // both are tuples
}

type kind uint8

const (
	unsigned kind = iota
	signed
	boolean
	address
	fixedBytes
	anyBytes
	text
	tuple
	array // a fixed-length array
	slice
)

// Type is a Solidity type.
type Type struct {
	name      string // canonical name, as used in selectors
	kind      kind
	size      int    // bits of a number, bytes of fixedBytes, elements of an array
	parts     []Type // a tuple's components, or the element type of an array or slice
	depth     int
	isDynamic bool // the value is encoded in the tail, with an offset in the head
	headBytes int  // size in the head of the enclosing tuple or array
}

// Len returns the number of components of a tuple.
func (t *Type) Len() int { return len(t.parts) }

// Parse parses a signature such as "balanceOf(address)(uint256)". The word "returns" may separate the two
// lists, and the second list may be omitted.
func Parse(signature string) (*Signature, error) {
	if len(signature) > maxSignatureBytes {
		return nil, lang.Refuse("a signature has at most %d bytes", maxSignatureBytes)
	}

	p := parser{rest: signature}
	s := &Signature{Name: p.parseWord()}
	s.Takes = p.parseTuple()
	if p.accept("returns") || p.rest != "" {
		s.Returns = p.parseTuple()
	}
	if p.failed || p.rest != "" {
		return nil, lang.Refuse("%.100q is not a signature such as transfer(address,uint256)(bool)", signature)
	}
	return s, nil
}

// Selector returns the four bytes that identify the function in call data.
func (s *Signature) Selector() []byte {
	hash := crypt.Keccak256([]byte(s.Name + s.Takes.name))
	return hash[:4]
}

type parser struct {
	rest   string
	failed bool
}

// accept consumes token and the spaces around it if token comes next, and reports whether it did.
func (p *parser) accept(token string) bool {
	rest, ok := strings.CutPrefix(strings.TrimLeft(p.rest, " "), token)
	p.rest = strings.TrimLeft(rest, " ")
	return ok
}

func (p *parser) parseWord() string {
	end := strings.IndexAny(p.rest+" ", " ()[],")
	word := p.rest[:end]
	p.rest = p.rest[end:]
	return word
}

func (p *parser) parseTuple() Type {
	t := Type{kind: tuple}
	var names []string
	p.failed = p.failed || !p.accept("(")
	for !p.failed && !p.accept(")") {
		p.failed = len(names) > 0 && !p.accept(",")
		part := p.parseType()
		t.parts, names = append(t.parts, part), append(names, part.name)
		t.depth, t.isDynamic, t.headBytes = max(t.depth, part.depth+1), t.isDynamic || part.isDynamic, t.headBytes+part.headBytes
	}
	t.name = "(" + strings.Join(names, ",") + ")"
	return t
}

// parseType parses the type of a parameter or of a tuple's component.
func (p *parser) parseType() Type {
	var t Type
	if strings.HasPrefix(p.rest, "(") {
		t = p.checkType(p.parseTuple())
	} else {
		t = p.checkType(elementaryType(p.parseWord()))
	}

	for !p.failed && p.accept("[") {
		length := p.parseWord()
		outer := Type{name: t.name + "[" + length + "]", kind: slice, parts: []Type{t}, depth: t.depth + 1, isDynamic: true}
		if length != "" {
			outer.kind, outer.size, outer.isDynamic = array, parseSize(length, maxHeadBytes/t.headBytes), t.isDynamic
			outer.headBytes = outer.size * t.headBytes
		}
		p.failed = !p.accept("]") || length != "" && outer.size == 0
		t = p.checkType(outer)
	}
	return t
}

// checkType sets the head size of a dynamic type, and fails the parse if t is invalid, empty or too large.
func (p *parser) checkType(t Type) Type {
	if t.isDynamic {
		t.headBytes = wordBytes
	}
	p.failed = p.failed || t.headBytes == 0 || t.headBytes > maxHeadBytes || t.depth > maxDepth
	return t
}

// elementaryType returns the elementary type with the given name, or the zero Type if there is none.
func elementaryType(name string) Type {
	t := Type{name: name, headBytes: wordBytes}
	stem := strings.TrimRight(name, "0123456789")
	switch digits := name[len(stem):]; {
	case name == "uint", name == "int":
		return elementaryType(name + "256")
	case name == "bool":
		t.kind = boolean
	case name == "address":
		t.kind = address
	case name == "string":
		t.kind, t.isDynamic = text, true
	case name == "bytes":
		t.kind, t.isDynamic = anyBytes, true
	case stem == "bytes" && parseSize(digits, wordBytes) > 0:
		t.kind, t.size = fixedBytes, parseSize(digits, wordBytes)
	case (stem == "uint" || stem == "int") && parseSize(digits, 256) > 0 && parseSize(digits, 256)%8 == 0:
		t.size = parseSize(digits, 256)
		if stem == "int" {
			t.kind = signed
		}
	default:
		return Type{}
	}
	return t
}

// parseSize parses a decimal size. It returns 0 if digits is not a number, has a leading zero, or exceeds
// most.
func parseSize(digits string, most int) int {
	n, err := strconv.Atoi(digits)
	if err != nil || n < 0 || n > most || strconv.Itoa(n) != digits {
		return 0
	}
	return n
}
