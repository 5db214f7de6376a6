package document

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"slices"

	"aergo/format"
	"aergo/format/jsonscan"
	"aergo/table/value"
)

// JSON is the syntax of JSON. Arrays of rows are faster to read with package format.
var JSON Syntax = jsonSyntax{}

type jsonSyntax struct{}

func (jsonSyntax) parse(text []byte, start int) (*node, error) {
	text = bytes.Clone(text)
	jsonscan.BlankCommas(text) // a trailing comma is allowed, as in all JSON that is read
	p := jsonParser{text: text, start: start, decoder: json.NewDecoder(bytes.NewReader(text[start:]))}
	p.decoder.UseNumber()
	root, err := p.parseValue(0)
	if err != nil {
		return nil, err
	}
	if _, err := p.decoder.Token(); !errors.Is(err, io.EOF) {
		return nil, errorAt(text, root.to, format.ErrSyntax, "unexpected text after the first JSON value")
	}
	return root, nil
}

type jsonParser struct {
	text    []byte
	start   int
	decoder *json.Decoder
}

func (p *jsonParser) next() (json.Token, span, error) {
	from := p.start + int(p.decoder.InputOffset())
	token, err := p.decoder.Token()
	if err != nil {
		return nil, span{}, errorAt(p.text, from, format.ErrSyntax, "%v", err)
	}
	to := p.start + int(p.decoder.InputOffset())
	return token, span{to - len(bytes.TrimLeft(p.text[from:to], " \t\r\n,:")), to}, nil
}

func (p *jsonParser) parseValue(depth int) (*node, error) {
	token, at, err := p.next()
	if err != nil {
		return nil, err
	}
	if depth > maxDepth {
		return nil, depthError(p.text, at.from)
	}
	if _, isContainer := token.(json.Delim); !isContainer {
		raw, _ := jsonscan.RoundTiny(p.text[at.from:at.to])
		enc, err := value.ParseJSON(raw)
		if err != nil {
			return nil, errorAt(p.text, at.from, format.ErrSyntax, "%v", err)
		}
		return &node{span: at, enc: enc}, nil
	}

	n := &node{span: at, kind: list, isInline: true}
	if token == json.Delim('{') {
		n.kind = mapping
	}
	for p.decoder.More() {
		e, err := p.parseEntry(n.kind, depth)
		if err != nil {
			return nil, err
		}
		n.entries = append(n.entries, e)
	}
	_, end, err := p.next()
	n.to = end.to
	if n.kind == mapping {
		n.dropOverridden()
	}
	return n, err
}

// dropOverridden removes the members that a later one overrides. Their text stays in the file.
func (n *node) dropOverridden() {
	last := n.byName()
	n.entries = slices.DeleteFunc(n.entries, func(e *entry) bool { return last[e.name] != e })
}

func (p *jsonParser) parseEntry(in kind, depth int) (e *entry, err error) {
	e = &entry{}
	if in == mapping {
		name, at, err := p.next()
		if err != nil {
			return nil, err
		}
		e.name, _ = name.(string) // the decoder only accepts a string here
		e.from, e.nameEnd = at.from, at.to
	}
	if e.value, err = p.parseValue(depth + 1); err != nil {
		return nil, err
	}
	e.to = e.value.to
	if in == list {
		e.from = e.value.from
	}
	return e, nil
}

func (jsonSyntax) scalar(v *node, _ string, _ bool) string {
	if text, isText := value.AsText(v.enc); isText {
		return quote(string(text))
	}
	return string(value.AppendJSON(nil, v.enc))
}

func (jsonSyntax) name(name, _ string) string { return quote(name) }

func (jsonSyntax) colon() string { return ": " }

// insertBlock is never called, since all JSON containers are inline.

func (jsonSyntax) insertBlock(*source, *node, int, *entry) splice { return splice{} }

func (jsonSyntax) removeBlock(*source, *node, int) []splice { return nil }
