package script

import (
	"slices"
	"strings"
)

// IsProgram says whether a source is meant to be a program: it begins by CREATE.
func IsProgram(source string) bool {
	at := passSpace(source, 0)
	return at >= 0 && len(source) >= at+6 && strings.EqualFold(source[at:at+6], "CREATE")
}

// CheckNames refuses names that stand for nothing, and variables that have the name of a column of a table beside them: who
// reads the program would take one for the other. table returns the columns of a table, nil if there is none yet: of its
// columns nothing is said. The error is an *engine.Error.
func (p *Program) CheckNames(source string, table func(name string) ([]string, error)) error {
	for _, f := range p.routines {
		c := nameCheck{source: source, table: table, loops: map[string][]string{}}
		eachStatement(f.body, func(s statement) {
			if c.err == nil {
				c.statement(s)
			}
		})
		if c.err != nil {
			return c.err
		}
	}
	return nil
}

// nameCheck looks for what the names in a function stand for.
type nameCheck struct {
	source string
	table  func(name string) ([]string, error)
	loops  map[string][]string // the columns of the rows that FOR names, nil if they are not known
	seen   []source            // the tables around an expression
	err    error
}

func (c *nameCheck) fail(at int, help, format string, args ...any) {
	if c.err == nil {
		c.err = errorAt(c.source, at, help, format, args...)
	}
}

// columns returns the columns of a table, nil if they are not known.
func (c *nameCheck) columns(name string) []string {
	names, err := c.table(name)
	if err != nil && c.err == nil {
		c.err = err
	}
	return names
}

// has refuses names that are no columns of a table.
func (c *nameCheck) has(name string, at int, wanted ...string) {
	columns := c.columns(name)
	for _, w := range wanted {
		if columns != nil && !slices.Contains(columns, w) {
			c.fail(at, "its columns are "+strings.Join(columns, ", "), "table %s has no column %s", name, w)
		}
	}
}

// beside checks expressions that look at rows of tables, and the queries inside them.
func (c *nameCheck) beside(tables []source, list ...expr) {
	before := c.seen
	defer func() { c.seen = before }()
	c.seen = slices.Concat(before, tables)
	var walk func(expr)
	walk = func(x expr) {
		switch x := x.(type) {
		case *variable:
			for _, s := range tables {
				if slices.Contains(c.columns(s.table), x.name) {
					c.fail(x.at, "give the variable another name, or write "+s.alias+"."+x.name+" for the column", "%s is a variable, and a column of %s", x.name, s.table)
				}
			}
		case *columnRef:
			c.column(x)
		case *scalar:
			c.query(x.query)
		case *exists:
			c.query(x.query)
		case *inList:
			c.query(x.query)
		}
		x.parts(walk)
	}
	each(walk, list...)
}

// column checks a name that is no variable.
func (c *nameCheck) column(x *columnRef) {
	if x.table == "" {
		for _, s := range c.seen {
			if columns := c.columns(s.table); columns == nil || slices.Contains(columns, x.name) {
				return
			}
		}
		help := ""
		switch {
		case x.at < len(c.source) && c.source[x.at] == '"':
			help = "a text stands in single quotes: '" + x.name + "'"
		case otherFunctions[strings.ToLower(x.name)] != "":
			help = otherFunctions[strings.ToLower(x.name)]
		case strings.EqualFold(x.name, "caller") || strings.EqualFold(x.name, "signed_at"):
			help = "write " + x.name + "()"
		case len(c.loops[x.name]) > 0:
			help = "it is a row: write " + x.name + "." + c.loops[x.name][0]
		}
		c.fail(x.at, help, "there is no variable or column %s here", x.name)
		return
	}
	for _, s := range slices.Backward(c.seen) {
		if s.alias == x.table {
			c.has(s.table, x.at, x.name)
			return
		}
	}
	columns, loop := c.loops[x.table]
	switch {
	case !loop:
		c.fail(x.at, "", "there is no table or row %s here", x.table)
	case columns != nil && !slices.Contains(columns, x.name):
		c.fail(x.at, "its columns are "+strings.Join(columns, ", "), "row %s has no column %s", x.table, x.name)
	}
}

func (c *nameCheck) query(q *query) {
	for ; q != nil; q = q.union {
		c.beside(nil, q.limit, q.offset)
		list := append(slices.Clone(q.where), q.having)
		for i := range q.items {
			list = append(list, q.items[i].x)
		}
		for i := range q.from {
			list = append(list, q.from[i].on...)
		}
		for i := range q.group {
			list = append(list, q.group[i].x)
		}
		for i := range q.order {
			if q.order[i].item < 0 {
				list = append(list, q.order[i].x)
			}
		}
		c.beside(q.from, list...)
	}
}

func (c *nameCheck) statement(s statement) {
	switch s := s.(type) {
	case *requireStatement:
		c.beside(nil, s.condition, s.words)
	case *letStatement:
		if c.beside(nil, s.x); s.call != nil {
			c.beside(nil, s.call.args...)
		}
	case *ifStatement:
		c.beside(nil, s.conditions...)
	case *forStatement:
		c.query(s.query)
		c.loop(s)
	case *insertStatement:
		c.query(s.query)
		c.has(s.table, s.at, s.columns...)
		c.beside(nil, slices.Concat(s.rows...)...)
	case *updateStatement:
		c.has(s.table, s.source.at, s.columns...)
		c.beside([]source{s.source}, slices.Concat(s.values, s.where)...)
	case *deleteStatement:
		c.beside([]source{s.source}, s.where...)
	case *emitStatement:
		c.beside(nil, s.args...)
	case *callStatement:
		c.beside(nil, s.args...)
	case *returnStatement:
		c.beside(nil, s.x)
	}
}

// loop notes the columns of the rows that FOR goes over.
func (c *nameCheck) loop(s *forStatement) {
	columns, again := c.loops[s.name]
	known := !again || columns != nil
	for _, it := range s.query.items {
		known = known && it.x != nil
		columns = append(columns, it.name)
	}
	if !known {
		columns = nil
	}
	c.loops[s.name] = columns
}

// ParseCall reads NAME(LITERAL, ...) and returns what stands behind it, which may be any words. The error is an *engine.Error.
func ParseCall(text string) (name string, args []Value, rest string, err error) {
	end, open := 0, 0
	for closed := false; !closed; {
		t, err := next(text, max(passSpace(text, end), end))
		if err != nil {
			return "", nil, "", err
		}
		if t.is("(") {
			open++
		} else if t.is(")") {
			open--
		}
		end, closed = t.to, t.kind == tokenEnd || t.is(")") && open <= 0
	}
	p, err := newParser(text[:end])
	if err != nil {
		return "", nil, "", err
	}
	if name, err = p.name("a function"); err != nil {
		return "", nil, "", err
	}
	if err := p.expect("("); err != nil {
		return "", nil, "", err
	}
	list, err := p.list()
	if err != nil {
		return "", nil, "", err
	}
	for _, x := range list {
		l, ok := x.(*literal)
		if !ok {
			return "", nil, "", errorAt(text, 0, "", "arguments are numbers, texts, true, false and NULL")
		}
		args = append(args, l.value)
	}
	return name, args, text[p.tokens[p.at-1].to:], nil
}
