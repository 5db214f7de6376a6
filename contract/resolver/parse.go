package resolver

import (
	"strings"

	"aergo/contract/aergosql"
	"aergo/table/value"
)

// Rule answers for the cells of one field of one table, of a field of every table, of a
// table, or for all.
type Rule struct {
	table, field string // empty for all
	broken       bool   // it is about what breaks a rule of the table, and not about conflicts
	target       string
	line         int
	offset       int               // of the body's first token
	body         []token           // without the semicolon
	builtin      builtin           // if it is one
	formula      *aergosql.Formula // of a rule in the language of contracts, in place of a statement

	text    string // the statement
	shift   int    // of the statement's text against the source, in bytes
	refs    []ref
	columns []string
	common  []string // names that WITH gives in the body
	pos     int      // among the rules
}

// ruleTarget identifies the cells that a rule applies to.
type ruleTarget struct {
	table, field string // empty for all
	broken       bool
}

func (r *Rule) scope() ruleTarget { return ruleTarget{r.table, r.field, r.broken} }

// Target returns what the rule is about, as its source says it: stock.count, users.*.
func (r *Rule) Target() string { return r.target }

// Line returns the line of the source on which the rule's body begins, from 1.
func (r *Rule) Line() int { return r.line }

// Columns returns the fields of the row that the rule looks at by name, ascending. The
// field that it resolves is not among them unless it is named.
func (r *Rule) Columns() []string { return append([]string(nil), r.columns...) }

// parser reads a source into rules.
type parser struct {
	lexer
	look  token // the next token
	exact bool  // the language has decimals
}

// parse returns the rules of a source in their order.
func parse(source []byte, exact bool) ([]*Rule, error) {
	p := &parser{lexer: lexer{source: source}, exact: exact}
	if err := p.advance(); err != nil {
		return nil, err
	}
	if p.look.kind == tokenEnd {
		return nil, faultAt(0, "the resolver has no rules")
	}
	if !p.look.is(source, "on") {
		rule, err := p.parseBody(&Rule{target: "*"})
		if err == nil && p.look.kind != tokenEnd {
			err = faultAt(p.look.start, "in a resolver with several rules, each rule must start with ON")
		}
		return []*Rule{rule}, err
	}
	var rules []*Rule
	taken := map[ruleTarget]int{}
	for p.look.kind != tokenEnd {
		at := p.look.start
		rule, err := p.parseHead()
		if err == nil {
			rule, err = p.parseBody(rule)
		}
		if err != nil {
			return nil, err
		}
		what := rule.scope()
		if line, twice := taken[what]; twice {
			return nil, faultAt(at, "%s already has a rule, on line %d", rule.target, line)
		}
		if len(rules) == MaxRules {
			return nil, faultAt(at, "more than %d rules", MaxRules)
		}
		taken[what] = rule.line
		rule.pos = len(rules)
		rules = append(rules, rule)
	}
	return rules, nil
}

func (p *parser) advance() (err error) {
	p.look, err = p.next()
	return err
}

// parseHead reads ON target and the colon.
func (p *parser) parseHead() (*Rule, error) {
	if !p.look.is(p.source, "on") {
		return nil, faultAt(p.look.start, "expected ON, followed by TABLE.FIELD")
	}
	if err := p.advance(); err != nil {
		return nil, err
	}
	start := p.look.start
	var last token
	var names []string
	var broken bool
	for {
		name, err := p.parseTargetName()
		if err != nil {
			return nil, err
		}
		names = append(names, name)
		last = p.look
		if err := p.advance(); err != nil {
			return nil, err
		}
		if broken = p.exact && p.look.is(p.source, "broken"); broken {
			last = p.look
			if err := p.advance(); err != nil {
				return nil, err
			}
			if !p.look.is(p.source, ":") {
				return nil, faultAt(p.look.start, "expected a colon after ON TABLE.FIELD")
			}
		}
		if p.look.is(p.source, ":") {
			break
		}
		if !p.look.is(p.source, ".") {
			return nil, faultAt(p.look.start, "expected a colon after ON TABLE.FIELD")
		}
		if len(names) == 2 {
			return nil, faultAt(p.look.start, `expected table.field; quote a name that contains a dot, as in table."a.b"`)
		}
		if err := p.advance(); err != nil {
			return nil, err
		}
	}
	rule := &Rule{table: names[0], broken: broken, target: string(p.source[start:last.end])}
	if len(names) == 2 {
		rule.field = names[1]
	}
	return rule, p.advance()
}

// parseTargetName returns the name at hand, empty for *.
func (p *parser) parseTargetName() (string, error) {
	switch {
	case p.look.is(p.source, "*"):
		return "", nil
	case p.look.kind == tokenWord, p.look.kind == tokenQuoted:
		name := p.look.name(p.source)
		if err := value.CheckName(name); err != nil {
			return "", faultAt(p.look.start, "%v", err)
		}
		return name, nil
	}
	return "", faultAt(p.look.start, "expected a table name, a field name or *")
}

// parseBody reads up to the semicolon or the end, and checks what needs no SQLite for it.
func (p *parser) parseBody(rule *Rule) (*Rule, error) {
	rule.offset = p.look.start
	rule.line, _ = position(p.source, rule.offset)
	var open []int
	for p.look.kind != tokenEnd && !p.look.is(p.source, ";") {
		t := p.look
		switch {
		case t.is(p.source, "("):
			open = append(open, t.start)
		case t.is(p.source, ")"):
			if len(open) == 0 {
				return nil, faultAt(t.start, "unmatched closing parenthesis")
			}
			open = open[:len(open)-1]
		case t.is(p.source, ":"):
			return nil, faultAt(t.start, "unexpected colon; is the previous rule's semicolon missing?")
		case t.kind == tokenText && t.end-t.start > maxTextBytes:
			return nil, faultAt(t.start, "a text of more than %d bytes", maxTextBytes)
		case t.kind == tokenNumber && !p.exact:
			if err := checkNumber(t.text(p.source), t.start); err != nil {
				return nil, err
			}
		}
		if len(rule.body) == MaxTokens {
			return nil, faultAt(t.start, "a rule can have at most %d tokens", MaxTokens)
		}
		rule.body = append(rule.body, t)
		if err := p.advance(); err != nil {
			return nil, err
		}
	}
	switch {
	case len(rule.body) == 0:
		return nil, faultAt(rule.offset, "the rule is empty")
	case len(open) > 0:
		return nil, faultAt(open[len(open)-1], "unclosed parenthesis")
	}
	rule.builtin = builtinOf(p.source, rule.body)
	if p.look.kind != tokenEnd {
		return rule, p.advance()
	}
	return rule, nil
}

// checkNumber takes integers of 64 bits only.
func checkNumber(digits string, at int) error {
	hexadecimal := len(digits) > 1 && digits[0] == '0' && digits[1]|0x20 == 'x'
	if !hexadecimal && strings.ContainsAny(digits, ".eE") {
		return faultAt(at, "%s would be floating point: write it as text, '%s', and use functions such as decimal_add", digits, digits)
	}
	limit, set := 19, "0123456789"
	if hexadecimal {
		digits, limit, set = digits[2:], 16, "0123456789abcdefABCDEF"
	}
	switch {
	case digits == "" || strings.Trim(digits, set) != "":
		return faultAt(at, "invalid number")
	case len(digits) > limit || !hexadecimal && len(digits) == 19 && digits > "9223372036854775807":
		return faultAt(at, "the number exceeds 64 bits: write it as text, and use functions such as decimal_add")
	}
	return nil
}
