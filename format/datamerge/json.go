package datamerge

import (
	"bytes"
	"errors"
	"io"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"aergo/format"
	"aergo/format/document"
	"aergo/format/jsonscan"
)

const maxDepth = 200

func newDecoder(data []byte, allowsRepeats bool) *jsontext.Decoder {
	return jsontext.NewDecoder(bytes.NewBuffer(data), jsontext.AllowDuplicateNames(allowsRepeats), jsontext.AllowInvalidUTF8(true))
}

// isValidJSON reports whether a text is a sequence of JSON values, without trailing commas.
func isValidJSON(text string, allowsRepeats bool) bool {
	for d := newDecoder([]byte(text), allowsRepeats); ; {
		if _, err := d.ReadValue(); err != nil {
			return errors.Is(err, io.EOF)
		}
	}
}

// outlineJSON returns the list of the values in a text.
func outlineJSON(text string) (document.Part, error) {
	data := []byte(text)
	jsonscan.BlankCommas(data)
	r, root := jsonReader{newDecoder(data, true), text}, document.Part{To: len(text), IsList: true}
	for !isBlank(text[r.InputOffset():]) {
		p, err := r.part(false)
		if err != nil {
			return root, format.NewError(format.ErrSyntax, "not valid JSON: %v", err)
		}
		root.Parts = append(root.Parts, p)
	}
	return root, nil
}

type jsonReader struct {
	*jsontext.Decoder
	text string
}

// next returns the offset of the next token.
func (r jsonReader) next() int {
	return len(r.text) - len(strings.TrimLeft(r.text[r.InputOffset():], " \t\r\n,:"))
}

func (r jsonReader) part(isMember bool) (document.Part, error) {
	p := document.Part{From: r.next()}
	if r.StackDepth() > maxDepth {
		return p, errors.New("values are nested too deeply")
	}
	if isMember {
		name, err := r.ReadToken()
		if err != nil {
			return p, err
		}
		p.Name = name.String()
	}
	p.ValueFrom = r.next()
	token, err := r.ReadToken()
	if err != nil {
		return p, err
	}
	p.IsList, p.IsMapping = token.Kind() == '[', token.Kind() == '{'
	p.IsInline = p.IsList || p.IsMapping
	for p.IsInline && r.PeekKind() != ']' && r.PeekKind() != '}' {
		child, err := r.part(p.IsMapping)
		if err != nil {
			return p, err
		}
		p.Parts = append(p.Parts, child)
	}
	if p.IsInline {
		_, err = r.ReadToken()
	} else {
		p.Value = token.String()
	}
	p.To, p.ValueTo = int(r.InputOffset()), int(r.InputOffset())
	return p, err
}
