package document

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"aergo/format"
	"aergo/table/value"
)

// YAML is the syntax of YAML 1.2: yes and no are texts.
var YAML Syntax = yamlSyntax{}

type yamlSyntax struct{}

// Aliases may expand a document to maxExpansion times the size of its file, plus expansionSlack bytes for
// small files.
const (
	maxExpansion   = 20
	expansionSlack = 1 << 20
)

func (yamlSyntax) parse(text []byte, start int) (*node, error) {
	w := yamlWalk{text: text, at: start}
	stream, err := w.visitStream()
	if err != nil {
		return nil, err
	}
	if len(stream.entries) == 1 {
		return stream.entries[0].value, nil
	}
	return stream, nil
}

// visitStream returns the list of the file's documents, without the empty ones. It has at least one entry.
func (w *yamlWalk) visitStream() (*node, error) {
	w.anchors, w.budget = map[*yaml.Node]anchor{}, expansionSlack+maxExpansion*len(w.text)
	var text []byte
	text, w.hasMasks = maskColons(withOldVersion(w.text, w.at))
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	stream, last := &node{kind: list, isStream: true}, nullNode()
	last.span = span{len(w.text), len(w.text)}
	for {
		var y yaml.Node
		err := decoder.Decode(&y)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, yamlError(err)
		}
		w.skipPrologue()
		if last, err = w.visit(y.Content[0], 0); err != nil {
			return nil, err
		}
		if last.from < last.to {
			stream.entries = append(stream.entries, &entry{span: last.span, value: last})
		}
	}
	if len(stream.entries) == 0 {
		stream.entries = []*entry{{span: last.span, value: last}}
	}
	stream.span = span{stream.entries[0].from, stream.entries[len(stream.entries)-1].to}
	return stream, nil
}

// withOldVersion replaces the directive %YAML 1.2, which the library refuses although it reads that version.
func withOldVersion(text []byte, start int) []byte {
	if !bytes.Contains(text, []byte("%YAML")) {
		return text
	}
	return regexp.MustCompile(`(?m)^(%YAML[ \t]+1\.)2`).ReplaceAll(text[start:], []byte("${1}1"))
}

// colonMask is a letter for private use, which stands for a colon while the library reads a text.
const colonMask = "\ue03a"

// maskColons hides the colons that begin a word in brackets, as in Ruby's [:day, :month]. YAML allows them,
// but the library does not. It reports whether there were any.
func maskColons(text []byte) ([]byte, bool) {
	var masked []byte
	copied := 0
	for i := 0; i+1 < len(text); i++ {
		if text[i] != ':' || !unicode.IsLetter(rune(text[i+1])) {
			continue
		}
		if before := bytes.TrimRight(text[:i], " \t\r\n"); len(before) > 0 && strings.IndexByte("[{,", before[len(before)-1]) >= 0 {
			masked, copied = append(append(masked, text[copied:i]...), colonMask...), i+1
		}
	}
	if masked == nil || bytes.Contains(text, []byte(colonMask)) || regexp.MustCompile(`(?i)\\u0*e03a`).Match(text) {
		return text, false
	}
	return append(masked, text[copied:]...), true
}

// yamlError converts a parser error to a format.Error, whose line number it takes from the message.
func yamlError(err error) error {
	message, line := strings.TrimPrefix(err.Error(), "yaml: "), 0
	if rest, hasLine := strings.CutPrefix(message, "line "); hasLine {
		digits, cause, _ := strings.Cut(rest, ": ")
		line, _ = strconv.Atoi(digits) // 0 means unknown
		message = cause
	}
	return &format.Error{Line: line, Err: format.NewError(format.ErrSyntax, "not valid YAML: %s", message)}
}

// yamlWalk finds the byte ranges of the YAML library's nodes, which record only their start. It moves through
// the text in step with the tree. The text is known to be valid, so each token is where the tree says; values
// never depend on the walk.
type yamlWalk struct {
	text    []byte
	at      int
	anchors map[*yaml.Node]anchor // anchors whose nodes have been visited completely
	budget  int                   // remaining bytes that the expanded values may take
	deepest int
	// isLiteral makes merge keys and repeated names ordinary members.
	isLiteral bool
	hasMasks  bool // see maskColons
}

