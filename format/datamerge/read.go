package datamerge

import (
	"fmt"
	"hash/maphash"
	"path/filepath"
	"slices"
	"strings"

	"aergo/format"
	"aergo/format/document"
	"aergo/format/formats"
	"aergo/format/linemerge"
)

func newMerger(name string, v linemerge.Versions, opts Options) (*merger, error) {
	m := &merger{Options: opts, seed: maphash.MakeSeed(), plans: map[trio]*plan{}, shared: map[string]*node{}, bare: &layout{}}
	m.layouts = map[[3]string]*layout{}
	switch f := formats.ByFileName(name); {
	case opts.IsSet:
		m.format = "lines"
	case f != nil && slices.Contains([]string{"csv", "tsv", "json", "jsonl", "yaml", "toml"}, f.Name()):
		m.format = f.Name()
	case strings.EqualFold(filepath.Ext(name), ".txt"):
		m.format = "csv"
	default:
		return nil, ErrFormat
	}
	return m, m.decodeAll(v)
}

func (m *merger) isCSV() bool { return m.format == "csv" || m.format == "tsv" }

func (m *merger) isJSON() bool { return m.format == "json" || m.format == "jsonl" }

// readAll returns the trees of the three versions.
func (m *merger) readAll() (roots trio, err error) {
	if !m.IsSet && (isBlank(m.texts[ours]) || isBlank(m.texts[theirs])) {
		return roots, fmt.Errorf("%w: one side is empty", ErrUnsure)
	}
	read := m.readDocuments
	if m.isCSV() {
		read = m.readTables
	}
	if roots, err = read(); err != nil {
		return roots, err
	}
	if m.followAnchors(roots) {
		if roots, err = read(); err != nil {
			return roots, err
		}
	}
	if err := m.findStated(roots); err != nil {
		return roots, err
	}
	m.findMoved(roots)
	return roots, nil
}

func (m *merger) readDocuments() (roots trio, err error) {
	for s, text := range m.texts {
		if s == base && isBlank(text) {
			continue
		}
		if roots[s], err = m.read(text); err != nil {
			return roots, err
		}
	}
	return roots, nil
}

// read returns the tree of a text. For CSV, it needs the columns that readTables has found.
func (m *merger) read(text string) (*node, error) {
	var p document.Part
	var err error
	switch m.format {
	case "csv", "tsv":
		return m.readMergedTable(text)
	case "lines":
		p = outlineLines(text)
	case "yaml":
		p, err = document.OutlineYAML([]byte(text))
	case "toml":
		p, err = document.OutlineTOML([]byte(text))
	default:
		p, err = m.outlineJSON(text)
	}
	if err != nil {
		return nil, err
	}
	if !isNested(&p) {
		return nil, format.NewError(format.ErrLayout, "the places of the file's values are unclear")
	}
	root := m.cut(text, &p, 0)
	root.isStream = root.kind == list
	if m.format == "yaml" {
		root.usualGap = "\n---\n"
	}
	return root, nil
}

func outlineLines(text string) document.Part {
	p := document.Part{IsList: true}
	for line := range strings.Lines(text) {
		content := strings.TrimRight(line, "\r\n")
		end := p.To + len(content)
		p.Parts = append(p.Parts, document.Part{From: p.To, ValueFrom: p.To, ValueTo: end, To: end, Value: content})
		p.To += len(line)
	}
	return p
}

// isNested reports whether all parts lie within their parents, in order.
func isNested(p *document.Part) bool {
	at := p.From
	for i := range p.Parts {
		if p.Parts[i].From < at || !isNested(&p.Parts[i]) {
			return false
		}
		at = p.Parts[i].To
	}
	return at <= p.To && p.From <= p.ValueFrom && max(p.ValueFrom, p.ValueTo) <= p.To
}

// cut returns the node of a part whose comment begins at from.
func (m *merger) cut(text string, p *document.Part, from int) *node {
	n := &node{text: text[from:p.To], name: p.Name, value: p.Value, isInline: p.IsInline}
	if !p.IsList && !p.IsMapping || p.IsInline && hasComments(text, p) {
		n.layout = m.scalarLayout(text[from:p.From], text[p.From:p.ValueFrom], text[max(p.ValueFrom, p.ValueTo):p.To])
		if len(p.Parts) > 0 { // such a comment may belong to either neighbour, so the lines are merged
			n.value = n.body()
		}
		return m.seal(n)
	}

	n.kind, n.layout = mapping, &layout{comment: text[from:p.From], usualGap: "\n"}
	if p.IsList {
		n.kind = list
	}
	if len(p.Parts) == 0 {
		n.head = text[p.From:p.To]
		return m.seal(n)
	}
	at := p.From
	n.gaps, n.items = make([]string, 0, len(p.Parts)), make([]*node, 0, len(p.Parts))
	for i := range p.Parts {
		child := &p.Parts[i]
		start := child.From
		if i > 0 || len(n.text) < len(text) { // the first comment describes the file
			start = at + commentStart(text[at:child.From])
		}
		cut := m.cut
		if len(p.Parts) > sampleSize && (child.IsList || child.IsMapping) && len(child.Parts) != 1 {
			cut = m.cutShared
		}
		n.gaps, n.items, at = append(n.gaps, text[at:start]), append(n.items, cut(text, child, start)), child.To
	}
	n.head, n.gaps, n.tail = n.gaps[0], n.gaps[1:], text[at:p.To]
	n.usualGap = usualGap(n, text[:p.Parts[0].From])
	return m.seal(n)
}

func (m *merger) scalarLayout(comment, head, tail string) *layout {
	texts := [3]string{comment, head, tail}
	l := m.layouts[texts]
	if l == nil {
		l = &layout{comment: comment, head: head, tail: tail}
		m.layouts[texts] = l
	}
	return l
}

func (m *merger) cutShared(text string, p *document.Part, from int) *node {
	n := m.shared[text[from:p.To]]
	if n == nil {
		n = m.cut(text, p, from)
		m.shared[n.text] = n
	}
	return n
}

// usualGap infers the gap between items from the text before the first.
func usualGap(n *node, before string) string {
	switch line := strings.LastIndexByte(n.head, '\n'); {
	case !n.isInline:
		return "\n" + strings.Repeat(" ", len(before)-1-strings.LastIndexByte(before, '\n'))
	case line >= 0 && isBlank(n.head[line:]):
		return "," + n.head[line:]
	}
	return ", "
}

func hasComments(text string, p *document.Part) bool {
	at := p.ValueFrom
	for i := range p.Parts {
		if strings.Contains(text[min(at, p.Parts[i].From):p.Parts[i].From], "#") {
			return true
		}
		at = p.Parts[i].To
	}
	return strings.Contains(text[at:max(at, p.ValueTo)], "#")
}

// commentStart returns the offset of the comment lines with which a gap ends.
func commentStart(gap string) int {
	start := len(gap)
	for {
		i := strings.LastIndexByte(gap, '\n')
		line := strings.TrimLeft(gap[i+1:], " \t\r")
		if i < 0 || line != "" && line[0] != '#' {
			return start
		}
		if line != "" {
			start = len(gap) - len(line)
		}
		gap = gap[:i]
	}
}

func isBlank(text string) bool { return strings.TrimSpace(text) == "" }
