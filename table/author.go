package table

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/state/key"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// ErrRowExists is wrapped when an author tries to create an insert operation for a row that already exists.
var ErrRowExists = problem.New("table.row-exists", "row exists already")

// Spec is an operation as its author requests it, without preconditions.
type Spec struct {
	Code   Code
	Table  string
	Key    []key.Component // empty for a Define
	Fields []value.Field   // in any order, without duplicate names
	Unset  []string        // fields to remove, with Put and Define
	Flags  Flags
	// Whole is set if Fields are all the fields of a new row: missing fields are missing on purpose, and get
	// no defaults.
	Whole bool `json:"-"`
	// Saw holds, by column name, the values that the author saw, if the row may have changed since. Only
	// counters use it: see CounterRewriter.
	Saw []value.Field `json:",omitempty"`
	// Literal writes the fields as they are. A number in a counter column is not turned into an increment,
	// and a column definition is not split into separate attributes (see [Part]).
	Literal bool `json:",omitempty"`
	// KeepsUnits affects an amount such as "€8.00" in a column of numbers: it is stored as that text (an
	// [Exception]) and not as 8.00. It is for values from a file, because the code that read the file has
	// already removed the column's own currency symbol.
	KeepsUnits bool `json:",omitempty"`
	// IsDerived says that a value was computed from the one that it replaces, as in n = n * 2. A merge then
	// does not take an equal value of the other side for the same change.
	IsDerived bool `json:",omitempty"`
	// IsSaved says that the operation comes from comparing a saved file with its earlier version. A merge
	// then also looks at the files.
	IsSaved bool `json:",omitempty"`
	// IsCopied says that an import sets a number of an existing row. A merge counts two equal imports once.
	IsCopied bool `json:",omitempty"`
	// Update is an encoded migration.Update if the operation is on the first row of a computed UPDATE.
	Update string `json:"-"`
	// Call, if set, makes this a contract call, and the other fields are ignored. A call must be the only
	// Spec of its transaction.
	Call *Call `json:",omitempty"`
}

// SetField adds a field to s.Fields, or to s.Unset if enc is nil or absent.
func (s *Spec) SetField(name string, enc []byte) {
	if value.Absent(enc) {
		s.Unset = append(s.Unset, name)
		return
	}
	s.Fields = append(s.Fields, value.Field{Name: name, Enc: enc})
}

// Call is a call of a contract's function.
type Call struct {
	Contract, Function string
	Args               [][]byte // each argument is an encoded value
	Steps              uint64   `json:",omitempty"` // step limit; 0 for the default
	// Digest, in hexadecimal, pins the version of the function to call. If it is empty, the current version
	// is called.
	Digest string `json:",omitempty"`
}

// Draft returns the operation for s, with preconditions taken from view. A replace of a missing row becomes
// an insert, and an incr or append on a missing row gets the flag Create. Draft fails with ErrRowExists for
// an insert of an existing row, and with ErrNoRow for a del or remove on a missing row.
func Draft(view execution.Reader, s *Spec) (Op, error) {
	op, err := s.toOp()
	if err != nil {
		return Op{}, fmt.Errorf("%v: %w", s.Code, err)
	}
	if op.Flags&Force != 0 {
		return op, nil
	}
	if err := addPreconditions(&op, view); err != nil {
		return Op{}, fmt.Errorf("%v: %w", s.Code, err)
	}
	return op, nil
}