// anchor is a node that aliases may repeat, with the size and depth that each repetition adds.
type anchor struct {
	*node
	size, height int
}

func (w *yamlWalk) skipBlank() {
	for w.at < len(w.text) {
		switch w.text[w.at] {
		case ' ', '\t', '\r', '\n':
			w.at++
		case '#':
			w.skipUntil("\r\n")
		default:
			return
		}
	}
}

func (w *yamlWalk) skipUntil(stops string) {
	for w.at < len(w.text) && strings.IndexByte(stops, w.text[w.at]) < 0 {
		w.at++
	}
}

// accept reports whether the next token begins with mark. If so, it advances past the white space and the
// mark.
func (w *yamlWalk) accept(mark string) bool {
	before := w.at
	w.skipBlank()
	if bytes.HasPrefix(w.text[w.at:], []byte(mark)) {
		w.at += len(mark)
		return true
	}
	w.at = before
	return false
}

func (w *yamlWalk) skipPrologue() {
	for w.accept("%") || w.accept("...") {
		w.skipUntil("\r\n")
	}
	w.accept("---")
}

// skipProperties skips a node's anchor and tag, which may come in either order.
func (w *yamlWalk) skipProperties(y *yaml.Node) {
	if y.Anchor != "" {
		w.accept("&" + y.Anchor)
	}
	if y.Style&yaml.TaggedStyle != 0 && w.accept("!") {
		w.skipUntil(" \t\r\n")
		if y.Anchor != "" {
			w.accept("&" + y.Anchor)
		}
	}
}

func (w *yamlWalk) visit(y *yaml.Node, depth int) (n *node, err error) {
	if depth > maxDepth {
		return nil, depthError(w.text, w.at)
	}
	if w.hasMasks {
		y.Value = strings.ReplaceAll(y.Value, colonMask, ":")
	}
	w.skipProperties(y)
	room, deepest := w.budget, w.deepest
	w.budget -= 1 + len(y.Value)
	w.deepest = depth

	switch y.Kind {
	case yaml.AliasNode:
		n, err = w.visitAlias(y, depth)
	case yaml.ScalarNode:
		n = w.visitScalar(y)
	default:
		n, err = w.visitContainer(y, depth)
	}
	if err == nil && y.Anchor != "" {
		w.anchors[y] = anchor{n, room - w.budget, w.deepest - depth}
	}
	w.deepest = max(w.deepest, deepest)
	return n, err
}

func (w *yamlWalk) visitAlias(y *yaml.Node, depth int) (*node, error) {
	w.skipBlank()
	target, isComplete := w.anchors[y.Alias]
	w.budget -= target.size
	w.deepest = depth + target.height
	switch {
	case !isComplete:
		return nil, errorAt(w.text, w.at, format.ErrSyntax, "alias *%s is used inside its own anchor", y.Value)
	case w.budget < 0:
		return nil, errorAt(w.text, w.at, format.ErrLimit, "aliases expand the file to more than %d times its size", maxExpansion)
	case w.deepest > maxDepth:
		return nil, depthError(w.text, w.at)
	}

	n := *target.node
	n.isOpaque, n.isAlias, n.from = true, true, w.at
	w.accept("*" + y.Value)
	n.to = w.at
	return &n, nil
}

func (w *yamlWalk) visitScalar(y *yaml.Node) *node {
	n := yamlValue(y)
	if y.Value != "" || y.Style&^yaml.TaggedStyle != 0 {
		w.skipBlank()
	}
	n.from = w.at
	switch {
	case y.Style&yaml.DoubleQuotedStyle != 0:
		w.skipQuoted('"')
	case y.Style&yaml.SingleQuotedStyle != 0:
		w.skipQuoted('\'')
	case y.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0:
		w.skipUntil("\r\n")
		fallthrough
	default:
		w.skipText(y.Value)
	}
	n.to = w.at
	return n
}

