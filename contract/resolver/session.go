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

// Author is the author of the incoming transaction in a merge.
type Author struct {
	Key   string // hex
	Name  string
	Roles []string
}

// Case is one cell that both sides have changed. Resolve neither modifies nor retains it.
type Case struct {
	Table string
	Key   []string // the plain forms of the key's components
	Field string   // the field's name in stored rows
	// Schema maps the stored fields of the rows to the names that rules use. It may be nil.
	Schema *table.Schema
	// Base, Ours and Theirs are the row in the merge base, on the target and on the source, in the encoding
	// of package table. Each is nil if the row is absent there.
	Base, Ours, Theirs []byte
	Author             Author
	TimeMillis         int64 // time of the incoming transaction
	OursMillis         int64 // time of the last change to ours, or 0
	// Broken is set if the resolver is asked not about a conflict, but about a change from the source branch
	// that would break a rule of the table.
	Broken bool
}

// AnswerKind is the kind of a rule's answer.
type AnswerKind uint8

// The ways in which a resolver's rule can decide a conflict.
const (
	AnswerValue   AnswerKind = iota // the cell takes Value
	AnswerExclude                   // the transaction is excluded, for Reason
)

// Answer is a rule's result for a [Case].
type Answer struct {
	Kind   AnswerKind
	Value  []byte // for AnswerValue: the encoded value, or absent to remove the field
	Reason string // for AnswerExclude
	Steps  int    // steps taken, the same on every machine
}

// Session runs a resolver in its own SQLite instance, which the first Resolve starts. It is not safe for
// concurrent use.
type Session struct {
	resolver    *Resolver
	memoryBytes int64
	conn        *sqlite3.Conn
	statements  []*sqlite3.Stmt
	fuel        fuel

	// The state for the [Case], usually a conflict, that is currently being resolved.
	current     *Case
	maxSteps    int // the step limit
	spent       int // steps charged by this package's functions
	lengthBytes int // the maximum length of a value
	early       *earlyAnswer
	scratch     []byte
	bound       []datum
	values      []lang.Value // the inputs of a rule in AERGOSQL

	// The state of the statement being prepared.
	preparing *Rule
	denied    string // the action that the authorizer has denied
}

// earlyAnswer is the answer or the error with which a function has ended a run.
type earlyAnswer struct {
	err      error // set if the run has failed
	excluded bool
	reason   string
	value    []byte
}

func (r *Resolver) session(memoryBytes int64) *Session {
	return &Session{resolver: r, memoryBytes: memoryBytes, statements: make([]*sqlite3.Stmt, len(r.rules))}
}

// fuel enforces the step limit. It is the context that SQLite polls for an interrupt before a statement, and
// then every stepGrain steps.
type fuel struct {
	context.Context
	session *Session
	polls   int
}

func (f *fuel) Err() error {
	if err := f.Context.Err(); err != nil {
		return err
	}
	f.polls++
	if s := f.session; s.current != nil && (f.polls-1)*stepGrain+s.spent > s.maxSteps {
		return ErrSteps
	}
	return nil
}

// end aborts the running SQL statement of a rule, and records e as the rule's answer unless an answer is
// already recorded.
func (s *Session) end(ctx sqlite3.Context, e earlyAnswer) {
	if s.early == nil {
		s.early = &e
	}
	ctx.ResultError(sqlite3.ABORT)
}

// stop ends the run with an error.
func (s *Session) stop(ctx sqlite3.Context, err error, detail string) {
	s.end(ctx, earlyAnswer{err: err, reason: detail})
}

// Close closes the session's SQLite instance, if it has been started. The session may be used again.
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

// recoverPanic converts a panic of SQLite, which means that it is out of memory or stack, to an *Error that
// wraps kind, and discards the instance.
func (s *Session) recoverPanic(rule *Rule, kind error, err *error) {
	r := recover()
	if r == nil {
		return
	}
	_ = s.Close() // closing may fail after a panic
	*err = s.resolver.errorAt(rule, rule.offset, kind, "SQLite ran out of memory")
}

// open starts SQLite with an empty database, and disables the features that rules do not need.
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
	if err = conn.Exec("PRAGMA temp_store = MEMORY"); err == nil {
		_, err = conn.Config(sqlite3.DBCONFIG_DEFENSIVE, true)
	}
	if err == nil {
		// Make query plans independent of parameters, or SQLite would prepare a statement again when they
		// change.
		_, err = conn.Config(sqlite3.DBCONFIG_ENABLE_QPSG, true)
	}
	if err == nil {
		err = s.register()
	}
	if err == nil {
		// Set the authorizer only once, because SQLite prepares every statement again whenever the authorizer
		// changes.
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
	s.conn.Limit(sqlite3.LIMIT_LENGTH, 2*MaxSourceBytes)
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

// authorise is SQLite's authorizer. It lets a statement select, call allowed functions, and read only its own
// WITH tables and the elements of JSON.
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
		if _, known := originOf(lower); known || lower == "json_each" || slices.Contains(s.preparing.commonTables, lower) {
			return sqlite3.AUTH_OK
		}
	}
	s.denied = name
	return sqlite3.AUTH_DENY
}

// programError converts an error from preparing a rule's statement to an *Error with its position in the
// source.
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
	if e, ok := errors.AsType[*sqlite3.Error](err); ok && e.SQL() != "" {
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

// plainError returns the message of an SQLite error, without the library's prefixes.
func plainError(err error) string {
	return strings.TrimPrefix(strings.TrimPrefix(err.Error(), "sqlite3: "), "SQL logic error: ")
}

// Resolve decides the [Case] c by the resolver's rule for its cell. It fails with ErrNoRule if no rule
// applies, with an *Error if the rule fails, and with the context's error if ctx is done. The answer depends
// only on the resolver and on c.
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
	s.current, s.spent, s.early, s.scratch = nil, 0, nil, s.scratch[:0]
	if err := s.open(ctx); err != nil {
		return Answer{}, err
	}
	st, err := s.prepare(rule)
	if err != nil {
		return Answer{}, err
	}
	s.current = c
	s.fuel = fuel{Context: ctx, session: s}
	if err = s.bind(st, rule); err == nil {
		answer, err = s.run(ctx, st, rule, c.sides())
	}
	s.current, s.fuel.Context = nil, context.Background()
	return answer, err
}

// run executes the SQL statement of a rule, whose parameters are already bound, and returns the rule's
// [Answer].
func (s *Session) run(ctx context.Context, st *sqlite3.Stmt, rule *Rule, sides [3][]byte) (Answer, error) {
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
	_ = st.Reset() // Reset only repeats the error of Step
	steps := st.Status(sqlite3.STMTSTATUS_VM_STEP, true) + s.spent
	if err := ctx.Err(); err != nil {
		return Answer{}, err
	}
	fail := func(kind error, detail string, args ...any) (Answer, error) {
		e := s.resolver.errorAt(rule, rule.offset, kind, detail, args...)
		e.Steps = steps
		return Answer{}, e
	}
	end := s.early
	switch {
	case end != nil && errors.Is(end.err, ErrSteps), steps > s.maxSteps, errors.Is(err, sqlite3.INTERRUPT):
		return fail(ErrSteps, "the limit for one conflict is %d steps", s.maxSteps)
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
	enc, err := answerOf(d, sides, &s.scratch)
	if err != nil {
		return fail(ErrAnswer, "%v", err)
	}
	return Answer{Value: enc, Steps: steps}, nil
}