// toOp returns the operation without preconditions.
func (s *Spec) toOp() (Op, error) {
	op := Op{Code: s.Code, Flags: s.Flags, Table: s.Table}
	var err error
	if s.Code == Define {
		op.Key, err = key.Schema(s.Table)
	} else if op.Key, err = key.Row(s.Table, s.Key...); err == nil {
		_, _, op.Tuple, err = key.Split(op.Key)
	}
	if err != nil {
		return op, err
	}
	if len(s.Unset) > 0 && !s.Code.IsFieldwise() {
		return op, hint.With(errors.New("only the operations put and define can unset fields"),
			"to remove fields from a row, use the operation put; otherwise leave out the fields to unset")
	}
	op.Fields = make([]Arg, 0, len(s.Fields)+len(s.Unset))
	for _, f := range s.Fields {
		op.Fields = append(op.Fields, Arg{Name: f.Name, Value: f.Enc})
	}
	for _, name := range s.Unset {
		op.Fields = append(op.Fields, Arg{Name: name, Value: value.AppendAbsent(nil)})
	}
	slices.SortFunc(op.Fields, func(a, b Arg) int { return strings.Compare(a.Name, b.Name) })
	return op, nil
}

// addPreconditions records in op whether its row exists in view, and hashes of the values that op replaces,
// as preconditions of op.
func addPreconditions(op *Op, view execution.Reader) error {
	exists, err := view.Exists(op.Key)
	if err != nil {
		return err
	}
	switch {
	case op.Code == Insert && exists:
		return ErrRowExists
	case op.Code == Replace && !exists:
		op.Code = Insert
		return nil
	case op.Code == Del && !exists, op.Code == Remove && !exists && op.Flags&Create == 0:
		return ErrNoRow
	case op.Code.IsDelta() && !exists:
		op.Flags |= Create
		return nil
	case op.Code == Replace, op.Code == Del:
		row, _, err := view.Row(op.Key)
		op.RowSeen = rowcodec.VersionOf(row)
		return err
	case !op.Code.IsFieldwise() || !exists:
		return nil
	}
	op.SawRow = true
	for i := range op.Fields {
		arg := &op.Fields[i]
		current, _, err := view.Field(op.Key, arg.Name)
		if err != nil {
			return err
		}
		arg.Seen = operation.SeenHash(current)
	}
	return nil
}

// Author encodes transactions from the operations that their author requests (see [Spec]). It reuses its
// memory and is not safe for concurrent use.
type Author struct {
	builder *Builder
	runner  Runner
}

// NewAuthor returns an Author whose payloads refer to table and field names by their indices in names.
func NewAuthor(names Namer) *Author { return &Author{builder: NewBuilder(names)} }

// ParseWith makes a call parse instead of [ParseSchema], so that short-lived authors can share a cache.
func (a *Author) ParseWith(parse func(row []byte) (*Schema, error)) { a.runner.schemas.parser = parse }

// Follow sets the edition by whose rules a encodes transactions, and returns a. The default is edition 0.
func (a *Author) Follow(edition uint64) *Author {
	a.runner.schemas.setEdition(edition)
	return a
}

// AppendPayload appends the payload of a transaction that performs specs in order. Each operation takes its
// preconditions from view plus the effects of the operations before it; view must allow any read.
// AppendPayload returns the errors of Draft and Builder.Add, or a *RefusedError if an operation would not
// apply.
func (a *Author) AppendPayload(dst []byte, view execution.Reader, specs []Spec) ([]byte, error) {
	return a.appendPayload(dst, view, specs, len(specs))
}

// AppendUntried is like AppendPayload, but skips the trial run of the last operation, since no later
// operation depends on its result. It suits callers that run the transaction next. If the transaction is then
// excluded, they can call AppendPayload to learn the reason.
func (a *Author) AppendUntried(dst []byte, view execution.Reader, specs []Spec) ([]byte, error) {
	return a.appendPayload(dst, view, specs, len(specs)-1)
}

// appendPayload encodes specs, and does a trial run of specs[:tried].
func (a *Author) appendPayload(dst []byte, view execution.Reader, specs []Spec, tried int) ([]byte, error) {
	a.builder.Reset()
	r := &a.runner
	r.base.Reader = view
	r.overlay.reset(&r.base)
	r.steps.Reset()
	for i := range specs {
		op, err := a.draft(&specs[i])
		if err == nil {
			err = a.builder.Add(&op)
		}
		if err == nil && i < tried {
			err = a.tryOp(&op, i)
		}
		if err != nil && len(specs) > 1 {
			err = fmt.Errorf("operation %d: %w", i+1, err)
		}
		if err != nil {
			return dst, err
		}
	}
	if a.builder.Count() == 0 {
		return dst, errors.New("transaction without operations")
	}
	return a.builder.AppendPayload(dst), nil
}

