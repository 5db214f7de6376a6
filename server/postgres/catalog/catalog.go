// Package catalog supplies pg_catalog and information_schema to the queries of a Postgres client, with the
// functions that describe the session and its tables, and those of sequences.
//
// The catalog is that of Postgres 15 with one role, the user. It shows the tables that the connection may
// read. It is built anew for each statement, and only as far as the statement needs it. It stores nothing in
// a repository and is read-only. No query is recognized by its text.
package catalog

import (
	"cmp"
	"context"

	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
)

// Session is what the catalog knows of a connection.
type Session struct {
	User, Database string
	PID            uint32
	ReadOnly       bool
	// Databases returns those that the user may open. If it is nil, there is only this one.
	Databases func(ctx context.Context) ([]string, error)
	// MayWrite fails if the session may not move a sequence now. If it is nil, ReadOnly decides.
	MayWrite func(ctx context.Context) error
	// Notice sends the client a notice. It may be nil.
	Notice func(message string)

	Setting    func(name string) (string, bool)
	Settings   func() map[string]string
	SetSetting func(name, value string, local bool) error
}

// Catalog serves one connection, in one goroutine.
type Catalog struct {
	session Session
	system  []*relation // nil until a query needs them

	current     map[string]int64 // the session's last value of each sequence, by its counter
	lastCounter string           // from which the session has last drawn a value
}

// New returns the catalog of a connection. It reads nothing yet.
func New(s Session) *Catalog { return &Catalog{session: s, current: map[string]int64{}} }

// Database is the catalog as one statement sees it. It implements pgquery.Catalog and pgtype.Catalog.
type Database struct {
	*Catalog
	ctx         context.Context
	workspace   *sqledit.Workspace
	definitions *pgschema.Database

	functions map[string]*pgtype.Function // nil until one is looked for
	procs     []procedure                 // likewise
	callable  []function                  // likewise
	spaces    []namespace                 // likewise
	made      map[*relation][][]any
	counted   map[int64]pgschema.OwnedSequence // the sequences that were found by name, by OID

	isRead  bool
	tables  []*relation          // the user's tables, views and sequences
	objects map[int64]any        // relations and constraints, by their OIDs
	taken   map[string]*relation // the user's relations, by their stored names
	failed  error                // the first error in reading the repository
}

// Open returns the catalog of the state that a workspace has in ctx. It reads nothing yet.
func (c *Catalog) Open(ctx context.Context, w *sqledit.Workspace) *Database {
	return &Database{
		Catalog: c, ctx: ctx, workspace: w, definitions: pgschema.Open(ctx, w.Source),
		made: map[*relation][][]any{}, counted: map[int64]pgschema.OwnedSequence{},
	}
}

// fail remembers an error, with which the statement ends.
func (d *Database) fail(err error) { d.failed = cmp.Or(d.failed, err) }
