// Code generated when the package moved; DO NOT EDIT.

// Package param forwards to aergo/sql/param, so that programs written for aergo 0.1 to 0.3 keep compiling.
// Its types are aliases, so both import paths can be mixed. New names appear only in aergo/sql/param.
package param

import (
	"aergo/sql/param"
)

type (
	Param = param.Param
)

var (
	ErrValue = param.ErrValue
)

func Float(f float64, bits int) ([]byte, error) { return param.Float(f, bits) }

func Named(name string, v any) any { return param.Named(name, v) }

func Of(values ...any) ([]Param, error) { return param.Of(values...) }

func ParseArgument(arg string) (Param, error) { return param.ParseArgument(arg) }

func ParseJSON(text string) ([]Param, error) { return param.ParseJSON(text) }
