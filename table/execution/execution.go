// Package execution defines the interface between the block executor and a runtime. A runtime declares which
// state a transaction may access, runs it on a View that is confined to that state, and returns an Outcome.
// The executor schedules the transactions, checks their accesses and applies their effects.
//
// A runtime is a pure function of a transaction and a view. It keeps nothing but caches, reads no clock and
// never writes: its effects are data, which the executor applies if the verdict allows. Packages table and
// contract/vm implement runtimes. Signing, ordering, scheduling and storage belong to package branch.
package execution

import (
	"errors"

	"aergo/repo/object"
)

// ErrUndeclared is wrapped by a View when a transaction reads state that is not in its access list. It
// indicates a bug in the runtime or an invalid block, and never becomes a verdict.
var ErrUndeclared = errors.New("access outside the declared list")

// Part is the kind of unit that an [Access] refers to. A unit is a piece of the state, such as a row or a
// field; transactions can conflict only if they access the same unit.
type Part uint8

// The parts of the state that an access can name. A write of one field also declares an access to the whole
// row (PartRow) in the mode Delta, so that it conflicts with reads and writes of the whole row but not with
// writes of other fields.
const (
	PartExistence Part = iota // whether the row exists
	PartRow                   // all fields of the row together
	PartField                 // one field, or a sub-unit of one (see Access.Field)
	// PartAll is the whole state, for a transaction whose accesses are known only when it runs. Such a
	// transaction runs alone, in block order, and is not restricted to a list of declared rows. Access.Key is
	// a prefix of the keys of all rows that it may change.
	PartAll
	// PartBelow is all rows whose keys begin with Access.Key, including rows that are inserted or deleted
	// meanwhile. It can only be read: a transaction that changes rows which it cannot name needs PartAll.
	PartBelow
)

// Mode is the way in which a unit of state, such as a row or a field, is accessed. Two Reads commute, and so
// do two Deltas; every other pair conflicts. A Delta and a Read of one unit by the same transaction amount to
// a Write.
type Mode uint8

// The modes of access, weakest first.
const (
	Read Mode = iota
	Delta
	Write
)

// Access declares that a transaction touches one unit of the state, such as a row or a field. A transaction
// may list a unit more than once; the executor combines the entries.
type Access struct {
	// Key is the state key of the row.
	Key  []byte
	Part Part
	// Field names the accessed field if Part is PartField. The field's name may be followed by a byte below
	// 0x20, which no name contains, and the name of a sub-unit. A sub-unit is one aspect of the field, such
	// as its type. The runtime defines its sub-units; the executor only compares their names. A sub-unit is
	// never read through the View.
	Field string
	Mode  Mode
	// IsReserved narrows PartAll to the table with the prefix Key. The transaction changes no rows outside
	// such tables, declares all its reads, and runs in parallel with those that keep out of the table.
	IsReserved bool
	// Premise tracks which state an access list was computed from. On a Read, it marks the parts of the row,
	// as of the start of the block, from which the transaction's other accesses were derived. On a Delta or
	// Write, it marks the parts that change. If an earlier transaction changes a part that a later
	// transaction's Read marks, the later access list may be stale, so the later transaction runs alone.
	Premise Dependency
	// GrowBytes is an upper bound on the bytes by which the access lengthens the row. The bounds of PartRow
	// accesses add up; of all PartField accesses to one field only the largest counts.
	//
	// If a row's size before the block plus its Growth in the block is within the state's limit, no order of
	// execution can exceed the limit. Otherwise the executor turns every PartRow access to the row into a
	// Write, and excludes a transaction whose effect does not fit with object.ReasonLimit.
	GrowBytes int
}

// Dependency says which aspects of a row, such as the rules or the columns in a table's schema, are used to
// compute access lists. It is a bit set.
type Dependency uint8

// The parts of a table's schema on which a transaction's access list can depend.
const (
	DependsOnRules   Dependency = 1 << iota // the table's rules
	DependsOnColumns                        // the columns and the key
	DependsOnAll     = DependsOnRules | DependsOnColumns
)

