package pgparse

// Definition is a DDL statement, such as CREATE, ALTER or DROP. Its field Command holds one of the statement
// types that this file declares.
type Definition struct {
	Tag     string    // the command tag that the server reports, such as CREATE TABLE
	Command any       // nil for a statement that has no effect here, such as OWNER TO
	Tables  []*Source // the tables that its queries and LIKE name
}

// Subjects returns the names of the objects that the statement creates, changes or drops. For CREATE INDEX,
// that is the table.
func (d *Definition) Subjects() (names []*ObjectName) {
	var list []ObjectName
	switch c := d.Command.(type) {
	case *CreateTable:
		return []*ObjectName{&c.Name}
	case *AlterTable:
		return []*ObjectName{&c.Name}
	case *CreateView:
		return []*ObjectName{&c.Name}
	case *DefineSequence:
		return []*ObjectName{&c.Name}
	case *CreateEnum:
		return []*ObjectName{&c.Name}
	case *Rename:
		return []*ObjectName{&c.Name}
	case *Comment:
		return []*ObjectName{&c.Name}
	case *CreateIndex:
		return []*ObjectName{&c.Table}
	case *Drop:
		list = c.Names
	case *Truncate:
		list = c.Names
	}
	for i := range list {
		names = append(names, &list[i])
	}
	return names
}

// ObjectName is the name of a table or of another object. Schema is empty if none is written.
type ObjectName struct{ Schema, Name string }

// Expression is an expression with its source.
type Expression struct {
	*Expr
	Source string
}

// CreateTable is CREATE TABLE.
type CreateTable struct {
	Name        ObjectName
	IfNotExists bool
	Columns     []*ColumnDefinition
	Constraints []*Constraint // includes the column constraints
	Like        *Like         // only for a temporary table
	OnCommit    string        // drop, delete or empty

	// The remaining fields are for CREATE TABLE AS.
	Query       *Query
	ColumnNames []string
	HasNoData   bool
}

// TemporarySchema is the schema of temporary tables. CREATE TEMP TABLE t creates pg_temp.t.
const TemporarySchema = "pg_temp"

// Like is the clause LIKE, at the start of a table's columns.
type Like struct {
	Table     *Source
	Including map[string]bool // by the lower-case word after INCLUDING
}

// ColumnDefinition is a new column.
type ColumnDefinition struct {
	Name      string
	Type      *Type
	NotNull   bool
	Default   *Expression
	Generated *Expression
	Identity  *Identity
}

// Identity is GENERATED ... AS IDENTITY.
type Identity struct {
	IsAlways bool
	SequenceOptions
}

// Constraint is a constraint that a statement defines: a primary key, unique key, foreign key or check.
type Constraint struct {
	Name     string
	Kind     string // as in pg_constraint: p, u, f or c
	Columns  []string
	Check    *Expression
	Index    string // after USING INDEX
	Included []string

	Table              ObjectName // the table that a foreign key refers to
	Key                []string
	OnDelete, OnUpdate string // in upper case; empty for NO ACTION

	IsDeferrable, IsDeferred bool
}

// AlterTable is ALTER TABLE, except for renaming the table.
type AlterTable struct {
	Name     ObjectName
	IfExists bool
	Actions  []*Action
}

// ActionKind is the kind of an Action. The comment on each constant lists the fields of Action that it uses.
type ActionKind uint8

// The actions of ALTER TABLE.
const (
	NoChange         ActionKind = iota
	AddColumn                   // Column and Constraints
	DropColumn                  // Name
	RenameColumn                // Name and To
	SetType                     // Name, Type and perhaps Value
	SetDefault                  // Name, and Value unless the default is dropped
	SetNotNull                  // Name
	DropNotNull                 // Name
	AddIdentity                 // Name and Identity
	SetIdentity                 // Name, and To or Identity
	DropIdentity                // Name
	AddConstraint               // Constraints
	DropConstraint              // Name
	RenameConstraint            // Name and To
	CheckConstraint             // Name
)

// Action is one action of ALTER TABLE.
type Action struct {
	Kind        ActionKind
	Name, To    string
	Column      *ColumnDefinition
	Constraints []*Constraint
	Type        *Type
	Value       *Expression
	Identity    *Identity
	IsTolerant  bool // IF EXISTS or IF NOT EXISTS
	Cascades    bool
}

// CreateIndex is CREATE INDEX.
type CreateIndex struct {
	Name                  string // may be empty
	Table                 ObjectName
	IsUnique, IfNotExists bool
	Method                string // empty for btree
	Elements              []IndexElement
	Included              []string
	Where                 *Expression
}

// IndexElement is a column or an expression of an index.
type IndexElement struct {
	Value   *Expression
	Options string // the operator class and the sort order, as Postgres shows them
}

// CreateView is CREATE VIEW.
type CreateView struct {
	Name                  ObjectName
	Replaces, IfNotExists bool
	Columns               []string
	Query                 *Query
	Source                string
}

// DefineSequence is CREATE SEQUENCE or ALTER SEQUENCE.
type DefineSequence struct {
	Name              ObjectName
	IsNew, IsTolerant bool
	SequenceOptions
}

// SequenceOptions holds the options of a sequence. Omitted options are nil or false.
type SequenceOptions struct {
	SequenceName               ObjectName
	Type                       *Type
	Increment, Min, Max, Start *int64
	HasNoMin, HasNoMax         bool
	Cycles                     *bool
	Restarts                   bool
	RestartAt                  *int64
	Owner                      []string // OWNED BY: the parts of a column's name, or only "none"
}

// CreateEnum is CREATE TYPE ... AS ENUM.
type CreateEnum struct {
	Name   ObjectName
	Labels []string
}

// AlterEnum is ALTER TYPE ... ADD VALUE or RENAME VALUE.
type AlterEnum struct {
	Name        ObjectName
	Label       string // the new label
	Place       Place
	Other       *string // the label that Place refers to; nil for the end of the list
	IfNotExists bool
}

// Place is the position of a new enum label, relative to AlterEnum.Other.
type Place uint8

// The positions of a new enum label, relative to an existing label.
const (
	BeforeLabel Place = iota
	AfterLabel
	InsteadOfLabel
)

// CreateObject is CREATE SCHEMA or CREATE EXTENSION.
type CreateObject struct {
	Kind        string // schema or extension
	Name        ObjectName
	IfNotExists bool
}

// Rename is ALTER ... RENAME TO.
type Rename struct {
	Kind     string // table, index, sequence, view or type
	Name     ObjectName
	To       string
	IfExists bool
}

// Drop is a DROP statement.
type Drop struct {
	Kind               string // table, index, view, sequence, schema, extension or type
	Names              []ObjectName
	IfExists, Cascades bool
}

// Truncate is a TRUNCATE statement.
type Truncate struct {
	Names              []ObjectName
	Restarts, Cascades bool
}

// Comment is COMMENT ON.
type Comment struct {
	Kind string
	Name ObjectName
	Part string // the column or the constraint
	Text string
}

// Block is a DO statement whose body contains only definitions, such as CREATE TYPE. Migration tools write
// such a statement in order to ignore an error.
type Block struct {
	Definitions []*Definition
	Ignored     []string // the conditions after EXCEPTION WHEN
}
