package resolver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"
)

// Resolver is a compiled conflict resolver. It is immutable, and safe for concurrent use.
type Resolver struct {
	source []byte
	rules  []*Rule
	byName map[ruleTarget]*Rule
}

// Compile compiles merge logic that is written in SQLite's SQL. It validates every rule by having SQLite
// prepare the rule's statement, with only the operations and functions on the allow-list permitted. It fails
// with an *Error that wraps ErrProgram.
func Compile(source []byte) (*Resolver, error) {
	r, err := newResolver(source, false)
	if err != nil {
		return nil, err
	}
	for _, rule := range r.rules {
		if rule.builtin == "" {
			if err := rule.rewrite(source); err != nil {
				return nil, programError(source, rule.target, err)
			}
		}
	}
	s := r.session(compileBytes)
	for _, rule := range r.rules {
		if rule.builtin != "" {
			continue
		}
		if err := s.check(rule); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	return r, s.Close()
}

// checkText checks the length and the characters of a source.
func checkText(source []byte) error {
	if len(source) > MaxSourceBytes {
		return programError(nil, "", errorAtOffset(0, "the source has %d bytes, but the limit is %d", len(source), MaxSourceBytes))
	}
	for i := 0; i < len(source); {
		c, n := utf8.DecodeRune(source[i:])
		if c == 0 || c == utf8.RuneError && n == 1 {
			return programError(source, "", errorAtOffset(i, "the source is not valid UTF-8"))
		}
		i += n
	}
	return nil
}

// newResolver parses source into rules, whose bodies are not compiled yet. exact selects LanguageExact.
func newResolver(source []byte, exact bool) (*Resolver, error) {
	if err := checkText(source); err != nil {
		return nil, err
	}
	rules, err := parse(source, exact)
	if err != nil {
		return nil, programError(source, "", err)
	}
	r := &Resolver{source: slices.Clone(source), rules: rules, byName: make(map[ruleTarget]*Rule, len(rules))}
	for _, rule := range rules {
		r.byName[rule.scope()] = rule
	}
	return r, nil
}

// check validates a rule by preparing its statement.
func (s *Session) check(rule *Rule) (err error) {
	defer s.recoverPanic(rule, ErrProgram, &err)
	if err := s.open(context.Background()); err != nil {
		return err
	}
	_, err = s.prepare(rule)
	return err
}

// Rule returns the most specific rule for a field of a table. It tries TABLE.FIELD, then TABLE.*, then
// *.FIELD, and then the rule for all cells. It returns false if no rule applies.
func (r *Resolver) Rule(table, field string) (*Rule, bool) {
	return r.rule([]string{table}, []string{field}, false)
}

// rule is like Rule, for a table and a field that each have several names. Earlier names take precedence.
func (r *Resolver) rule(tables, names []string, broken bool) (*Rule, bool) {
	for _, table := range append(slices.Clip(tables), "") {
		for _, name := range append(slices.Clip(names), "") {
			if rule, ok := r.byName[ruleTarget{table, name, broken}]; ok {
				return rule, true
			}
		}
	}
	return nil, false
}

// NewSession returns a session to run the resolver in. It costs nothing until the first
// Resolve.
func (r *Resolver) NewSession() *Session { return r.session(memoryBytes) }

func (r *Resolver) errorAt(rule *Rule, offset int, err error, detail string, args ...any) *Error {
	e := &Error{Rule: rule.target, Err: err, Detail: fmt.Sprintf(detail, args...)}
	e.Line, e.Column = position(r.source, offset)
	return e
}