// View is the state as a transaction sees it. Everything that it returns is immutable, and valid while the
// block runs. Reading a row, or a part of a row, outside the transaction's access list fails with
// ErrUndeclared. A runtime must return a View's errors unchanged.
//
// A field that is declared for a relative change such as an increment ([Delta]) may be read, but the value
// may or may not include the relative changes of other transactions. A runtime may rely only on properties
// that no such commuting change alters, such as the value's kind.
type View interface {
	Reader
	// Rows calls fn in key order for each row whose key has the prefix, until fn returns false. The
	// transaction must have declared an access with PartBelow for this prefix or for a shorter prefix. fn may
	// return a *Seek, at most once.
	Rows(prefix []byte, fn func(key, row []byte) (more bool, err error)) error
	// Identity returns the name of a key's holder in blocks of edition 1, or "" for an unknown key. signed
	// reports whether this key signed the transaction.
	Identity(key [object.PublicSize]byte) (name string, signed bool, err error)
	// Bearer returns the name of a key's holder from edition 2 on, or "" for an unknown key. untilMillis is
	// the last block time at which the key is valid: math.MaxUint64 unless it has been replaced.
	Bearer(key [object.PublicSize]byte) (name string, untilMillis uint64)
	// Administers reports whether the transaction's author is an administrator of the repository.
	Administers() bool
	// Block returns the block in which the transaction runs. Unknown fields are zero.
	Block() Block
	// Member looks up a name in the Directory as of the block's time. It returns false for an unknown name or
	// a former member. Member.IsTimed is valid in either case.
	Member(name string) (Member, bool)
	// CallSteps returns the repository's limit on the steps of a call, or 0 if it has set none.
	CallSteps() uint64
}

// Block holds the facts about its block that a transaction may read.
type Block struct {
	Height     uint64
	TimeMillis uint64 // since the Unix epoch
	Parent     object.Hash
	Lineage    object.Hash // identifies the repository
	Governor   string      // name of the governing contract
}

// Member is a person in the repository's Directory.
type Member struct {
	Key        [object.PublicSize]byte // the current key
	Roles      []string                // ascending
	Permission string                  // permission on all branches: none, read, propose, write or admin
	// IsTimed is set if the membership is limited in time, so that looking up the member may give another
	// result in another block.
	IsTimed bool
}

// Reader is the part of a View that reads single rows. All its methods are also permitted if the transaction
// has declared a [PartBelow] access to a prefix of the row's key.
type Reader interface {
	// Exists reports whether the row exists. The transaction must have declared an [Access] to the row's
	// PartExistence.
	Exists(key []byte) (bool, error)
	// Field returns the encoded value of a field (see package value), or false if the row or the field is
	// absent. It requires PartField of that name, or PartRow.
	Field(key []byte, name string) (value []byte, ok bool, err error)
	// Row returns the encoded row (see package rowcodec), or false if it is absent. It requires a Read or
	// Write of PartRow.
	Row(key []byte) (row []byte, ok bool, err error)
}

// Declarer computes the access lists of a block's transactions from the state before the block. It is safe
// for concurrent use.
type Declarer interface {
	// Declare calls add for every row or part of a row that tx may touch. That includes the data that
	// resolver, which may be nil, reads to resolve the conflicts of tx. A malformed transaction declares
	// nothing.
	Declare(tx *object.Transaction, dict any, resolver Resolver, add func(Access)) error
	// DeclareRuled calls add for each part of the state that is accessed when the row changes in ruling,
	// which a merge has computed in advance, are applied. It leaves out the changed rows themselves.
	DeclareRuled(ruling *Ruling, add func(Access)) error
}

// CallDeclarer is a Declarer that also predicts how long calls run.
type CallDeclarer interface {
	Declarer
	// DeclareCall is like Declare for a call, and returns an estimate of its steps.
	DeclareCall(tx *object.Transaction, dict any, add func(Access)) (steps uint32, err error)
}

// PlainDeclarer is a Declarer that can recognize plain transactions without decoding them fully. A
// transaction is plain if it touches a single row, and otherwise only reads the schema of the row's table. A
// plain transaction may be malformed, and then touches nothing.
type PlainDeclarer interface {
	Declarer
	// AppendRowKey appends to dst the state key of the only row that tx names. It also returns the state key
	// of that row's schema, which is immutable. If tx names no row or several, schemaKey is nil.
	AppendRowKey(dst []byte, tx *object.Transaction, dict any) (keys, schemaKey []byte)
	// PlainPremise returns the Premise with which the transactions for which AppendRowKey returns schemaKey
	// read that schema. It returns zero unless they are plain.
	PlainPremise(schemaKey []byte) Dependency
	// IsPlainEdit reports whether tx is plain although PlainPremise is zero for its table: it edits only
	// columns that no rule ties to other rows. Its premise is then DependsOnAll.
	IsPlainEdit(tx *object.Transaction, dict any) bool
}

// EffectKind is the kind of change that an Effect makes.
type EffectKind uint8

// The kinds of effect.
const (
	EffectFields EffectKind = iota // change the fields listed in Effect.Fields
	EffectPut                      // replace the row with Effect.Row
	EffectDelete                   // delete the row
)

