package syntax

import (
	"slices"
	"strings"

	"aergo/contract/lang"
	"aergo/internal/lists"
)

// Program is the tree of a contract's source.
type Program struct {
	Source    string
	Edition   Edition
	Comment   string // the comment at the top of the source
	Tables    []*lang.Table
	Functions []*Function
}

// Function is a function with its statements.
type Function struct {
	Position
	// Head holds the function's declaration up to AS, and its doc comment.
	Head      lang.Function
	Uses      []Use      // nil without the clause
	Variables []Variable // by slot, the parameters first
	Body      []Statement
	EndLine   int
	Text      string // the function's tokens, separated by single spaces
}

// Function returns a function by its name, nil if there is none.
func (p *Program) Function(name string) *Function {
	return lists.First(p.Functions, func(f *Function) bool { return f.Head.Name == name })
}

// IsProgram reports whether source looks like a program: it begins with CREATE or INCLUDE.
func IsProgram(source string) bool {
	at := skipSpace(source, 0)
	begins := func(word string) bool {
		return len(source) >= at+len(word) && strings.EqualFold(source[at:at+len(word)], word)
	}
	return at >= 0 && (begins("CREATE") || begins("INCLUDE"))
}

// Parse parses the source of a contract. The error is a *lang.Error.
func Parse(source string, edition Edition) (*Program, error) {
	p, err := newParser(source, edition)
	if err != nil {
		return nil, err
	}

	out := &Program{Source: source, Edition: edition}
	for p.current().kind != tokenEnd {
		if err := p.parseCreate(out); err != nil {
			return nil, err
		}
		if err := p.expect(";"); err != nil {
			return nil, err
		}
	}
	if len(out.Functions)+len(out.Tables) == 0 {
		return nil, p.errorAt(0, "write CREATE FUNCTION NAME(...) AS ... END;", "the source has neither a table nor a function")
	}

	out.Comment = p.topComment()
	return out, nil
}

// parseCreate parses a table or a function, and adds it to a program.
func (p *parser) parseCreate(to *Program) error {
	at, first := p.position(), p.at
	if p.accept("CREATE", "TABLE") {
		t, err := p.parseTableDefinition()
		if err != nil {
			return err
		}
		if slices.ContainsFunc(to.Tables, func(o *lang.Table) bool { return o.Name == t.Name }) {
			return p.errorAt(at.Offset, "", "table %s is defined twice", t.Name)
		}
		to.Tables = append(to.Tables, t)
		return nil
	}

	f := &Function{Position: at}
	switch {
	case p.accept("CREATE", "FUNCTION"):
	case p.accept("CREATE", "PRIVATE", "FUNCTION"):
		f.Head.Private = true
	case p.acceptSecondEdition("CREATE", "REENTRANT", "FUNCTION"):
		f.Head.Reentrant = true
	case p.acceptSecondEdition("CREATE", "UPGRADE", "FUNCTION"):
		f.Head.Upgrade = true
	default:
		return p.expected("CREATE TABLE or CREATE FUNCTION")
	}
	if err := p.parseFunction(f); err != nil {
		return err
	}
	if to.Function(f.Head.Name) != nil {
		return p.errorAt(at.Offset, "", "function %s is defined twice", f.Head.Name)
	}

	words := lists.Map(p.tokens[first:p.at], func(t token) string { return p.source[t.from:t.to] })
	f.Text, f.Head.Comment = strings.Join(words, " "), p.commentAbove(first)
	to.Functions = append(to.Functions, f)
	return nil
}

// parseFunction parses a function definition after the keyword FUNCTION.
func (p *parser) parseFunction(f *Function) (err error) {
	p.inScope, p.variables = nil, nil
	if f.Head.Name, err = p.parseName("a function"); err != nil {
		return err
	}
	if f.Head.Parameters, err = p.parseParameters(); err != nil {
		return err
	}
	if f.Head.Upgrade && len(f.Head.Parameters) > 0 {
		return p.errorAt(p.variables[0].At, "aergo contract set calls it without arguments; write the values in its body", "an upgrade has no parameters")
	}

	if p.acceptSecondEdition("RETURNS") {
		at := p.current().from
		var size *Size
		if f.Head.Returns, size, err = p.parseType(); err != nil {
			return err
		}
		if size != nil {
			return p.errorAt(at, "write RETURNS DECIMAL, and RETURN round(..., 2)", "a return type cannot have a precision")
		}
	}

	if p.acceptSecondEdition("USES") {
		if f.Uses, err = p.parseUses(); err != nil {
			return err
		}
	}

	if err := p.expect("AS"); err != nil {
		return err
	}
	if f.Body, err = p.parseStatements("END"); err != nil {
		return err
	}
	f.Variables, f.EndLine = p.variables, p.position().Line
	return p.expect("END")
}

// parseParameters parses a parenthesized parameter list, and declares the parameters as the function's first
// variables.
func (p *parser) parseParameters() (all []lang.Column, err error) {
	if err := p.expect("("); err != nil {
		return nil, err
	}
	for !p.accept(")") {
		if len(all) > 0 {
			if err := p.expect(","); err != nil {
				return nil, err
			}
		}

		from := p.current().from
		c := lang.Column{}
		if c.Name, err = p.parseName("a parameter"); err != nil {
			return nil, err
		}
		var size *Size
		if c.Type, size, err = p.parseType(); err != nil {
			return nil, err
		}
		if size != nil {
			return nil, p.errorAt(from, "write "+c.Name+" DECIMAL, and round("+c.Name+", 2) where it is used, or REQUIRE",
				"a parameter's type cannot have a precision")
		}
		if p.lookupVariable(c.Name) >= 0 {
			return nil, p.errorAt(from, "", "parameter %s is declared twice", c.Name)
		}

		p.declare(c.Name, from)
		all = append(all, c)
	}
	return all, nil
}
