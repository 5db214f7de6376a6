package resolver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/ncruces/go-sqlite3"

	"aergo/contract/lang"
	"aergo/table"
)

// Author is who made the transaction that a merge brings in.
type Author struct {
	Key   string // hex
	Name  string
	Roles []string
}

// Case is one cell that both sides have changed. Nothing in it is changed or kept.
type Case struct {
	Table string
	Key   []string // the plain forms of the key's components
	Field string   // as the rows have it
	// Schema, which may be nil, has the names by which rules know the fields of the rows.
	Schema *table.Schema
	// Base, Ours and Theirs are the encoded rows (see table), nil for none.
	Base, Ours, Theirs []byte
	Author             Author
	TimeMillis         int64 // of the transaction
	OursMillis         int64 // when ours was changed last, 0 if it was not
	// Broken says that theirs would break a rule of the table, in place of a conflict.
	Broken bool
}

// AnswerKind is what a rule answers.
type AnswerKind uint8

// The answers.
const (
	AnswerValue   AnswerKind = iota // the cell takes Value
	AnswerExclude                   // the transaction is excluded, for Reason
)

// Answer is what a rule makes of a case.
type Answer struct {
	Kind   AnswerKind
	Value  []byte // encoded, with AnswerValue; absent (see table/value) if the field goes
	Reason string // with AnswerExclude
	Steps  int    // taken, the same on every machine
}

// Session runs a resolver in an SQLite of its own, which the first Resolve starts. It is
// not safe for concurrent use.
type Session struct {
	resolver    *Resolver
	memoryBytes int64
	conn        *sqlite3.Conn
	statements  []*sqlite3.Stmt
	fuel        fuel

	// Of the case at hand.
	now         *Case
	steps       int // allowed
	spent       int // by functions of this package, in steps
	lengthBytes int // of the longest value allowed
	limitBytes  int // that SQLite knows
	ending      *earlyAnswer
	scratch     []byte
	bound       []datum
	values      []lang.Value // that a rule in the language of contracts looks at

	// Of the statement at hand.
	preparing *Rule
	denied    string // by the authoriser
}

// earlyAnswer is what a function has ended a run with.
type earlyAnswer struct {
	err      error // if it is a fault
	excluded bool
	reason   string
	value    []byte
}

func (r *Resolver) session(memoryBytes int64) *Session {
	return &Session{resolver: r, memoryBytes: memoryBytes, statements: make([]*sqlite3.Stmt, len(r.rules))}
}

// fuel is what SQLite asks, as if for the end of a context, before a statement and then
// once in stepGrain steps.
type fuel struct {
	context.Context
	session *Session
	asked   int
}

func (f *fuel) Err() error {
	if err := f.Context.Err(); err != nil {
		return err
	}
	f.asked++
	if s := f.session; s.now != nil && (f.asked-1)*stepGrain+s.spent > s.steps {
		return ErrSteps
	}
	return nil
}

// end ends the run with an answer.
func (s *Session) end(ctx sqlite3.Context, e earlyAnswer) {
	if s.ending == nil {
		s.ending = &e
	}
	ctx.ResultError(sqlite3.ABORT)
}

// stop ends the run with a fault.
func (s *Session) stop(ctx sqlite3.Context, err error, detail string) {
	s.end(ctx, earlyAnswer{err: err, reason: detail})
}

// Close ends the session's SQLite, if it has begun. The session may be used again.
func (s *Session) Close() (err error) {
	conn := s.conn
	if conn == nil {
		return nil
	}
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("sqlite: %v", r)
		}
	}()
	statements := s.statements
	s.conn, s.statements = nil, make([]*sqlite3.Stmt, len(statements))
	for _, st := range statements {
		err = errors.Join(err, st.Close())
	}
	return errors.Join(err, conn.Close())
}

// recoverPanic turns a panic of SQLite, which is out of memory or out of its stack then, into an
// error of a kind, and drops what is left of it.
func (s *Session) recoverPanic(rule *Rule, kind error, err *error) {
	r := recover()
	if r == nil {
		return
	}
	_ = s.Close() // it may be beyond closing
	*err = s.resolver.errorAt(rule, rule.offset, kind, "SQLite ran out of memory")
}

