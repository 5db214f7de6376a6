package script

import "aergo/contract/engine"

// Value is what a program computes with.
type Value = engine.Value

// The kinds of values.
const (
	Null    = engine.Null
	Bool    = engine.Bool
	Number  = engine.Number
	Text    = engine.Text
	Bytes   = engine.Bytes
	List    = engine.List
	unknown = engine.Unknown
)

func refuse(format string, args ...any) error { return engine.Refuse(format, args...) }

func errorAt(source string, at int, help, format string, args ...any) *engine.Error {
	return engine.ErrorAt(source, at, help, format, args...)
}
