package dialect

import (
	"iter"
	"strings"

	"aergo/sql/lexer"
)

// keptTokens limits the total size of the trees that Parse keeps for a script of several statements. The
// other statements are parsed again when they run, so that a long script takes little more memory than its
// text.
const keptTokens = 1 << 16

// Parse parses a script of statements separated by semicolons. It also returns all names that occur in the
// script, in lower case. Errors are of type *Error. A returned statement may hold only its verb and its
// parameters; call [Statement.Load] to get its syntax tree.
func Parse(source string) (_ []*Statement, _ map[string]bool, err error) {
	defer catch(&err)
	if len(source) > MaxScriptBytes {
		return nil, nil, ErrorAt(source, 0, helpSplitScript, "the script has more than %d MiB", MaxScriptBytes>>20).Because(TooComplex)
	}

	var script []*Statement
	names := map[string]bool{}
	var tokens, parameters, highest int
	for at := 0; at < len(source); {
		o := lexer.SQLite.Outline(source, at)
		at = o.Next
		if o.Tokens == 0 {
			continue
		}

		p := newStatementParser(source, o)
		numberedAfter := highest
		highest = nameParameters(p.Tokens, highest)
		p.addNames(names)
		if p.skipForeignKeysPragma() {
			continue
		}
		s := p.parseStatement()
		p.checkParameters(p.Tokens)
		for _, batch := range s.batches {
			p := newParser(source, batch)
			p.addNames(names)
			p.parseBatch()
		}

		tokens += o.Tokens
		parameters += len(s.parameters)
		if isOnly := script == nil && lexer.SQLite.Scan(source, at).Kind == lexer.End; tokens > keptTokens && !isOnly {
			s = s.withoutTree(numberedAfter)
		}
		script = append(script, s)
		if len(script) > maxStatements {
			refuseSize(source, o.From, helpSplitScript, "the script has more than %d statements", maxStatements)
		}
		if max(len(names), parameters) > lexer.MaxTokens {
			refuseSize(source, o.From, helpSplitScript, "the script has more than %d names or parameters", lexer.MaxTokens)
		}
	}
	return script, names, nil
}

// newStatementParser returns a parser for one statement, including its semicolon. If the statement is a long
// INSERT whose rows are divided into several ranges (o.Batches), the parser sees only the first range.
func newStatementParser(source string, o lexer.Outline) *parser {
	if o.Batches == nil {
		return newParser(source, lexer.Span{From: o.From, To: o.Next})
	}
	first, last := o.Batches[0], o.Batches[len(o.Batches)-1]
	p := newParser(source, lexer.Span{From: o.From, To: first.To}, lexer.Span{From: last.To, To: o.Next})
	p.batches = o.Batches[1:]
	return p
}

func (p *parser) addNames(names map[string]bool) {
	for _, t := range p.Tokens {
		if t.Kind == lexer.Word || t.Kind == lexer.Name {
			names[strings.ToLower(t.Unquoted())] = true
		}
	}
}

// withoutTree returns a copy of s without its syntax tree. The copy keeps the fields that [Statement.Load]
// needs to parse the statement again.
func (s *Statement) withoutTree(numberedAfter int) *Statement {
	out := &Statement{source: s.source, at: s.at, verb: s.verb, explain: s.explain, isUnloaded: true, numberedAfter: numberedAfter}
	if len(s.parameters) > 0 {
		out.parameters = s.parameters
	}
	return out
}

// Load returns the statement with its tree, which Parse may have dropped.
func (s *Statement) Load() (_ *Statement, err error) {
	if !s.isUnloaded {
		return s, nil
	}
	defer catch(&err)

	p := newStatementParser(s.source, lexer.SQLite.Outline(s.source, s.at))
	nameParameters(p.Tokens, s.numberedAfter)
	if s.parameters != nil {
		p.parameters = s.parameters // keep the values that are already bound
	}
	return p.parseStatement(), nil
}

// HasBatches reports whether an INSERT has so many rows that Batches returns several statements.
func (s *Statement) HasBatches() bool { return len(s.batches) > 0 }

// Batches returns an iterator over INSERTs that together have the rows of s, in order. The first is s itself.
func (s *Statement) Batches() iter.Seq2[*Statement, error] {
	return func(yield func(*Statement, error) bool) {
		more := yield(s, nil)
		for i := 0; more && i < len(s.batches); i++ {
			more = yield(s.withBatch(s.batches[i]))
		}
	}
}

func (s *Statement) withBatch(batch lexer.Span) (_ *Statement, err error) {
	defer catch(&err)

	rows := newParser(s.source, batch).parseBatch()
	rows.into = s.change.rows.parts[0].into
	out, change := *s, *s.change
	change.rows = &query{at: batch.From, parts: []*selectCore{rows}}
	out.change = &change
	return &out, nil
}

// parseBatch parses one portion of the rows of a long INSERT, at the nesting depth that the rows have in the
// whole statement.
func (p *parser) parseBatch() *selectCore {
	p.enter()
	defer p.leave()
	return p.parseValuesRows()
}
