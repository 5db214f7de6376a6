// Package pgdefine runs Postgres' statements that change definitions: CREATE, ALTER, DROP, TRUNCATE and
// COMMENT. They become ordinary changes of schemas and rows, in the form that package pgschema reads.
//
// A statement that fails may have written some of its changes, so its transaction has to be rolled back.
// Inside the package, code panics at its first error, and Run recovers and returns that error.
package pgdefine

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
)

// The SQLSTATEs that only CREATE, ALTER, DROP and similar statements report.
const (
	codeDependents      = "2BP01"
	codeNoSchema        = "3F000"
	codeDuplicateColumn = pgparse.CodeDuplicateColumn
	codeDuplicateObject = "42710"
	codeWrongKind       = "42809"
	codeBadForeignKey   = "42830"
	codeReservedName    = "42939"
	codeDuplicateSchema = "42P06"
	codeDuplicateTable  = "42P07"
	codeBadTable        = "42P16"
	codeBadDefinition   = "42P17"
	codeWrongState      = "55000"
)

// Statement is one execution of a statement that changes definitions, such as CREATE TABLE. If its
// transaction is replayed on a later state, the same Statement value is run again.
type Statement struct {
	*pgparse.Definition
	// Options returns the options for a statement that reads the state in ctx.
	Options func(ctx context.Context, w *sqledit.Workspace) pgtable.Options
	Notice  func(text string)

	counters map[string]string // counters of new sequences, by name; a replay reuses them to draw the same values
}

// runner holds the state of one run of a Statement.
type runner struct {
	*Statement
	ctx   context.Context
	w     *sqledit.Workspace
	count uint64 // number of rows inserted by CREATE TABLE AS, or dropped

	known     *pgschema.Database // the last result of definitions
	knownRoot object.Hash        // its state
}

