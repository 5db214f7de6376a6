// Code generated when the package moved; DO NOT EDIT.

// Package table forwards to aergo/table, so that programs written for aergo 0.1 to 0.3 keep compiling.
// Its types are aliases, so both import paths can be mixed. New names appear only in aergo/table.
package table

import (
	"iter"

	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

type (
	Arg          = table.Arg
	Author       = table.Author
	Builder      = table.Builder
	Call         = table.Call
	Code         = table.Code
	Column       = table.Column
	ColumnGuess  = table.ColumnGuess
	Counting     = table.CounterRewriter
	Decoder      = table.Decoder
	Dict         = table.Dict
	Exception    = table.Exception
	Exceptions   = table.Exceptions
	Finder       = table.Finder
	Flags        = table.Flags
	Index        = table.Index
	Namer        = table.Namer
	Op           = table.Op
	RefusedError = table.RefusedError
	Runner       = table.Runner
	Runtime      = table.Runtime
	Schema       = table.Schema
	SchemaDefect = table.SchemaDefect
	SchemaError  = table.SchemaError
	Settler      = table.Settler
	Spec         = table.Spec
	Tallies      = table.Tallies
	Tally        = table.Tally
	Template     = table.Template
)

const (
	Append             = table.Append
	ClosedRule         = table.ClosedRule
	ContractTable      = table.ContractTable
	Create             = table.Create
	Define             = table.Define
	Del                = table.Del
	Exact              = table.Exact
	Force              = table.Force
	HandedOverRule     = table.HandedOverRule
	Incr               = table.Incr
	IndexEdition       = table.IndexEdition
	Insert             = table.Insert
	KeyField           = table.KeyField
	MaxFields          = table.MaxFields
	MaxIndexColumns    = table.MaxIndexColumns
	MaxNamedExceptions = table.MaxNamedExceptions
	MaxOps             = table.MaxOps
	MaxReasonBytes     = table.MaxReasonBytes
	MaxRowBytes        = table.MaxRowBytes
	MaxTupleBytes      = table.MaxTupleBytes
	Put                = table.Put
	Remove             = table.Remove
	Replace            = table.Replace
	ShortRowBytes      = table.ShortRowBytes
	TypesEdition       = table.TypesEdition
)

var (
	ErrNoRow       = table.ErrNoRow
	ErrRowExists   = table.ErrRowExists
	ErrRowTooLarge = table.ErrRowTooLarge
	ErrTooManyOps  = table.ErrTooManyOps
)

func AddException(list []Exceptions, tableName string, c *Column, tuple, enc []byte) []Exceptions {
	return table.AddException(list, tableName, c, tuple, enc)
}

func AppendRow(dst []byte, fields []value.Field) ([]byte, error) { return table.AppendRow(dst, fields) }

func Apply(dst, row []byte, exists bool, e *execution.Effect) ([]byte, bool, error) {
	return table.Apply(dst, row, exists, e)
}

func ChangesRules(op *Op) bool { return table.ChangesRules(op) }

func CheckRow(row []byte) error { return table.CheckRow(row) }

func ComponentType(t value.Type) (want key.Type, stated bool) { return table.ComponentType(t) }

func Cost(ops []Op) uint64 { return table.Cost(ops) }

func Declare(ops []Op, dst []execution.Access) []execution.Access { return table.Declare(ops, dst) }

func DescribeSchemaField(field string) string { return table.DescribeSchemaField(field) }

func DiffRows(tableName string, tuple, old, new []byte) (Op, bool) {
	return table.DiffRows(tableName, tuple, old, new)
}

func Difference(column Column, saw, current, next []byte) (by []byte, counts bool) {
	return table.Difference(column, saw, current, next)
}

func Draft(view execution.Reader, s *Spec) (Op, error) { return table.Draft(view, s) }

func DroppedColumn(field string, cell []byte) (string, bool) { return table.DroppedColumn(field, cell) }

func FieldCount(row []byte) int { return table.FieldCount(row) }

func FieldList(row []byte) []value.Field { return table.FieldList(row) }

func Fields(row []byte) iter.Seq2[[]byte, []byte] { return table.Fields(row) }

func FindSchemaDefects(row []byte) []SchemaDefect { return table.FindSchemaDefects(row) }

func Infer(cells ...[]byte) value.Type { return table.Infer(cells...) }

func IsColumnField(field string) bool { return table.IsColumnField(field) }

func IsIndexField(field string) bool { return table.IsIndexField(field) }

func IsValidSchemaField(field string, enc []byte) bool { return table.IsValidSchemaField(field, enc) }

func Lookup(row []byte, name string) ([]byte, bool) { return table.Lookup(row, name) }

func MergeColumn(field string, base, ours, theirs []byte) ([]byte, bool) {
	return table.MergeColumn(field, base, ours, theirs)
}

func NewAuthor(names Namer) *Author { return table.NewAuthor(names) }

func NewBuilder(names Namer) *Builder { return table.NewBuilder(names) }

func NewColumnGuess(null string, hasNull bool) ColumnGuess {
	return table.NewColumnGuess(null, hasNull)
}

func NewDecoder(dict *Dict) *Decoder { return table.NewDecoder(dict) }

func NewDict(names []string) *Dict { return table.NewDict(names) }

func NewRunner() *Runner { return table.NewRunner() }

func NewRuntime() *Runtime { return table.NewRuntime() }

func NewTemplate(names Namer, tableName string, fields []string) (*Template, error) {
	return table.NewTemplate(names, tableName, fields)
}

func ParseCode(name string) (Code, error) { return table.ParseCode(name) }

func ParseColumn(field string, enc []byte) (Column, bool) { return table.ParseColumn(field, enc) }

func ParseRepairedSchema(row []byte) (*Schema, error) { return table.ParseRepairedSchema(row) }

func ParseSchema(row []byte) (*Schema, error) { return table.ParseSchema(row) }

func RuleField(id string) string { return table.RuleField(id) }

func RuleID(field string) (string, bool) { return table.RuleID(field) }

func RuntimeOf(edition uint64) *Runtime { return table.RuntimeOf(edition) }

func Version(row []byte) [value.HashSize]byte { return table.Version(row) }