// open starts SQLite with nothing in it, and takes away what no rule needs.
func (s *Session) open(ctx context.Context) error {
	if s.conn != nil {
		return nil
	}
	conn, err := sqlite3.OpenContext(sqlite3.WithMaxMemory(ctx, s.memoryBytes), ":memory:")
	if err != nil {
		return fmt.Errorf("sqlite: %w", err)
	}
	s.conn = conn
	for _, l := range []struct {
		limit sqlite3.LimitCategory
		to    int
	}{
		{sqlite3.LIMIT_SQL_LENGTH, 2 * MaxSourceBytes},
		{sqlite3.LIMIT_EXPR_DEPTH, maxDepth},
		{sqlite3.LIMIT_COMPOUND_SELECT, maxCompound},
		{sqlite3.LIMIT_COLUMN, maxColumns},
		{sqlite3.LIMIT_FUNCTION_ARG, maxArguments},
		{sqlite3.LIMIT_VARIABLE_NUMBER, maxRefs},
		{sqlite3.LIMIT_ATTACHED, 0},
		{sqlite3.LIMIT_WORKER_THREADS, 0},
		{sqlite3.LIMIT_TRIGGER_DEPTH, 0},
	} {
		conn.Limit(l.limit, l.to)
	}
	s.limitBytes = -1
	if err = conn.Exec("PRAGMA temp_store = MEMORY"); err == nil {
		_, err = conn.Config(sqlite3.DBCONFIG_DEFENSIVE, true)
	}
	if err == nil {
		// Plans do not look at parameters, or SQLite would prepare again when these change.
		_, err = conn.Config(sqlite3.DBCONFIG_ENABLE_QPSG, true)
	}
	if err == nil {
		err = s.register()
	}
	if err == nil {
		// Once and for all: SQLite prepares every statement again after another authoriser.
		err = conn.SetAuthorizer(s.authorise)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("sqlite: %w", err), s.Close())
	}
	s.fuel = fuel{Context: context.Background(), session: s}
	conn.SetInterrupt(&s.fuel)
	return nil
}

// prepare returns the statement of a rule.
func (s *Session) prepare(rule *Rule) (*sqlite3.Stmt, error) {
	s.denied, s.preparing = "", rule
	if st := s.statements[rule.pos]; st != nil {
		return st, nil
	}
	s.setLengthLimit(2 * MaxSourceBytes)
	st, rest, err := s.conn.PrepareFlags(rule.text, sqlite3.PREPARE_PERSISTENT)
	switch {
	case err != nil:
		return nil, s.programError(rule, err)
	case st == nil || strings.TrimSpace(rest) != "" || st.ColumnCount() != 1 || !st.ReadOnly():
		return nil, errors.Join(s.resolver.errorAt(rule, rule.offset, ErrProgram,
			"a rule must be one expression, or a SELECT of one column"),
			st.Close())
	}
	s.statements[rule.pos] = st
	return st, nil
}

// authorise lets a statement select, call what is on the list, and read what it made
// itself and the elements of JSON.
func (s *Session) authorise(action sqlite3.AuthorizerActionCode, name, function, _, _ string) sqlite3.AuthorizerReturnCode {
	switch action {
	case sqlite3.AUTH_SELECT, sqlite3.AUTH_RECURSIVE:
		return sqlite3.AUTH_OK
	case sqlite3.AUTH_FUNCTION:
		if allowedFunction(strings.ToLower(function)) {
			return sqlite3.AUTH_OK
		}
		name = function
	case sqlite3.AUTH_READ:
		lower := strings.ToLower(name)
		if _, known := originOf(lower); known || lower == "json_each" || slices.Contains(s.preparing.common, lower) {
			return sqlite3.AUTH_OK
		}
	}
	s.denied = name
	return sqlite3.AUTH_DENY
}

// programError places an error of SQLite about a statement in the source.
func (s *Session) programError(rule *Rule, err error) error {
	if s.denied != "" {
		at := rule.offset
		for _, t := range rule.body {
			if strings.EqualFold(t.text(s.resolver.source), s.denied) {
				at = t.start
				break
			}
		}
		return s.resolver.errorAt(rule, at, ErrProgram, "a rule may not use %s", s.denied)
	}
	at, end := rule.offset, rule.body[len(rule.body)-1].end
	var e *sqlite3.Error
	if errors.As(err, &e) && e.SQL() != "" {
		at = max(len(rule.text)-len(e.SQL())-rule.shift, rule.offset)
	}
	if at >= end {
		return s.resolver.errorAt(rule, end, ErrProgram, "unexpected end of the rule")
	}
	detail := plainError(err)
	if name, ok := strings.CutPrefix(detail, "no such column: "); ok {
		detail += ": to read a column, write ours." + name + ", theirs." + name + " or base." + name
	}
	return s.resolver.errorAt(rule, at, ErrProgram, "%s", detail)
}

// plainError returns what SQLite says, without its name.
func plainError(err error) string {
	return strings.TrimPrefix(strings.TrimPrefix(err.Error(), "sqlite3: "), "SQL logic error: ")
}

