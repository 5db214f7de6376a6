package script

import (
	"crypto/sha256"
	"errors"
	"slices"
	"strings"

	"aergo/contract/engine"
)

// MaxSourceBytes is the length of the longest source.
const MaxSourceBytes = 48 << 10

// Edition is an edition of the language. It implements engine.Language.
type Edition int

// Recognizes implements engine.Language.
func (Edition) Recognizes(source string) bool { return IsProgram(source) }

// Compile implements engine.Language.
func (e Edition) Compile(source string) (engine.Program, error) {
	p, err := Compile(source)
	if err != nil {
		return nil, err
	}
	p.edition = e
	return p, nil
}

// Program is a compiled source. It is immutable, and safe for concurrent use.
type Program struct {
	engine.Interface

	edition  Edition
	source   string
	places   map[statement]int // where each begins in the source
	routines []*routine        // of the functions, in their order
}

// routine is a function with its statements.
type routine struct {
	*engine.Function

	slots int
	body  []statement
	text  string
	at    int
}

// routine returns a function by its name, nil if there is none.
func (p *Program) routine(name string) *routine {
	i := slices.IndexFunc(p.routines, func(f *routine) bool { return f.Name == name })
	if i < 0 {
		return nil
	}
	return p.routines[i]
}

// Compile compiles a source. The error is an *engine.Error.
func Compile(source string) (*Program, error) {
	p, err := newParser(source)
	if err != nil {
		return nil, err
	}
	out := &Program{source: source, places: p.places}
	for p.now().kind != tokenEnd {
		at := p.now().from
		switch {
		case p.accept("CREATE", "TABLE"):
			t, err := p.definition()
			if err != nil {
				return nil, err
			}
			if slices.ContainsFunc(out.Tables, func(o *engine.Table) bool { return o.Name == t.Name }) {
				return nil, errorAt(source, at, "", "table %s is made twice", t.Name)
			}
			out.Tables = append(out.Tables, t)
		case p.accept("CREATE", "FUNCTION"), p.accept("CREATE", "PRIVATE", "FUNCTION"):
			f, err := p.function0(at)
			if err != nil {
				return nil, err
			}
			if out.Function(f.Name) != nil {
				return nil, errorAt(source, at, "", "function %s is made twice", f.Name)
			}
			out.Functions, out.routines = append(out.Functions, f.Function), append(out.routines, f)
		default:
			return nil, p.wrong("CREATE TABLE or CREATE FUNCTION")
		}
		if err := p.expect(";"); err != nil {
			return nil, err
		}
	}
	if len(out.Functions)+len(out.Tables) == 0 {
		return nil, errorAt(source, 0, "write CREATE FUNCTION NAME(...) AS ... END;", "the source has neither a table nor a function")
	}
	return out, out.link(source)
}

// function0 takes what follows CREATE [PRIVATE] FUNCTION.
func (p *parser) function0(at int) (*routine, error) {
	f := &routine{Function: &engine.Function{Private: p.tokens[p.at-2].is("PRIVATE")}, at: at}
	p.variables, p.slots = nil, 0
	var err error
	if f.Name, err = p.name("a function"); err != nil {
		return nil, err
	}
	if err := p.expect("("); err != nil {
		return nil, err
	}
	for !p.accept(")") {
		if len(f.Parameters) > 0 {
			if err := p.expect(","); err != nil {
				return nil, err
			}
		}
		from := p.now().from
		c := engine.Column{}
		if c.Name, err = p.name("a parameter"); err != nil {
			return nil, err
		}
		var size *size
		if c.Type, size, err = p.typeName(); err != nil {
			return nil, err
		}
		if size != nil {
			return nil, errorAt(p.source, from, "write "+c.Name+" DECIMAL, and round("+c.Name+", 2) where it is used, or REQUIRE", "a parameter is not rounded")
		}
		if p.find(c.Name) >= 0 {
			return nil, errorAt(p.source, from, "", "parameter %s stands twice", c.Name)
		}
		p.declare(c.Name)
		f.Parameters = append(f.Parameters, c)
	}
	if err := p.expect("AS"); err != nil {
		return nil, err
	}
	if f.body, err = p.statements("END"); err != nil {
		return nil, err
	}
	if err := p.expect("END"); err != nil {
		return nil, err
	}
	f.slots = p.slots
	var words []string
	for _, t := range p.tokens {
		if t.from >= at && t.to <= p.tokens[p.at-1].to {
			words = append(words, p.source[t.from:t.to])
		}
	}
	f.text = strings.Join(words, " ")
	return f, nil
}

