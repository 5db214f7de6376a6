// Package command parses the statements of Postgres that concern a connection rather than tables:
// transactions, locks, settings, cursors, procedures and COPY. It also splits scripts into statements. It
// runs nothing, and parses no other statements.
package command

import "aergo/sql/procedure"

// Command is one of the types below.
type Command interface{ isCommand() }

type (
	// Begin begins a transaction.
	Begin struct{ Modes Modes }
	// End is COMMIT or ROLLBACK.
	End struct{ Commits, Chains bool }
	// Savepoint sets a savepoint.
	Savepoint struct{ Name string }
	// Release frees a savepoint.
	Release struct{ Name string }
	// Return is ROLLBACK TO a savepoint.
	Return struct{ Name string }

	// Set gives a setting a value, or its default. Without a name it is RESET ALL.
	Set struct {
		Name, Value string
		IsDefault   bool
		IsLocal     bool
		Tag         string // SET or RESET
	}
	// SetModes sets transaction modes: for the current transaction (SET TRANSACTION) or, with ForSession, for
	// all later transactions of the session.
	SetModes struct {
		Modes      Modes
		ForSession bool
	}
	// Show asks for a setting, or for all if Name is empty.
	Show struct{ Name string }
	// Discard is the DISCARD statement. Its field holds the keyword that follows: ALL, PLANS, SEQUENCES or
	// TEMP.
	Discard struct{ What string }
	// Prepare prepares a query or a change under a name.
	Prepare struct {
		Name, Statement string
		Types           []string // types of the first parameters, as written
	}
	// Execute runs a prepared statement.
	Execute struct {
		Name      string
		Arguments []string // expressions, as written
	}
	// Deallocate drops a prepared statement, or all if Name is empty.
	Deallocate struct{ Name string }
	// AlterDatabase is ALTER DATABASE with SET or RESET.
	AlterDatabase struct {
		Name string
		Set  Set
	}
	// CreateDatabase is CREATE DATABASE, for an empty database.
	CreateDatabase struct{ Name string }
	// DropDatabase is DROP DATABASE.
	DropDatabase struct {
		Name             string
		IfExists, Forces bool
	}
	// Nothing is a statement that has no effect here, such as UNLISTEN.
	Nothing struct {
		Tag    string
		Tables []string // tables that must exist
	}
	// Constraints is SET CONSTRAINTS.
	Constraints struct {
		Names      []string // nil for all
		IsDeferred bool
	}
	// Lock is LOCK TABLE.
	Lock struct {
		Tables       []string
		StopsWriters bool // the mode is SHARE or stronger
		IsShared     bool // the mode is SHARE
		NoWait       bool
	}
	// Call calls a procedure.
	Call struct{ Procedure *procedure.Call }

	// Declare opens a cursor.
	Declare struct {
		Name, Query string
		WithHold    bool
	}
	// Fetch is FETCH, which returns rows of a cursor, or MOVE, which skips them.
	Fetch struct {
		Name  string
		Count uint64 // 0 for all
		Moves bool
	}
	// Close closes a cursor, or all if Name is empty.
	Close struct{ Name string }

	// Copy is COPY FROM STDIN or COPY TO STDOUT.
	Copy struct {
		IsFrom  bool
		Table   string   // as written; empty if there is a query
		Columns []string // nil for all
		Query   string
		Options map[string]string // keyed by lower-case name
	}
)

func (Begin) isCommand()          {}
func (End) isCommand()            {}
func (Savepoint) isCommand()      {}
func (Release) isCommand()        {}
func (Return) isCommand()         {}
func (Set) isCommand()            {}
func (SetModes) isCommand()       {}
func (Show) isCommand()           {}
func (Discard) isCommand()        {}
func (Prepare) isCommand()        {}
func (Execute) isCommand()        {}
func (Deallocate) isCommand()     {}
func (AlterDatabase) isCommand()  {}
func (CreateDatabase) isCommand() {}
func (DropDatabase) isCommand()   {}
func (Nothing) isCommand()        {}
func (Constraints) isCommand()    {}
func (Lock) isCommand()           {}
func (Call) isCommand()           {}
func (Declare) isCommand()        {}
func (Fetch) isCommand()          {}
func (Close) isCommand()          {}
func (Copy) isCommand()           {}

// Modes are the modes of a transaction. An empty field was not specified.
type Modes struct {
	Isolation string // in lower case
	ReadOnly  string // on or off
}
