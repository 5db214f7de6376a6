package syntax

import (
	"errors"
	"slices"
	"strings"

	"aergo/contract/lang"
)

// parseTableDefinition parses a table definition after the keywords CREATE TABLE.
func (p *parser) parseTableDefinition() (*lang.Table, error) {
	t := &lang.Table{}
	at := p.current().from
	var err error
	if t.Name, err = p.parseName("a table"); err != nil {
		return nil, err
	}
	if err := p.expect("("); err != nil {
		return nil, err
	}
	for {
		if err := p.parseTableElement(t); err != nil {
			return nil, err
		}
		if !p.accept(",") {
			break
		}
	}
	if err := p.expect(")"); err != nil {
		return nil, err
	}
	t.Closed = p.accept("CLOSED")
	if len(t.Key) == 0 {
		return nil, p.errorAt(at, "write PRIMARY KEY after a column, or PRIMARY KEY (...)", "table %s has no key", t.Name)
	}
	named := append(slices.Clone(t.Key), columnsOf(t.Rules)...)
	for _, name := range named {
		if t.ColumnIndex(name) < 0 {
			return nil, p.errorAt(at, "", "table %s has no column %s", t.Name, name)
		}
	}

	valueRules := slices.DeleteFunc(slices.Clone(t.Rules), func(r lang.Rule) bool {
		return r.Kind == lang.RuleRequired || r.Kind == lang.RuleDefault
	})
	for _, name := range append(columnsOf(valueRules), t.Key...) {
		if t.Columns[t.ColumnIndex(name)].Type == "file" {
			return nil, p.errorAt(at, "add a BYTES column for file_hash(...), and use that instead",
				"column %s holds files, which no key or rule but NOT NULL looks at", name)
		}
	}
	return t, nil
}

func columnsOf(rules []lang.Rule) (names []string) {
	for _, r := range rules {
		names = append(names, r.Columns...)
		if r.Kind == lang.RuleCheck {
			if c, err := ParseCondition(r.Check); err == nil {
				names = append(names, c.Columns()...)
			}
		}
	}
	return names
}

// parseTableElement parses a column definition or a table constraint.
func (p *parser) parseTableElement(t *lang.Table) error {
	name := ""
	if p.accept("CONSTRAINT") {
		var err error
		if name, err = p.parseName("a name"); err != nil {
			return err
		}
	}
	from := p.current().from
	switch {
	case p.accept("PRIMARY", "KEY"):
		columns, err := p.parseNames()
		if err == nil && len(t.Key) > 0 {
			err = p.errorAt(from, "", "the table has two keys")
		}
		t.Key = columns
		return err
	case p.current().is("UNIQUE") && p.peek(1).is("("):
		p.advance()
		columns, err := p.parseNames()
		t.Rules = append(t.Rules, lang.Rule{Kind: lang.RuleUnique, Name: name, Columns: columns})
		return err
	case p.accept("FOREIGN", "KEY"):
		columns, err := p.parseNames()
		if err != nil {
			return err
		}
		if err := p.expect("REFERENCES"); err != nil {
			return err
		}
		return p.parseReferences(t, name, columns)
	case p.current().is("CHECK") && p.peek(1).is("("):
		return p.parseCheck(t, name)
	case name != "":
		return p.expected("a rule")
	}
	return p.parseColumnDefinition(t)
}

func (p *parser) parseColumnDefinition(t *lang.Table) error {
	at := p.current().from
	c := lang.Column{}
	var err error
	if c.Name, err = p.parseName("a column"); err != nil {
		return err
	}
	if t.ColumnIndex(c.Name) >= 0 {
		return p.errorAt(at, "", "column %s is declared twice", c.Name)
	}
	typ, size, err := p.parseType()
	if err != nil {
		return err
	}
	c.Type = typ
	if size != nil {
		c.Digits = size.Scale
		t.Rules = append(t.Rules, lang.Rule{Kind: lang.RuleCheck, Check: size.rule(c.Name)})
	}
	t.Columns = append(t.Columns, c)
	own := []string{c.Name}
	for err == nil {
		name := ""
		if p.accept("CONSTRAINT") {
			if name, err = p.parseName("a name"); err != nil {
				return err
			}
		}
		switch {
		case p.accept("PRIMARY", "KEY"):
			if len(t.Key) > 0 {
				return p.errorAt(at, "write PRIMARY KEY (...) for a key of several columns", "the table has two keys")
			}
			t.Key = own
		case p.accept("NOT", "NULL"):
			t.Rules = append(t.Rules, lang.Rule{Kind: lang.RuleRequired, Name: name, Columns: own})
		case p.accept("UNIQUE"):
			t.Rules = append(t.Rules, lang.Rule{Kind: lang.RuleUnique, Name: name, Columns: own})
		case p.accept("REFERENCES"):
			err = p.parseReferences(t, name, own)
		case p.current().is("CHECK"):
			err = p.parseCheck(t, name)
		case p.accept("DEFAULT"):
			err = p.parseDefault(t, own)
		case p.accept("NULL"):
		case name != "":
			return p.expected("a rule")
		default:
			return nil
		}
	}
	return err
}

func (p *parser) parseDefault(t *lang.Table, own []string) error {
	at := p.current().from
	x, err := p.parseUnary()
	l, ok := x.(*Literal)
	if err != nil || !ok {
		return p.errorAt(at, "compute the value in the INSERT instead", "a default must be a number, text, true, false or NULL")
	}
	t.Rules = append(t.Rules, lang.Rule{Kind: lang.RuleDefault, Columns: own, Default: l.Value})
	return nil
}

func (p *parser) parseReferences(t *lang.Table, name string, columns []string) error {
	r := lang.Rule{Kind: lang.RuleReferences, Name: name, Columns: columns}
	var err error
	if r.Table, _, err = p.parseTableName(); err != nil {
		return err
	}
	if p.current().is("(") {
		if r.Key, err = p.parseNames(); err != nil {
			return err
		}
	}
	t.Rules = append(t.Rules, r)
	return nil
}

func (p *parser) parseCheck(t *lang.Table, name string) error {
	p.advance()
	if err := p.expect("("); err != nil {
		return err
	}
	first, from := p.at, p.current().from
	if _, err := p.parseExpr(); err != nil {
		return err
	}
	text := p.joinTokens(first)
	if p.edition < Third {
		// The first two editions must keep a bug: they join the condition's source into one line, so that a
		// line comment hides the rest of the condition, and string literals lose repeated spaces.
		text = p.sourceSince(from)
	}
	if _, err := ParseCondition(text); err != nil {
		wrong := &lang.Error{}
		errors.As(err, &wrong)
		return p.errorAt(from, "", "the check cannot hold for rows: %s", wrong.Message)
	}
	t.Rules = append(t.Rules, lang.Rule{Kind: lang.RuleCheck, Name: name, Check: text})
	return p.expect(")")
}

// joinTokens returns the source from the token at index first to the last one read. A single space replaces
// the white space and the comments between two tokens.
func (p *parser) joinTokens(first int) string {
	var text strings.Builder
	for i := first; i < p.at; i++ {
		if i > first && p.tokens[i-1].to < p.tokens[i].from {
			text.WriteByte(' ')
		}
		text.WriteString(p.source[p.tokens[i].from:p.tokens[i].to])
	}
	return text.String()
}
