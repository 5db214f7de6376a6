package procedure

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/internal/hint"
	"aergo/sql/dialect"
	"aergo/sql/lexer"
	"aergo/sql/sqlquery"
	"aergo/table/value"
)

// Call is a statement that calls a procedure, in one of these forms:
//
//	SELECT aergo_merge('fees') [AS name]    returns the first column
//	SELECT * FROM aergo_merge('fees')       returns all columns
//	CALL aergo_merge('fees', mode => $1)    returns all columns
type Call struct {
	Columns []sqlquery.Column
	// Parameters holds the names of the statement's parameters, without their prefix: 1 for $1.
	Parameters []string

	definition *definition
	constants  arguments
	bound      map[string]string // maps procedure parameters to statement parameters
}

// Name returns the name of the procedure.
func (c *Call) Name() string { return c.definition.name }

// Argument returns the value of one of the procedure's parameters. It fails if the parameter is required and
// has no value.
func (c *Call) Argument(name string, params map[string]string) (text string, isGiven bool, err error) {
	text, isGiven = c.constants[name]
	if !isGiven {
		text, isGiven = params[c.bound[name]]
	}
	if d := c.definition; text == "" && slices.Contains(d.parameters[:d.required], name) {
		return "", false, invalid(d.usage(), "%s needs a value for %s", d.name, name)
	}
	return text, isGiven, nil
}

// Run calls the procedure, and returns the encoded values of its result row. params holds the statement's
// parameters as text, omitting any that are NULL.
func (c *Call) Run(ctx context.Context, r Repository, params map[string]string) ([][]byte, error) {
	args := arguments{}
	for _, name := range c.definition.parameters {
		text, isGiven, err := c.Argument(name, params)
		if err != nil {
			return nil, err
		}
		if isGiven {
			args[name] = text
		}
	}

	cells, err := c.definition.run(ctx, r, args)
	if err != nil {
		return nil, err
	}
	row := make([][]byte, len(c.Columns))
	for i := range row {
		switch v := cells[i].(type) {
		case string:
			row[i] = value.AppendText(nil, v)
		case uint64:
			row[i] = value.AppendUint(nil, v)
		case bool:
			row[i] = value.AppendBool(nil, v)
		default:
			row[i] = value.AppendNull(nil)
		}
	}
	return row, nil
}

func (d *definition) usage() string {
	return "its parameters are " + strings.Join(d.parameters, ", ")
}

// ArgumentError reports an invalid or missing argument of a procedure.
type ArgumentError struct{ message string }

func (e *ArgumentError) Error() string { return e.message }

// Unwrap returns dialect.ErrStatement.
func (e *ArgumentError) Unwrap() error { return dialect.ErrStatement }

// SQLState returns Postgres' code for an invalid parameter value.
func (e *ArgumentError) SQLState() string { return "22023" }

func invalid(help, format string, args ...any) error {
	return hint.With(&ArgumentError{fmt.Sprintf(format, args...)}, help)
}

// Parse parses one statement of source as a procedure call. It returns nil if the statement mentions no
// procedure, and a *dialect.Error if the statement mentions a procedure but does not have one of the forms of
// Call.
func Parse(source string, statement lexer.Span) (*Call, error) {
	source = source[:statement.To]
	mention, found := findMention(source, statement.From)
	if !found {
		return nil, nil
	}

	tokens, ok := lexer.Postgres.Cursor(source, statement)
	if !ok {
		return nil, misplaced(source, mention)
	}
	p := &parser{tokens}
	c := &Call{definition: lookup(mention.Word), constants: arguments{}, bound: map[string]string{}}
	c.Columns = c.definition.columns
	isCall := p.Accept("call")
	isSelect := !isCall && p.Accept("select")
	isScalar := isSelect && !p.Accept("*")
	if !isCall && !isSelect || isSelect && !isScalar && !p.Accept("from") || p.Next().At != mention.At {
		return nil, misplaced(source, mention)
	}
	p.Take()
	p.Take() // the opening parenthesis
	if err := p.readArguments(c); err != nil {
		return nil, err
	}

	if isScalar {
		c.Columns = []sqlquery.Column{{Name: c.Name(), Type: c.Columns[0].Type}}
		if p.Accept("as") {
			if p.Next().Kind != lexer.Word && p.Next().Kind != lexer.Name {
				return nil, p.unexpected()
			}
			c.Columns[0].Name = p.takeName()
		}
	}
	if p.Next().Kind != lexer.End {
		return nil, misplaced(source, mention)
	}
	return c, nil
}