func check(err error) {
	if err != nil {
		panic(pgparse.Failure{Err: err})
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func fail(code, format string, args ...any) { check(pgparse.Errorf(code, format, args...)) }

// catchFailure calls fn, and returns the error with which fn panics through check, or nil.
func catchFailure(fn func()) (err error) {
	defer pgparse.Catch(&err)
	fn()
	return nil
}

// Run runs the statement. It must be called from an sqledit.Step that has Defines set. It returns the number
// of rows that CREATE TABLE AS inserted.
func (s *Statement) Run(ctx context.Context, w *sqledit.Workspace) (uint64, error) {
	r := &runner{Statement: s, ctx: ctx, w: w}
	err := catchFailure(func() { r.run(s.Definition) })
	return r.count, err
}

func (r *runner) run(d *pgparse.Definition) {
	switch c := d.Command.(type) {
	case *pgparse.CreateTable:
		r.createTable(c)
	case *pgparse.AlterTable:
		r.alterTable(c)
	case *pgparse.CreateIndex:
		r.createIndex(c)
	case *pgparse.CreateView:
		r.createView(c)
	case *pgparse.DefineSequence:
		r.defineSequence(c)
	case *pgparse.CreateEnum:
		r.createEnum(c)
	case *pgparse.AlterEnum:
		r.alterEnum(c)
	case *pgparse.CreateObject:
		r.createObject(c)
	case *pgparse.Rename:
		r.rename(c)
	case *pgparse.Drop:
		r.drop(c)
	case *pgparse.Truncate:
		r.truncate(c)
	case *pgparse.Comment:
		r.comment(c)
	case *pgparse.Block:
		r.runBlock(c)
	}
}

func (r *runner) runBlock(b *pgparse.Block) {
	conditions := map[string]string{
		codeDuplicateObject: "duplicate_object", codeDuplicateTable: "duplicate_table", codeDuplicateColumn: "duplicate_column",
		codeDuplicateSchema: "duplicate_schema", pgparse.CodeUndefinedObject: "undefined_object",
		pgparse.CodeUndefinedTable: "undefined_table", pgparse.CodeUndefinedColumn: "undefined_column",
	}
	for _, name := range b.Ignored {
		if !strings.HasPrefix(name, "duplicate_") && !strings.HasPrefix(name, "undefined_") {
			check(pgparse.Unsupported("EXCEPTION WHEN %s", name))
		}
	}
	err := r.w.Try(func() error {
		return catchFailure(func() {
			for _, d := range b.Definitions {
				r.run(d)
			}
		})
	})
	if coded, ok := errors.AsType[*pgparse.Error](err); !ok || !slices.Contains(b.Ignored, conditions[coded.Code]) {
		check(err)
	}
}

func (r *runner) notice(text string) {
	if !r.w.IsReplay {
		r.Notice(text)
	}
}

// failOrSkip fails with the given error. If isTolerant is set, as for IF EXISTS or IF NOT EXISTS, it only
// sends a notice.
func (r *runner) failOrSkip(isTolerant bool, code, format string, args ...any) {
	err := pgparse.Errorf(code, format, args...)
	if !isTolerant {
		check(err)
	}
	r.notice(err.Message + ", skipping")
}

// definitions returns the definitions with all changes so far.
func (r *runner) definitions() *pgschema.Database {
	if root := must(r.w.Script.State()).Tree.Root(); r.known == nil || root != r.knownRoot {
		r.known, r.knownRoot = pgschema.Open(must(r.w.Latest(r.ctx)), r.w.Source), root
	}
	return r.known
}

// withRows calls fn with a [pgtable.Database] through which fn can read the tables' current rows.
func (r *runner) withRows(fn func(db *pgtable.Database)) {
	ctx := must(r.w.Latest(r.ctx))
	db := pgtable.Open(ctx, r.w, r.Options(ctx, r.w))
	defer db.Close()
	fn(db)
}

// query runs a statement, and calls fn with each row of its result.
func (r *runner) query(sql string, fn func(row []pgtype.Value)) {
	r.withRows(func(db *pgtable.Database) {
		must(must(db.CompileSQL(sql)).Run(nil, func(row []pgtype.Value) error {
			return catchFailure(func() { fn(row) })
		}))
	})
}

// hasRow reports whether a row of a table meets a condition.
func (r *runner) hasRow(tableName, condition string) (found bool) {
	r.query("SELECT 1 FROM "+lexer.Quote(tableName)+" WHERE "+condition+" LIMIT 1", func([]pgtype.Value) { found = true })
	return found
}

func storedName(n pgparse.ObjectName) string { return pgschema.StoredName(n.Schema, n.Name) }

// splitName returns the schema and the name of an object, given its stored name.
func (r *runner) splitName(stored string) pgparse.ObjectName {
	schema, name, err := r.definitions().SplitName(stored)
	check(err)
	return pgparse.ObjectName{Schema: schema, Name: name}
}

// The kinds of relations, as statements name them.
const (
	tableKind    = "table"
	viewKind     = "view"
	indexKind    = "index"
	sequenceKind = "sequence"
)

// relation is an object that occupies a name in a schema: a table, view, index or sequence.
type relation struct {
	kind  string
	table *pgschema.Table // the table of an index
}

// eachRelation calls fn with all relations of d and their stored names.
func eachRelation(d *pgschema.Database, fn func(string, relation)) {
	for _, t := range must(d.Tables()) {
		schema, _, err := d.SplitName(t.Name)
		check(err)
		for name := range t.IndexNames {
			fn(pgschema.StoredName(schema, name), relation{indexKind, t})
		}
	}
	for _, s := range must(d.Sequences()) {
		fn(s.Name, relation{kind: sequenceKind})
	}
	for _, v := range must(d.Views()) {
		fn(v.Name, relation{kind: viewKind})
	}
	for _, t := range must(d.Tables()) {
		fn(t.Name, relation{kind: tableKind})
	}
}

// relation returns the relation with a stored name. Its kind is empty if there is none.
func (r *runner) relation(stored string) (found relation) {
	eachRelation(must(r.definitions().Naming(stored)), func(name string, each relation) {
		if name == stored {
			found = each
		}
	})
	return found
}

// find returns the stored name of a relation of the given kind. If the relation does not exist, it fails, or
// returns "" if isTolerant is set.
func (r *runner) find(kind string, n pgparse.ObjectName, isTolerant bool) string {
	name := storedName(n)
	if kind == tableKind {
		var t *pgschema.Table
		r.withRows(func(db *pgtable.Database) { t = must(db.Definition(name)) })
		if t != nil {
			return t.Name
		}
	}
	switch found := r.relation(name).kind; {
	case found == kind:
		return name
	case found != "":
		fail(codeWrongKind, "%q is not of the kind %s", n.Name, kind)
	case kind == indexKind:
		r.failOrSkip(isTolerant, pgparse.CodeUndefinedObject, "index %q does not exist", n.Name)
	default:
		r.failOrSkip(isTolerant, pgparse.CodeUndefinedTable, "%s %q does not exist", kind, name)
	}
	return ""
}

// checkSchema fails unless the schema of a new object exists.
func (r *runner) checkSchema(n pgparse.ObjectName) {
	if schema := cmp.Or(n.Schema, pgschema.Public); schema == "information_schema" || !r.hasObject(pgschema.SchemaObject, schema) {
		fail(codeNoSchema, "schema %q does not exist", schema)
	}
}

// checkNameIsFree reports whether a new relation can have the name n. If a relation has that name, it fails,
// or returns false if isTolerant is set.
func (r *runner) checkNameIsFree(n pgparse.ObjectName, isTolerant bool) bool {
	r.checkSchema(n)
	name := storedName(n)
	if r.relation(name).kind != "" {
		r.failOrSkip(isTolerant, codeDuplicateTable, "relation %q already exists", n.Name)
		return false
	}
	if r.enum(name) != nil {
		fail(codeDuplicateObject, "type %q already exists", n.Name)
	}
	if strings.HasPrefix(name, "aergo_") || strings.HasPrefix(name, "aergo.") {
		fail(codeReservedName, "the name %s is reserved for aergo's own tables", name)
	}
	check(rowkey.CheckTable(name))
	return true
}
