package document

import (
	"bytes"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"

	"aergo/internal/lists"
	"aergo/table/value"
)

// Part is a list item or a member as it is written: aliases are not followed, and names may repeat. Its parts
// lie within it, in order.
type Part struct {
	From, To  int
	ValueFrom int // after the name or the dash; tags and anchors belong to the value
	ValueTo   int // before a comment
	Name      string
	Value     string // of a scalar, without quotes
	Parts     []Part

	IsList, IsMapping bool
	IsInline          bool // it is written in brackets
}

// OutlineYAML returns the list of the documents of a text in UTF-8, without a byte order mark.
func OutlineYAML(text []byte) (Part, error) {
	w := yamlWalk{text: text, isLiteral: true}
	stream, err := w.visitStream()
	if err != nil {
		return Part{}, err
	}
	s := source{text: text}
	return s.outline(&entry{span: span{0, len(text)}, value: stream}, true), nil
}

// outline converts an entry. Unless it is in brackets, it reaches to the end of its last line.
func (s *source) outline(e *entry, isInBrackets bool) Part {
	n := e.value
	p := Part{From: e.from, To: e.to, ValueTo: e.to, Name: e.name, IsInline: n.isInline}
	p.ValueFrom = n.from - len(bytes.TrimLeft(s.text[min(max(e.from, e.nameEnd), n.from):n.from], ":=- \t"))
	if !isInBrackets {
		p.To = s.lineEnd(e.to)
	}
	switch {
	case n.isOpaque:
		p.Value = s.textAt(n.span)
	case n.kind == scalar:
		p.Value = string(value.AppendPlain(nil, n.enc))
	default:
		p.IsList, p.IsMapping = n.kind == list, n.kind == mapping
		for _, child := range n.entries {
			p.Parts = append(p.Parts, s.outline(child, n.isInline))
		}
	}
	return p
}

// tomlSection is a header with the pairs below it.
type tomlSection struct {
	Part
	isItem bool // of an array of tables
}

// OutlineTOML is like OutlineYAML, but returns a mapping. Dotted names stay whole.
func OutlineTOML(text []byte) (Part, error) {
	s, err := parse(TOML, text)
	if err != nil {
		return Part{}, err
	}
	w := tomlWalk{text: text, members: map[memberKey]*entry{}}
	sections := []tomlSection{{}}
	for w.parser.Reset(text); w.parser.NextExpression(); {
		x := w.parser.Expression()
		names := w.namesOf(x)
		path := lists.Map(names, func(e *entry) string { return e.name })
		e := &entry{span: w.spanOf(x), name: value.JoinPath(path...), nameEnd: names[len(names)-1].to}
		if x.Kind != unstable.KeyValue {
			from := s.lineStart(e.nameEnd)
			header := Part{From: from, ValueFrom: from, To: s.lineEnd(from), Name: e.name, IsMapping: true}
			sections = append(sections, tomlSection{header, x.Kind == unstable.ArrayTable})
			continue
		}
		if e.value, err = w.visitValue(x.Value(), e.nameEnd+bytes.IndexByte(text[e.nameEnd:], '=')+1, 0); err != nil {
			return Part{}, err
		}
		sections[len(sections)-1].add(s.outline(e, false))
	}
	root := sections[0].Part
	root.addSections(sections[1:], "")
	root.To, root.IsMapping = len(text), true
	return root, nil
}

func (p *Part) add(child Part) { p.Parts, p.To = append(p.Parts, child), child.To }

// addSections nests sections whose names begin with prefix, and gathers adjacent items in lists.
func (p *Part) addSections(sections []tomlSection, prefix string) {
	for len(sections) > 0 {
		s, rest := sections[0], sections[1:]
		below := slices.IndexFunc(rest, func(x tomlSection) bool { return !strings.HasPrefix(x.Name, s.Name+".") })
		if below < 0 {
			below = len(rest)
		}
		s.addSections(rest[:below], s.Name+".")
		sections, s.Name = rest[below:], s.Name[len(prefix):]
		if !s.isItem {
			p.add(s.Part)
			continue
		}
		if len(p.Parts) == 0 || p.Parts[len(p.Parts)-1].Name != s.Name {
			p.add(Part{From: s.From, ValueFrom: s.From, Name: s.Name, IsList: true})
		}
		s.Name, p.To = "", s.To
		p.Parts[len(p.Parts)-1].add(s.Part)
	}
}