// IsMentioned reports whether a script has the name of a procedure before an opening parenthesis.
func IsMentioned(script string) bool {
	_, found := findMention(script, 0)
	return found
}

// findMention returns the first procedure name that is followed by an opening parenthesis.
func findMention(source string, from int) (lexer.Token, bool) {
	if !mayMention(source[from:]) {
		return lexer.Token{}, false
	}
	for t := lexer.Postgres.Scan(source, from); t.Kind != lexer.End; t = lexer.Postgres.Scan(source, t.After()) {
		if t.Kind == lexer.Word && lookup(t.Word) != nil && lexer.Postgres.Scan(source, t.After()).Word == "(" {
			return t, true
		}
	}
	return lexer.Token{}, false
}

// mayMention reports whether text contains the prefix of the procedures' names. It lets nearly all statements
// skip a pass of the lexer.
func mayMention(text string) bool {
	const prefix = "aergo"
	for {
		before, after, ok := strings.Cut(text, "_")
		if !ok {
			return false
		}
		if strings.EqualFold(before[max(len(before)-len(prefix), 0):], prefix) {
			return true
		}
		text = after
	}
}

type parser struct{ lexer.Cursor }

func (p *parser) takeName() string {
	t := p.Take()
	return strings.Clone(cmp.Or(t.Word, t.Unquoted()))
}

func (p *parser) unexpected() error {
	const help = "an argument is a text in quotes, a number, TRUE, FALSE, NULL or a parameter"
	if p.Next().Kind == lexer.End {
		return dialect.ErrorAt(p.Source, p.Next().At, help, "unexpected end of statement")
	}
	return dialect.ErrorAt(p.Source, p.Next().At, help, "%.40s is not expected here", p.Next().Text)
}

func misplaced(source string, name lexer.Token) error {
	help := fmt.Sprintf("write SELECT %[1]s(...) or SELECT * FROM %[1]s(...), and nothing else", name.Word)
	return dialect.ErrorAt(source, name.At, help, "%s changes the repository, so it must be a statement of its own", name.Word)
}

// readArguments reads up to the closing parenthesis: first positional arguments, then named arguments.
func (p *parser) readArguments(c *Call) error {
	d := c.definition
	var given []string
	hasNamed := false
	for !p.Accept(")") {
		if len(given) > 0 && !p.Accept(",") {
			return p.unexpected()
		}

		start, name := p.Next(), ""
		if start.Kind == lexer.Word && p.Peek(1).Word == "=>" {
			name, hasNamed = p.takeName(), true
			p.Take()
		} else if !hasNamed && len(given) < len(d.parameters) {
			name = d.parameters[len(given)]
		}
		if !slices.Contains(d.parameters, name) || slices.Contains(given, name) {
			return dialect.ErrorAt(p.Source, start.At, d.usage(), "%s does not take this argument", d.name)
		}
		given = append(given, name)
		if err := p.readValue(c, name); err != nil {
			return err
		}
	}
	return nil
}

func (p *parser) readValue(c *Call, name string) error {
	sign := ""
	if p.Next().Word == "-" && p.Peek(1).Kind == lexer.Number {
		sign = p.Take().Text
	}
	switch t := p.Next(); {
	case t.Kind == lexer.String:
		c.constants[name] = strings.Clone(t.Unquoted())
	case t.Kind == lexer.Number:
		c.constants[name] = strings.Clone(sign + t.Text)
	case t.Word == "true" || t.Word == "false":
		c.constants[name] = strings.Clone(t.Word)
	case t.Kind == lexer.Parameter:
		c.bound[name] = strings.Clone(strings.TrimLeft(t.Text, "$0"))
		c.Parameters = append(c.Parameters, c.bound[name])
	case t.Word != "null":
		return p.unexpected()
	}
	p.Take()

	// Accept an optional cast to text or varchar, since some database drivers add such a cast to every string
	// that they send.
	if p.Accept("::") && !p.Accept("text") && !p.Accept("varchar") {
		return p.unexpected()
	}
	return nil
}