// link checks that the functions that others run are there, and names each with all that it runs.
func (p *Program) link(source string) error {
	runs := map[*routine][]*routine{}
	for _, f := range p.routines {
		var err error
		eachStatement(f.body, func(s statement) {
			if l, ok := s.(*letStatement); ok && l.call != nil {
				s = l.call
			}
			switch s := s.(type) {
			case *insertStatement:
				f.Writes = append(f.Writes, s.table)
			case *updateStatement:
				f.Writes = append(f.Writes, s.table)
			case *deleteStatement:
				f.Writes = append(f.Writes, s.table)
			case *emitStatement:
				if e := (engine.Event{Name: s.name, Values: len(s.args)}); !slices.Contains(f.Emits, e) {
					f.Emits = append(f.Emits, e)
				}
			case *callStatement:
				if s.contract != "" {
					f.Calls = append(f.Calls, engine.Outside{Contract: s.contract, Function: s.name})
				}
				if s.contract != "" || err != nil {
					return
				}
				called := p.routine(s.name)
				switch {
				case called == nil:
					err = errorAt(source, s.at, "a function of another contract is CONTRACT."+s.name, "there is no function %s", s.name)
				case len(called.Parameters) != len(s.args):
					err = errorAt(source, s.at, "", "%s takes %d arguments, and not %d", s.name, len(called.Parameters), len(s.args))
				}
				runs[f] = append(runs[f], called)
			}
		})
		if err != nil {
			return err
		}
	}
	own := map[*routine]engine.Function{}
	for _, f := range p.routines {
		own[f] = *f.Function
	}
	for _, f := range p.routines {
		all := []*routine{f}
		for i := 0; i < len(all); i++ {
			for _, called := range runs[all[i]] {
				if !slices.Contains(all, called) {
					all = append(all, called)
				}
			}
		}
		h := sha256.New()
		for _, g := range all[1:] {
			f.Writes, f.Calls = append(f.Writes, own[g].Writes...), append(f.Calls, own[g].Calls...)
		}
		slices.Sort(f.Writes)
		f.Writes = slices.Compact(f.Writes)
		for _, g := range all {
			f.Tells = f.Tells || len(g.Emits) > 0
			_, _ = h.Write(append([]byte(g.text), 0))
		}
		f.Digest = [sha256.Size]byte(h.Sum(nil))
	}
	return nil
}

// eachStatement calls fn for statements and those inside them.
func eachStatement(body []statement, fn func(statement)) {
	for _, s := range body {
		fn(s)
		switch s := s.(type) {
		case *ifStatement:
			for _, b := range s.bodies {
				eachStatement(b, fn)
			}
		case *forStatement:
			eachStatement(s.body, fn)
		}
	}
}

// fit returns arguments as the parameters take them.
func (f *routine) fit(args []Value) ([]Value, error) {
	if len(args) != len(f.Parameters) {
		return nil, refuse("%s takes %d arguments, and not %d", f.Name, len(f.Parameters), len(args))
	}
	out := slices.Clone(args)
	for i, p := range f.Parameters {
		v := args[i]
		if v.Kind() == Null || v.Kind() == unknown || p.Type == "any" {
			continue
		}
		if v.Kind() != kinds[p.Type] {
			return nil, refuse("%s of %s takes %s, and not %s: %.40s", p.Name, f.Name, kinds[p.Type], v.Kind(), v)
		}
		if whole, ok := v.Whole(); p.Type == "integer" {
			if !ok {
				return nil, refuse("%s of %s takes an integer, and not %.40s", p.Name, f.Name, v)
			}
			out[i] = whole
		}
	}
	return out, nil
}

// Run implements engine.Program.
func (p *Program) Run(l engine.Ledger, in engine.Invocation) (Value, int, error) {
	m := &machine{ledger: l, program: p, limit: in.Steps, calls: in.Depth * callsOfContract}
	v, err := m.enter(p.routine(in.Function.Name), in.Args)
	return v, m.steps, err
}

// locate notes which statement has refused a call, unless one inside has done so.
func (p *Program) locate(err error, s statement) {
	if refused := new(engine.Refusal); errors.As(err, &refused) && refused.Line == 0 {
		refused.Line = 1 + strings.Count(p.source[:p.places[s]], "\n")
	}
}

// callsOfContract is how many calls it counts for that a contract calls another one.
const callsOfContract = 4

// Foresee implements engine.Foreseer.
func (p *Program) Foresee(l engine.Ledger, in engine.Invocation) (known bool, steps int, err error) {
	m := &machine{ledger: l, program: p, limit: in.Steps, calls: in.Depth * callsOfContract, foresees: true}
	_, err = m.enter(p.routine(in.Function.Name), in.Args)
	if m.steps > m.limit {
		return false, m.steps, nil
	}
	return true, m.steps, err
}