// Effect is the change that a transaction makes to one row. A transaction has at most one effect per row.
type Effect struct {
	Key  []byte
	Kind EffectKind
	// Ensure, with EffectFields, first creates an empty row if none exists.
	Ensure bool
	// Row is the encoded new row, if Kind is EffectPut.
	Row []byte
	// Fields, with EffectFields, is sorted by name. A name has either one FieldSet, FieldUnset or FieldIncr,
	// or any number of FieldAdd and FieldRemove effects, sorted by the elements' encoding. An element that is
	// added and then removed has both effects, in that order.
	Fields []FieldEffect
	// Op is the index of the transaction's last operation that contributed to this change of the row.
	Op uint64
}

// FieldEffectKind is the kind of change that a FieldEffect makes.
type FieldEffectKind uint8

// The kinds of change to a field. The last three are deltas: they commute with other transactions' deltas on
// the same field, wherever the access lists let the transactions run in any order.
const (
	FieldSet    FieldEffectKind = iota // the field becomes Value
	FieldUnset                         // the field is removed
	FieldIncr                          // Value is added to the number in the field
	FieldAdd                           // Value is added to the set in the field
	FieldRemove                        // Value is removed from the set in the field
)

// FieldEffect is the change that a transaction makes to one field.
type FieldEffect struct {
	Name  string
	Kind  FieldEffectKind
	Value []byte // encoded; nil with FieldUnset
}

// Outcome is the result of running one transaction. It is reused for the next transaction: its contents are
// valid until Reset, except Exclusion, which the executor may keep.
type Outcome struct {
	// Verdict records whether the transaction was applied (in full or in part), a no-op, or excluded.
	Verdict object.Verdict
	// Exclusion gives the reason if Verdict is excluded or partial, and is nil otherwise. The executor fills
	// in its Index.
	Exclusion *object.Exclusion
	// Effects is empty unless the transaction was applied.
	Effects []Effect
	// CostUnits is the deterministic cost of the run.
	CostUnits uint64
	// Result is a call's encoded return value, nil for NULL, and Events are the events that it emitted. Both
	// count only if the transaction was applied.
	Result []byte
	Events []Event
	// Place locates the statement that refused a call. It is used in messages, and is not stored.
	Place SourceLine
	// Ruled is set if the transaction touches a table that has rules, or gives rules to a table.
	Ruled bool
	// Timed is set if a call has read facts about its block, so that the outcome may differ in another block.
	Timed bool
	// HasDeltas is set if the transaction contains a relative change, such as an increment, or a deletion,
	// whatever the transaction's verdict. The method Reset leaves HasDeltas unchanged; the executor clears
	// it.
	HasDeltas bool
	// Reuse tells whether a call had to run. It is a hint for scheduling, and may differ from run to run.
	Reuse Reuse
	// Memory is a buffer to which a runtime appends the bytes that Effects refer to.
	Memory []byte
}

// Reuse says how a runtime that remembers the outcomes of calls has come by an [Outcome].
type Reuse uint8

// The origins of an outcome.
const (
	NotRemembered Reuse = iota // the transaction has run, and would run again
	Remembered                 // the call has run, and need not run again on the same rows
	Reused                     // the outcome is that of an earlier run
)

// SourceLine is a line of a contract's source. Lines count from 1; 0 means unknown.
type SourceLine struct {
	Contract string
	Line     int
}

// Event is an event that a contract emitted during a call.
type Event struct {
	Contract, Name string
	Values         [][]byte // the event's encoded values
}

// Reset prepares o for the next transaction, and keeps its buffers.
func (o *Outcome) Reset() {
	o.Verdict = object.VerdictApplied
	o.Exclusion = nil
	o.Effects = o.Effects[:0]
	o.CostUnits = 0
	o.Ruled, o.Timed = false, false
	o.Result, o.Events = nil, nil
	o.Place = SourceLine{}
	o.Reuse = NotRemembered
	o.Memory = o.Memory[:0]
}

// Add appends to o an [Effect], a change to the row with the given key. The returned pointer is valid until
// the next call of Add.
func (o *Outcome) Add(key []byte, kind EffectKind) *Effect {
	if n := len(o.Effects); n < cap(o.Effects) {
		o.Effects = o.Effects[:n+1]
		fields := o.Effects[n].Fields[:0]
		o.Effects[n] = Effect{Key: key, Kind: kind, Fields: fields}
	} else {
		o.Effects = append(o.Effects, Effect{Key: key, Kind: kind})
	}
	return &o.Effects[len(o.Effects)-1]
}

// Exclude sets the verdict to excluded for the given reason, and drops the effects, result and events.
func (o *Outcome) Exclude(why object.Exclusion) {
	o.Verdict = object.VerdictExcluded
	o.Exclusion = &why
	o.Effects = o.Effects[:0]
	o.Result, o.Events = nil, nil
}
