package table

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/internal/problem"
	"aergo/repo/state/key"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// ErrRowExists is wrapped when an insert is authored for a row that exists.
var ErrRowExists = problem.New("table.row-exists", "row exists already")

// Spec is an operation as its author asks for it, without preconditions.
type Spec struct {
	Code   Code
	Table  string
	Key    []key.Component // none with Define
	Fields []value.Field   // in any order, none twice
	Unset  []string        // fields to take away, with Put and Define
	Flags  Flags
	// Whole says that Fields are all that a new row has: what it lacks is missing on purpose, and gets no
	// default.
	Whole bool `json:"-"`
	// Saw has what the author saw in columns, by their names, where that may not be what the row holds by
	// now. Only counters look at it: see Counting.
	Saw []value.Field `json:",omitempty"`
	// Literal says that numbers in counters are written as they are, instead of being turned into additions.
	Literal bool `json:",omitempty"`
	// Call, in place of all others, asks for a call of a contract. It is alone in its transaction.
	Call *Call `json:",omitempty"`
}

// Call names a function of a contract, and what it is called with.
type Call struct {
	Contract, Function string
	Args               [][]byte // encoded
	Steps              uint64   `json:",omitempty"` // that it may take; 0 for the usual limit
	// Digest is that of the function that is meant, in hexadecimal digits; empty for the one that is there.
	Digest string `json:",omitempty"`
}

// Draft returns the operation of a Spec, with the preconditions that an author who sees the view states. A
// replace where there is no row becomes an insert; an incr or append there gets the flag Create. It fails
// with ErrRowExists for an insert and with ErrNoRow for a del or remove that cannot hold.
func Draft(view execution.Reader, s *Spec) (Op, error) {
	op, err := s.op()
	if err != nil {
		return Op{}, fmt.Errorf("%v: %w", s.Code, err)
	}
	if op.Flags&Force != 0 {
		return op, nil
	}
	if err := see(&op, view); err != nil {
		return Op{}, fmt.Errorf("%v: %w", s.Code, err)
	}
	return op, nil
}

// op returns the operation without preconditions.
func (s *Spec) op() (Op, error) {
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
		return op, errors.New("only put and define unset fields")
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

// see fills in what the author sees in the view.
func see(op *Op, view execution.Reader) error {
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
		arg.Seen = operation.Found(current)
	}
	return nil
}

// Author makes payloads for one author. It reuses its memory and is not safe for concurrent use.
type Author struct {
	builder *Builder
	runner  Runner
}

// NewAuthor returns an author of payloads that refer to names.
func NewAuthor(names Namer) *Author { return &Author{builder: NewBuilder(names)} }

// Follow makes the author keep to the rules of an edition. Without it they are those of edition 0.
func (a *Author) Follow(edition uint64) *Author {
	a.runner.schemas.follow(edition)
	return a
}

// AppendPayload appends the payload of one transaction that does specs in order, each seen on top of the ones
// before it on the view, which is not confined. It fails, besides as Draft and Builder.Add do, with a
// *RefusedError.
func (a *Author) AppendPayload(dst []byte, view execution.Reader, specs []Spec) ([]byte, error) {
	return a.append(dst, view, specs, len(specs))
}

// AppendUntried is AppendPayload for a caller that runs the transaction next: its last operation, which
// nothing builds on, is not tried here. If the transaction does not apply, AppendPayload tells why.
func (a *Author) AppendUntried(dst []byte, view execution.Reader, specs []Spec) ([]byte, error) {
	return a.append(dst, view, specs, len(specs)-1)
}

func (a *Author) append(dst []byte, view execution.Reader, specs []Spec, tried int) ([]byte, error) {
	a.builder.Reset()
	r := &a.runner
	r.base.Reader = view
	r.overlay.reset(&r.base)
	r.steps.Reset()
	for i := range specs {
		op, err := Draft(&r.overlay, &specs[i])
		if err == nil {
			err = a.builder.Add(&op)
		}
		if err == nil && i < tried {
			err = a.try(&op, i)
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

// try runs an operation on top of the ones before it.
func (a *Author) try(op *Op, i int) error {
	fail, err := a.runner.step(op, &a.runner.overlay, strict, &a.runner.steps)
	if err != nil {
		return err
	}
	if fail.failed() {
		return &RefusedError{Reason: fail.reason, Op: i, Code: op.Code, Table: op.Table, Field: fail.field, Holds: heldBy(op, fail.field)}
	}
	return a.runner.absorb(i)
}

// heldBy returns the type of what a field holds after an operation.
func heldBy(op *Op, field string) value.Type {
	at := slices.IndexFunc(op.Fields, func(a operation.Arg) bool { return a.Name == field })
	switch {
	case at < 0 || op.Code == Define:
		return value.TypeAny
	case op.Code == Append || op.Code == Remove:
		return value.TypeList
	}
	return value.TypeOf(op.Fields[at].Value)
}

// DiffRows returns the operation that makes the row new of the row old, as an author who sees old states it,
// and false if they are equal. It is a del if new is nil, and otherwise a put of the fields that differ,
// which of a new row are all: so two authors who add the same row with other fields do not conflict. The
// operation's memory is its own but for tuple and the values of new.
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
			op.Fields = append(op.Fields, Arg{Name: string(a.Name), Value: value.AppendAbsent(nil), Seen: operation.Found(a.Value)})
		case order > 0:
			op.Fields = append(op.Fields, Arg{Name: string(b.Name), Value: b.Value})
		case !value.Equal(a.Value, b.Value):
			op.Fields = append(op.Fields, Arg{Name: string(b.Name), Value: b.Value, Seen: operation.Found(a.Value)})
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
