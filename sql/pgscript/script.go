// Package pgscript runs scripts in Postgres' dialect for aergo sql, HTTP and Go programs. It uses the
// engine of the Postgres port.
//
// A script has no connection, so it has no cursors, locks, savepoints or temporary tables.
package pgscript

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/sql/dialect"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/procedure"
	"aergo/sql/sqledit"
	"aergo/sql/sqlquery"
	"aergo/table/migration"
)

// kind is the class of a statement.
type kind uint8

const (
	reads kind = iota
	changes
	defines
	setsZone
	begins
	commits
	rollsBack
)

// statement is a statement whose syntax has been checked. Its tree is not kept, since it is far larger than
// the text.
type statement struct {
	script, sql string
	at          int // the offset of sql in script
	batches     []lexer.Span
	kind        kind
	params      []int           // the n of each $n
	zone        string          // for setsZone
	call        *procedure.Call // set only by Split
	footprint   sqledit.Footprint
	recorded    *migration.Statement // nil unless it is from a migration that runs again
	isRepeated  bool                 // it has run in an earlier request, and gives no results now
}

func (st *statement) isWrite() bool { return st.kind != reads && st.kind != setsZone }

func (st *statement) verb() string { return strings.ToUpper(lexer.Postgres.Scan(st.sql, 0).Word) }

// IsQuery reports whether a script consists of queries only, or is invalid.
func IsQuery(sql string) bool {
	sql, _ = numberNames(sql)
	script, err := parse(sql)
	return err != nil || !slices.ContainsFunc(script, (*statement).isWrite)
}

func parse(script string) ([]*statement, error) { return parseWith(script, (*statement).classify) }

func parseWith(script string, classify func(*statement) error) (all []*statement, err error) {
	if len(script) > sqlquery.MaxBytes {
		return nil, fmt.Errorf("%w: the script has more than %d MiB", sqlquery.ErrLimit, sqlquery.MaxBytes>>20)
	}
	if pgparse.CheckEncoding(script) != nil {
		return nil, dialect.ErrorAt("", 0, "save it as UTF-8", "the script has a zero byte, or is not UTF-8")
	}
	for at := 0; at < len(script); {
		o := lexer.Postgres.Outline(script, at)
		at = o.Next
		if o.Tokens == 0 {
			continue
		}
		st := &statement{script: script, sql: script[o.From:o.To], at: o.From}
		for _, batch := range o.Batches {
			st.batches = append(st.batches, lexer.Span{From: batch.From - o.From, To: batch.To - o.From})
		}
		if err := classify(st); err != nil {
			return nil, st.explain(err)
		}
		all = append(all, st)
	}
	return all, nil
}

// classify checks the syntax of a statement, and sets its kind and its parameters.
func (st *statement) classify() error {
	switch st.verb() {
	case "BEGIN", "START", "COMMIT", "END", "ROLLBACK", "ABORT", "SET", "RESET", "SHOW", "SAVEPOINT", "RELEASE", "COPY", "LOCK",
		"DECLARE", "FETCH", "PREPARE", "EXECUTE", "DISCARD", "VACUUM", "ANALYZE":
		return st.parseCommand()
	}
	if pgparse.IsDefinition(st.sql) {
		st.kind = defines
		d, err := pgparse.ParseDefinition(st.sql)
		if err == nil && slices.ContainsFunc(d.Subjects(), func(n *pgparse.ObjectName) bool { return n.Schema == pgparse.TemporarySchema }) {
			return pgparse.Unsupported("temporary tables without a connection").WithHint("use WITH, or " + serveHint)
		}
		if err == nil {
			st.footprint = sqledit.FootprintOfDefinition(d)
		}
		return err
	}

	for tree, err := range pgparse.ParseBatches(st.sql, st.batches) {
		if err != nil {
			return err
		}
		st.footprint = sqledit.FootprintOf(tree)
		if tree.Writes {
			st.kind = changes
		}
	}
	st.scanTokens()
	return nil
}

// scanTokens sets the parameters of a statement, and marks it as a change if it advances a sequence.
func (st *statement) scanTokens() {
	previous := ""
	for t := range lexer.Postgres.Tokens(st.sql) {
		if t.Kind == lexer.Parameter {
			n, _ := strconv.Atoi(t.Text[1:]) // the parser has checked it
			st.params = append(st.params, n)
		}
		if t.Word == "(" && (previous == "nextval" || previous == "setval") {
			st.kind = changes
		}
		previous = t.Word
	}
}

// parseCommand reads a statement about the transaction or the connection.
func (st *statement) parseCommand() (err error) {
	defer pgparse.Catch(&err)
	c := pgparse.Scan(st.sql)
	switch {
	case c.Accept("begin"), c.Accept("start"):
		st.kind = begins
	case c.Accept("commit"), c.Accept("end"):
		st.kind = commits
	case c.Accept("rollback"), c.Accept("abort"):
		st.kind = rollsBack
	case c.Accept("set", "time", "zone"), c.Accept("set", "timezone", "to"), c.Accept("set", "timezone", "="):
		if c.Next().Kind == lexer.String {
			st.kind, st.zone = setsZone, c.Take().Unquoted()
		}
	}
	_ = c.Accept("work") || c.Accept("transaction")
	if st.kind == reads || c.Next().Kind != lexer.End {
		return pgparse.Errorf(pgparse.CodeUnsupported, "this %s needs a connection", st.verb()).WithHint(serveHint)
	}
	return nil
}
