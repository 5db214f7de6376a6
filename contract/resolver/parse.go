package resolver

import (
	"strings"

	"aergo/contract/aergosql"
	"aergo/table/value"
)

// Rule is one rule of a resolver. It resolves the conflicts in its scope, which is one field of one table,
// one field name in every table, one whole table, or all tables.
type Rule struct {
	table, field string // empty for all
	broken       bool   // the rule handles violations of a table's rules, not conflicts
	target       string
	line         int
	offset       int               // source offset of the body's first token
	body         []token           // without the semicolon
	builtin      builtin           // set if the body names a built-in rule
	formula      *aergosql.Formula // set instead of text for a rule in AERGOSQL

	text         string // the SQL statement
	shift        int    // an offset in text minus the same offset in the source
	refs         []ref
	columns      []string
	commonTables []string // names that WITH defines in the body
	pos          int      // index among the resolver's rules
}

// ruleTarget identifies the cells that a rule applies to.
type ruleTarget struct {
	table, field string // empty for all
	broken       bool
}

func (r *Rule) scope() ruleTarget { return ruleTarget{r.table, r.field, r.broken} }

// parser reads a source into rules.
type parser struct {
	lexer
	lookahead token // the next token
	exact     bool  // the language has exact decimals (LanguageExact)
}

// parse returns the rules of a source in their order.
func parse(source []byte, exact bool) ([]*Rule, error) {
	p := &parser{lexer: lexer{source: source}, exact: exact}
	if err := p.advance(); err != nil {
		return nil, err
	}
	if p.lookahead.kind == tokenEnd {
		return nil, errorAtOffset(0, "the resolver has no rules")
	}
	if !p.lookahead.is(source, "on") {
		rule, err := p.parseBody(&Rule{target: "*"})
		if err == nil && p.lookahead.kind != tokenEnd {
			err = errorAtOffset(p.lookahead.start, "in a resolver with several rules, each rule must start with ON")
		}
		return []*Rule{rule}, err
	}
	var rules []*Rule
	taken := map[ruleTarget]int{}
	for p.lookahead.kind != tokenEnd {
		at := p.lookahead.start
		rule, err := p.parseHead()
		if err == nil {
			rule, err = p.parseBody(rule)
		}
		if err != nil {
			return nil, err
		}
		what := rule.scope()
		if line, twice := taken[what]; twice {
			return nil, errorAtOffset(at, "%s already has a rule, on line %d", rule.target, line)
		}
		if len(rules) == MaxRules {
			return nil, errorAtOffset(at, "more than %d rules", MaxRules)
		}
		taken[what] = rule.line
		rule.pos = len(rules)
		rules = append(rules, rule)
	}
	return rules, nil
}

func (p *parser) advance() (err error) {
	p.lookahead, err = p.next()
	return err
}

// parseHead parses the header of a rule: ON, the target and a colon.
func (p *parser) parseHead() (*Rule, error) {
	if !p.lookahead.is(p.source, "on") {
		return nil, errorAtOffset(p.lookahead.start, "expected ON, followed by TABLE.FIELD")
	}
	if err := p.advance(); err != nil {
		return nil, err
	}
	start := p.lookahead.start
	var last token
	var names []string
	var broken bool
	for {
		name, err := p.parseTargetName()
		if err != nil {
			return nil, err
		}
		names = append(names, name)
		last = p.lookahead
		if err := p.advance(); err != nil {
			return nil, err
		}
		broken = p.exact && p.lookahead.is(p.source, "broken")
		if broken {
			last = p.lookahead
			if err := p.advance(); err != nil {
				return nil, err
			}
			if !p.lookahead.is(p.source, ":") {
				return nil, errorAtOffset(p.lookahead.start, "expected a colon after ON TABLE.FIELD")
			}
		}
		if p.lookahead.is(p.source, ":") {
			break
		}
		if !p.lookahead.is(p.source, ".") {
			return nil, errorAtOffset(p.lookahead.start, "expected a colon after ON TABLE.FIELD")
		}
		if len(names) == 2 {
			return nil, errorAtOffset(p.lookahead.start, `expected table.field; quote a name that contains a dot, as in table."a.b"`)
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

// parseTargetName returns the current token as a table or field name, or "" for *.
func (p *parser) parseTargetName() (string, error) {
	switch {
	case p.lookahead.is(p.source, "*"):
		return "", nil
	case p.lookahead.kind == tokenWord, p.lookahead.kind == tokenQuoted:
		name := p.lookahead.name(p.source)
		if err := value.CheckName(name); err != nil {
			return "", errorAtOffset(p.lookahead.start, "%v", err)
		}
		return name, nil
	}
	return "", errorAtOffset(p.lookahead.start, "expected a table name, a field name or *")
}

// parseBody reads a rule's body up to a semicolon or the end of the source, and makes the checks that do not
// need SQLite.
func (p *parser) parseBody(rule *Rule) (*Rule, error) {
	rule.offset = p.lookahead.start
	rule.line, _ = position(p.source, rule.offset)
	var open []int
	for p.lookahead.kind != tokenEnd && !p.lookahead.is(p.source, ";") {
		t := p.lookahead
		switch {
		case t.is(p.source, "("):
			open = append(open, t.start)
		case t.is(p.source, ")"):
			if len(open) == 0 {
				return nil, errorAtOffset(t.start, "unmatched closing parenthesis")
			}
			open = open[:len(open)-1]
		case t.is(p.source, ":"):
			return nil, errorAtOffset(t.start, "unexpected colon; is the previous rule's semicolon missing?")
		case t.kind == tokenText && t.end-t.start > maxTextBytes:
			return nil, errorAtOffset(t.start, "a text of more than %d bytes", maxTextBytes)
		case t.kind == tokenNumber && !p.exact:
			if err := checkNumber(t.text(p.source), t.start); err != nil {
				return nil, err
			}
		}
		if len(rule.body) == MaxTokens {
			return nil, errorAtOffset(t.start, "a rule can have at most %d tokens", MaxTokens)
		}
		rule.body = append(rule.body, t)
		if err := p.advance(); err != nil {
			return nil, err
		}
	}
	switch {
	case len(rule.body) == 0:
		return nil, errorAtOffset(rule.offset, "the rule is empty")
	case len(open) > 0:
		return nil, errorAtOffset(open[len(open)-1], "unclosed parenthesis")
	}
	rule.builtin = builtinOf(p.source, rule.body)
	if p.lookahead.kind != tokenEnd {
		return rule, p.advance()
	}
	return rule, nil
}

// checkNumber rejects a numeric literal that is not a 64-bit integer.
func checkNumber(digits string, at int) error {
	hexadecimal := len(digits) > 1 && digits[0] == '0' && digits[1]|0x20 == 'x'
	if !hexadecimal && strings.ContainsAny(digits, ".eE") {
		return errorAtOffset(at, "%s would be floating point: write it as text, '%s', and use functions such as decimal_add", digits, digits)
	}
	limit, set := 19, "0123456789"
	if hexadecimal {
		digits, limit, set = digits[2:], 16, "0123456789abcdefABCDEF"
	}
	switch {
	case digits == "" || strings.Trim(digits, set) != "":
		return errorAtOffset(at, "invalid number")
	case len(digits) > limit || !hexadecimal && len(digits) == 19 && digits > "9223372036854775807":
		return errorAtOffset(at, "the number exceeds 64 bits: write it as text, and use functions such as decimal_add")
	}
	return nil
}
