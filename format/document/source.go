package document

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"aergo/format"
	"aergo/internal/textfile"
)

// Syntax is a language in which documents are written.
type Syntax interface {
	// parse returns the tree of text. The first start bytes are a byte order mark.
	parse(text []byte, start int) (*node, error)
	// scalar formats a value, in the same style as the text like if that style can express it.
	scalar(v *node, like string, isInline bool) string
	// name formats a member's name in the same style as the example text in the parameter like. colon returns
	// the separator that follows a name.
	name(name, like string) string
	colon() string
	// insertBlock and removeBlock add and remove an entry of a list or mapping that is written in block
	// style, with its entries on separate lines, rather than inline.
	insertBlock(s *source, in *node, at int, e *entry) splice
	removeBlock(s *source, in *node, at int) []splice
}

// source is a parsed file.
type source struct {
	Syntax
	text    []byte
	start   int // offset after the byte order mark
	root    *node
	newline string
	cache   *format.ParseCache
}

// parseWith is like parse, but uses a cache, which may be nil, also for later versions of the text.
func parseWith(cache *format.ParseCache, syntax Syntax, text []byte) (*source, error) {
	tree, err := cache.Parse(syntax, text, func(text []byte) (any, error) { return parse(syntax, text) })
	if err != nil {
		return nil, err
	}
	s := *tree.(*source)
	s.cache = cache
	return &s, nil
}

func parse(syntax Syntax, text []byte) (*source, error) {
	for at := 0; at < len(text); {
		r, size := utf8.DecodeRune(text[at:])
		if r == utf8.RuneError && size == 1 || r == 0 {
			return nil, errorAt(text, at, format.ErrSyntax, "file is not in UTF-8, which is required for YAML, TOML and JSON with rows stored by ID")
		}
		at += size
	}
	s := &source{Syntax: syntax, text: text, start: len(text) - len(textfile.Decode(text, nil)), newline: "\n"}
	if i := bytes.IndexByte(text, '\n'); i > 0 && text[i-1] == '\r' {
		s.newline = "\r\n"
	}
	var err error
	s.root, err = syntax.parse(text, s.start)
	return s, s.explain(err)
}

// explain replaces a syntax error with a clearer one if the cause is a common accident of pasting: a Markdown
// fence or a no-break space.
func (s *source) explain(err error) error {
	at, ok := errors.AsType[*format.Error](err)
	if !ok || !errors.Is(err, format.ErrSyntax) {
		return err
	}
	if bytes.HasPrefix(s.text[s.start:], []byte("```")) {
		return errorAt(s.text, 0, format.ErrSyntax, "``` is a Markdown fence, not part of a table")
	}
	for _, mark := range []string{":\u00a0", "=\u00a0", "\n\u00a0"} {
		offset := bytes.Index(s.text, []byte(mark)) + 1
		if line := 1 + bytes.Count(s.text[:offset], []byte("\n")); offset > 0 && (line == at.Line || line == at.Line-1) {
			return errorAt(s.text, offset, format.ErrSyntax, "found a no-break space (U+00A0) instead of a plain space")
		}
	}
	return err
}

func (s *source) textAt(p span) string { return string(s.text[p.from:p.to]) }

// lineStart returns the offset of the start of the line that contains offset.
func (s *source) lineStart(offset int) int {
	return max(bytes.LastIndexByte(s.text[:offset], '\n')+1, min(s.start, offset))
}

// lineEnd returns the end of the line that contains offset, before its line break.
func (s *source) lineEnd(offset int) int {
	if i := bytes.IndexAny(s.text[offset:], "\r\n"); i >= 0 {
		return offset + i
	}
	return len(s.text)
}

// nextLine returns the start of the line after the line that contains offset.
func (s *source) nextLine(offset int) int {
	if i := bytes.IndexByte(s.text[offset:], '\n'); i >= 0 {
		return offset + i + 1
	}
	return len(s.text)
}

func (s *source) isBlank(p span) bool { return len(bytes.TrimSpace(s.text[p.from:p.to])) == 0 }

func (s *source) beginsLine(offset int) bool {
	before := bytes.TrimRight(s.text[min(s.start, offset):offset], " \t")
	return len(before) == 0 || before[len(before)-1] == '\n'
}

// indentOf returns the white space that indents a line to the column of offset.
func (s *source) indentOf(offset int) string {
	before := s.textAt(span{s.lineStart(offset), offset})
	if strings.TrimSpace(before) == "" {
		return before
	}
	return strings.Repeat(" ", len(before))
}

func (s *source) followsBlankLine(offset int) bool {
	from := s.lineStart(offset)
	return from > s.start && s.isBlank(span{s.lineStart(from - 1), from})
}

// removeLines returns a splice that removes the lines of a span. If two blank lines would become adjacent, it
// removes one of them too.
func (s *source) removeLines(p span) splice {
	lines := span{s.lineStart(p.from), s.nextLine(p.to)}
	switch {
	case !s.followsBlankLine(p.from):
	case lines.to == len(s.text):
		lines.from = s.lineStart(lines.from - 1)
	case s.isBlank(span{lines.to, s.nextLine(lines.to)}):
		lines.to = s.nextLine(lines.to)
	}
	return splice{span: lines}
}

// splice replaces a span with a text. Line breaks in the text are line feeds; apply converts them to the
// file's line ending.
type splice struct {
	span
	with string
}

func insertion(at int, text string) splice { return splice{span{at, at}, text} }

// apply returns the source text with the splices applied. They must not overlap. Insertions at the same
// offset keep their order.
func (s *source) apply(splices []splice) []byte {
	slices.SortStableFunc(splices, func(a, b splice) int { return cmp.Or(a.from-b.from, a.to-b.to) })
	out, at := make([]byte, 0, len(s.text)), 0
	for _, x := range splices {
		out = append(out, s.text[at:max(at, x.from)]...)
		out = append(out, strings.ReplaceAll(x.with, "\n", s.newline)...)
		at = max(at, x.to)
	}
	return append(out, s.text[at:]...)
}

// quote returns text as a double-quoted string that is valid in YAML, TOML and JSON.
func quote(text string) string {
	var b strings.Builder
	b.WriteByte('"')
	for _, r := range text {
		switch i := strings.IndexRune("\"\\\n\r\t", r); {
		case i >= 0:
			b.WriteByte('\\')
			b.WriteByte(`"\nrt`[i])
		case needsEscape(r):
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String() + `"`
}

func needsEscape(r rune) bool {
	return unicode.IsControl(r) || strings.ContainsRune("\u2028\u2029\ufeff\ufffe\uffff", r)
}