func yamlValue(y *yaml.Node) *node {
	switch y.ShortTag() {
	case "!!null":
		return nullNode()
	case "!!bool":
		return &node{enc: value.AppendBool(nil, strings.EqualFold(y.Value, "true"))}
	case "!!int", "!!float":
		return parseNumber(y.Value)
	}
	return textNode(y.Value)
}

func (w *yamlWalk) skipQuoted(mark byte) {
	for w.at++; w.at < len(w.text); w.at++ {
		c := w.text[w.at]
		if mark == '"' && c == '\\' || mark == '\'' && bytes.HasPrefix(w.text[w.at:], []byte("''")) {
			w.at++
		} else if c == mark {
			break
		}
	}
	w.at = min(w.at+1, len(w.text))
}

// skipText skips an unquoted scalar, whose source differs from its value only in white space.
func (w *yamlWalk) skipText(text string) {
	isSpace := func(c byte) bool { return c == ' ' || c == '\t' || c == '\r' || c == '\n' }
	for i := range len(text) {
		if isSpace(text[i]) {
			continue
		}
		for w.at < len(w.text) && isSpace(w.text[w.at]) {
			w.at++
		}
		w.at = min(w.at+1, len(w.text))
	}
}

func (w *yamlWalk) visitContainer(y *yaml.Node, depth int) (*node, error) {
	w.skipBlank()
	n := &node{span: span{from: w.at}, kind: list, isInline: y.Style&yaml.FlowStyle != 0}
	step := 1
	if y.Kind == yaml.MappingNode {
		n.kind, step = mapping, 2
	}
	open, end := brackets(n.kind)
	n.isOpaque = n.isInline && !w.accept(open) // a mapping without braces, as in [a: b]

	var merged []*node
	for i := 0; i < len(y.Content); i += step {
		if i > 0 && n.isInline {
			w.accept(",")
		}
		e, err := w.visitEntry(n, y.Content[i:i+step], depth)
		if err != nil {
			return nil, err
		}
		if n.kind == mapping && !w.isLiteral && y.Content[i].ShortTag() == "!!merge" {
			merged = append(merged, e.value)
		} else {
			n.entries = append(n.entries, e)
		}
	}
	if n.isInline && !n.isOpaque {
		w.accept(",")
		w.accept(end)
	}
	n.to = w.at
	if n.kind == list || w.isLiteral {
		return n, nil
	}
	if err := checkNames(w.text, n); err != nil {
		return nil, err
	}
	inherit(n, merged)
	return n, nil
}

func (w *yamlWalk) visitEntry(in *node, content []*yaml.Node, depth int) (e *entry, err error) {
	w.skipBlank()
	e = &entry{span: span{from: w.at}}
	if in.kind == mapping {
		w.accept("? ")
		name, err := w.visit(content[0], depth+1)
		if err != nil {
			return nil, err
		}
		if name.kind != scalar || name.isOpaque {
			return nil, errorAt(w.text, e.from, format.ErrSyntax, "a member's name cannot be a list, a mapping or an alias")
		}
		e.name, e.nameEnd = content[0].Value, w.at
		w.accept(":")
	} else if !in.isInline {
		w.accept("-")
	}
	e.value, err = w.visit(content[len(content)-1], depth+1)
	e.to = w.at
	return e, err
}

// inherit adds to a mapping the members that it lacks, from the values of its merge keys.
func inherit(n *node, merged []*node) {
	if len(merged) == 0 {
		return
	}
	has := n.byName()
	for _, from := range merged {
		parents := []*entry{{value: from}}
		if from.kind == list {
			parents = from.entries
		}
		for _, parent := range parents {
			for _, e := range parent.value.entries {
				if parent.value.kind == mapping && has[e.name] == nil {
					inherited := *e
					inherited.isInherited = true
					has[e.name] = &inherited
					n.entries = append(n.entries, &inherited)
				}
			}
		}
	}
}