// setLengthLimit tells SQLite the length of the longest value.
func (s *Session) setLengthLimit(lengthBytes int) {
	if s.limitBytes != lengthBytes {
		s.conn.Limit(sqlite3.LIMIT_LENGTH, lengthBytes)
		s.limitBytes = lengthBytes
	}
}

// Resolve answers a case by the rule for its cell. It fails with ErrNoRule, with an *Error
// if the rule does, and with the context's error when that ends. The answer depends on the
// resolver and the case alone.
func (s *Session) Resolve(ctx context.Context, c *Case) (answer Answer, err error) {
	tables := []string{c.Table}
	if c.Schema != nil && c.Schema.Name != "" {
		tables = []string{c.Schema.Name, c.Table}
	}
	rule, ok := s.resolver.rule(tables, c.Schema.Names(c.Field), c.Broken)
	if !ok {
		return Answer{}, fmt.Errorf("%s.%s: %w", c.Table, c.Field, ErrNoRule)
	}
	if err := ctx.Err(); err != nil {
		return Answer{}, err
	}
	if rule.builtin != "" {
		enc, err := rule.builtin.resolve(c)
		if err != nil {
			return Answer{}, s.resolver.errorAt(rule, rule.offset, ErrRun, "%v", err)
		}
		return Answer{Value: enc, Steps: builtinSteps}, nil
	}
	if rule.formula != nil {
		return s.runFormula(rule, c)
	}
	defer s.recoverPanic(rule, ErrSize, &err)
	s.now, s.spent, s.ending, s.scratch = nil, 0, nil, s.scratch[:0]
	if err := s.open(ctx); err != nil {
		return Answer{}, err
	}
	st, err := s.prepare(rule)
	if err != nil {
		return Answer{}, err
	}
	s.now = c
	s.fuel = fuel{Context: ctx, session: s}
	sides, err := s.bind(st, rule)
	if err == nil {
		answer, err = s.run(ctx, st, rule, sides)
	}
	s.now, s.fuel.Context = nil, context.Background()
	return answer, err
}

// run steps a statement and reads its answer.
func (s *Session) run(ctx context.Context, st *sqlite3.Stmt, rule *Rule, sides cells) (Answer, error) {
	row := st.Step()
	err := st.Err()
	var d datum
	float := false
	if row {
		switch d.typ = st.ColumnType(0); d.typ {
		case sqlite3.INTEGER:
			d.integer = st.ColumnInt64(0)
		case sqlite3.TEXT:
			d.bytes = bytes.Clone(st.ColumnRawText(0))
		case sqlite3.BLOB:
			d.bytes = bytes.Clone(st.ColumnRawBlob(0))
		case sqlite3.FLOAT:
			float = true
			d.bytes = strconv.AppendFloat(nil, st.ColumnFloat(0), 'g', -1, 64)
		}
	}
	_ = st.Reset() // says again what Step has said
	steps := st.Status(sqlite3.STMTSTATUS_VM_STEP, true) + s.spent
	if err := ctx.Err(); err != nil {
		return Answer{}, err
	}
	fail := func(kind error, detail string, args ...any) (Answer, error) {
		e := s.resolver.errorAt(rule, rule.offset, kind, detail, args...)
		e.Steps = steps
		return Answer{}, e
	}
	end := s.ending
	switch {
	case end != nil && errors.Is(end.err, ErrSteps), steps > s.steps, errors.Is(err, sqlite3.INTERRUPT):
		return fail(ErrSteps, "the limit for one conflict is %d steps", s.steps)
	case end != nil && end.err != nil:
		return fail(end.err, "%s", end.reason)
	case end != nil && end.excluded:
		return Answer{Kind: AnswerExclude, Reason: end.reason, Steps: steps}, nil
	case end != nil:
		return Answer{Value: end.value, Steps: steps}, nil
	case errors.Is(err, sqlite3.TOOBIG):
		return fail(ErrSize, "a value exceeds the limit of %d bytes for this conflict", s.lengthBytes)
	case err != nil:
		return fail(ErrRun, "%s", plainError(err))
	case !row:
		return fail(ErrAnswer, "the SELECT returned no row")
	case float:
		return fail(ErrAnswer, "%s is floating point: for decimals and integers beyond 64 bits, use decimal_add, decimal_sub or decimal_mul",
			d.bytes)
	}
	seen := [3]datum{datumOf(sides.ours, &s.scratch), datumOf(sides.theirs, &s.scratch), datumOf(sides.base, &s.scratch)}
	enc, err := answerOf(d, sides.ours, sides.theirs, sides.base, seen)
	if err != nil {
		return fail(ErrAnswer, "%v", err)
	}
	return Answer{Value: enc, Steps: steps}, nil
}