// draft calls Draft on the state that results from the earlier operations. From edition 3 on, if s is a
// Define operation, draft first splits each column definition into separate attributes (see [Part]).
func (a *Author) draft(s *Spec) (Op, error) {
	view := &a.runner.overlay
	if s.Code != Define || s.Literal || !a.runner.hasSchemaCells() {
		return Draft(view, s)
	}
	k, err := key.Schema(s.Table)
	if err != nil {
		return Op{}, fmt.Errorf("%v: %w", s.Code, err)
	}
	row, _, err := view.Row(k)
	if err != nil {
		return Op{}, err
	}
	return Draft(view, new(splitColumns(row, *s)))
}

// tryOp runs the operation with index i on top of the earlier operations.
func (a *Author) tryOp(op *Op, i int) error {
	fail, err := a.runner.step(op, &a.runner.overlay, strict, &a.runner.steps)
	if err != nil {
		return err
	}
	if fail.failed() {
		return &RefusedError{
			Reason: fail.reason, Op: i, Code: op.Code, Table: op.Table,
			Field: fail.field, Holds: writtenType(op, fail.field),
		}
	}
	return a.runner.pushEffect(i)
}

// writtenType returns the type of the value that op would leave in a field, or TypeAny if it is unknown.
func writtenType(op *Op, field string) value.Type {
	at := slices.IndexFunc(op.Fields, func(a operation.Arg) bool { return a.Name == field })
	switch {
	case at < 0 || op.Code == Define:
		return value.TypeAny
	case op.Code == Append || op.Code == Remove:
		return value.TypeList
	}
	return value.TypeOf(op.Fields[at].Value)
}

// DiffRows returns the operation that turns the row old into new, with old as its precondition, or false if
// the rows are equal. A nil row is absent. The result is a del if new is nil, and otherwise a put of the
// fields that differ. Even a new row is a put, so that two authors who add the same row with different fields
// do not conflict. The operation aliases tuple and the values of new.
func DiffRows(table string, tuple, old, new []byte) (Op, bool) {
	op := Op{Code: Put, Table: table, Tuple: tuple, SawRow: true}
	op.Key = key.RowFromEncoded(table, tuple)
	switch {
	case old == nil && new == nil, old != nil && bytes.Equal(old, new):
		return Op{}, false
	case old == nil:
		op.SawRow = false
		for name, v := range Fields(new) {
			op.Fields = append(op.Fields, Arg{Name: string(name), Value: v})
		}
		return op, true
	case new == nil:
		op.Code, op.SawRow = Del, false
		op.RowSeen = rowcodec.VersionOf(old)
		return op, true
	}
	a, b := rowcodec.CursorOf(old), rowcodec.CursorOf(new)
	inA, inB := a.Next(), b.Next()
	for inA || inB {
		order := -1
		switch {
		case inA && inB:
			order = bytes.Compare(a.Name, b.Name)
		case inB:
			order = 1
		}
		switch {
		case order < 0:
			op.Fields = append(op.Fields, Arg{Name: string(a.Name), Value: value.AppendAbsent(nil), Seen: operation.SeenHash(a.Value)})
		case order > 0:
			op.Fields = append(op.Fields, Arg{Name: string(b.Name), Value: b.Value})
		case !value.Equal(a.Value, b.Value):
			op.Fields = append(op.Fields, Arg{Name: string(b.Name), Value: b.Value, Seen: operation.SeenHash(a.Value)})
		}
		if order <= 0 {
			inA = a.Next()
		}
		if order >= 0 {
			inB = b.Next()
		}
	}
	return op, true
}
