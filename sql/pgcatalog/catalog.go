// Package pgcatalog supplies pg_catalog and information_schema to the queries of a Postgres client, with the
// functions that describe the session and its tables, and those of sequences.
//
// The catalog is that of Postgres 15 with one role, the user. It shows the tables that the connection may
// read. It is built only as far as statements need it, and kept until a definition changes. It stores nothing
// in a repository and is read-only. No query is recognized by its text.
package pgcatalog

import (
	"cmp"
	"context"

	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
)

// Session describes the connection that a Catalog serves.
type Session struct {
	User, Database string
	Login          string // the name that the client gave, which need not be User
	PID            uint32
	ReadOnly       bool
	// Databases lists the databases that the user may open. If it is nil, only the current database is
	// listed.
	Databases func(ctx context.Context) ([]string, error)
	// MayWrite returns an error if the session may not advance a sequence now. If it is nil, ReadOnly
	// decides.
	MayWrite func(ctx context.Context) error
	// Activities lists the connections that the user may know of. It may be nil.
	Activities func() []Activity
	// Notice sends the client a notice. It may be nil.
	Notice func(message string)

	Setting    func(name string) (string, bool)
	Settings   func() map[string]string
	SetSetting func(name, value string, local bool) error
}

// Catalog serves one connection. It is not safe for concurrent use.
type Catalog struct {
	session Session
	system  []*relation // the catalog's own relations; nil until needed

	current     map[string]int64 // the session's last value of each sequence, by its counter
	lastCounter string           // counter of the sequence that the session used last
}

// New returns the catalog of a connection. It reads nothing yet.
func New(s Session) *Catalog { return &Catalog{session: s, current: map[string]int64{}} }

// NoteDrawn records a value of a sequence for currval and lastval.
func (c *Catalog) NoteDrawn(counter string, n int64) { c.current[counter], c.lastCounter = n, counter }

// DiscardSequences forgets the values that currval and lastval return.
func (c *Catalog) DiscardSequences() {
	clear(c.current)
	c.lastCounter = ""
}

// Database is the catalog as one statement sees it. It implements pgquery.Catalog and pgtype.Catalog.
type Database struct {
	*Catalog
	ctx         context.Context
	workspace   *sqledit.Workspace
	definitions *pgschema.Database

	functions      map[string]*pgtype.Function // nil until first use
	procs          []procedure                 // nil until first use
	contractFuncs  []function                  // nil until first use
	namespaceCache []namespace                 // nil until first use
	rowCache       map[*relation]*builtRows
	sequences      map[int64]pgschema.OwnedSequence // the sequences looked up so far, by OID

	userRelations
	shared   *sharedCatalog // nil until userRelations is complete
	isLoaded bool
	err      error // the first error in reading the repository
}

// userRelations describes the objects of a repository.
type userRelations struct {
	tables       []*relation   // tables, views and sequences
	objects      map[int64]any // relations and constraints, by their OIDs
	byStoredName map[string]*relation
}

// Open returns the catalog for one statement in a workspace. It reads the repository only on demand.
func (c *Catalog) Open(ctx context.Context, w *sqledit.Workspace) *Database {
	return &Database{
		Catalog: c, ctx: ctx, workspace: w, definitions: pgschema.Open(ctx, w.Source),
		rowCache: map[*relation]*builtRows{}, sequences: map[int64]pgschema.OwnedSequence{},
	}
}

// fail records the first non-nil error, which later fails the statement.
func (d *Database) fail(err error) { d.err = cmp.Or(d.err, err) }
