// Package param holds the values of parameters in SQL statements, and makes them from Go values, command-line
// arguments and JSON. It does not parse statements.
package param

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"reflect"
	"strconv"
	"strings"
	"time"

	"aergo/internal/hint"
	"aergo/table/value"
)

// ErrValue is wrapped by errors about values that cannot be parameters.
var ErrValue = errors.New("bad parameter")

// Param is the value of a parameter.
type Param struct {
	Name  string // id for :id, and 1 for $1
	Value []byte // encoded: see table/value
	// Untyped is true if Value is a text whose type comes from its use in the statement. The text is parsed
	// as the type of the value or column with which it is compared, or of the column in which it is stored.
	// If there is no such type, or the text does not fit that type, the text is parsed as value.TypeAny.
	Untyped bool `json:",omitempty"`
}

type namedArgument struct {
	name  string
	value any
}

// Named returns a value for Of that binds to :name.
func Named(name string, v any) any { return namedArgument{name, v} }

// Of converts Go values to parameters, which are numbered from 1 unless Named names them. It accepts nil,
// bools, integers, floats, strings, []byte, time.Time, *big.Int, json.Number for exact decimals, and slices
// of these and pointers to them.
func Of(values ...any) ([]Param, error) {
	all := make([]Param, len(values))
	number := 0
	for i, v := range values {
		p := &all[i]
		if n, ok := v.(namedArgument); ok {
			p.Name, v = n.name, n.value
		} else {
			number++
			p.Name = strconv.Itoa(number)
		}

		var err error
		if p.Value, err = encode(v, 0); err != nil {
			return nil, fmt.Errorf("%w %s: %w", ErrValue, p.Name, err)
		}
	}
	return all, nil
}

func encode(v any, depth int) ([]byte, error) {
	if depth > value.MaxDepth {
		return nil, hint.With(fmt.Errorf("a parameter's value has lists nested more than %d levels deep", value.MaxDepth),
			"pass a value with fewer levels of nesting")
	}
	in := reflect.ValueOf(v)
	if v == nil || in.Kind() == reflect.Pointer && in.IsNil() {
		return value.AppendNull(nil), nil
	}

	switch v := v.(type) {
	case []byte:
		return value.AppendBytes(nil, v), nil
	case time.Time:
		return value.AppendText(nil, string(value.AppendDate(nil, value.TypeTimestampZ, v))), nil
	case *big.Int:
		return value.AppendBigInt(nil, v)
	case json.Number:
		return value.ParsePlain(nil, value.TypeDecimal, []byte(v))
	}

	switch {
	case in.Kind() == reflect.Bool:
		return value.AppendBool(nil, in.Bool()), nil
	case in.CanInt():
		return value.AppendInt(nil, in.Int()), nil
	case in.CanUint():
		return value.AppendUint(nil, in.Uint()), nil
	case in.CanFloat():
		return Float(in.Float(), in.Type().Bits())
	case in.Kind() == reflect.String:
		return value.ParsePlain(nil, value.TypeText, []byte(in.String()))
	case in.Kind() == reflect.Pointer:
		return encode(in.Elem().Interface(), depth+1)
	case in.Kind() == reflect.Slice:
		elements := make([][]byte, in.Len())
		for i := range elements {
			var err error
			if elements[i], err = encode(in.Index(i).Interface(), depth+1); err != nil {
				return nil, err
			}
		}
		return value.AppendList(nil, elements...), nil
	}
	return nil, hint.With(fmt.Errorf("a %T cannot be stored in a table", v), "pass a text, number, boolean, time, list or nil")
}

// Float returns the encoding of the shortest decimal that rounds to f, as a float of 32 or 64 bits.
func Float(f float64, bits int) ([]byte, error) {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return nil, fmt.Errorf("%v is not a number", f)
	}
	if f == 0 { // -0 has no plain form
		return value.AppendInt(nil, 0), nil
	}
	return value.ParsePlain(nil, value.TypeDecimal, strconv.AppendFloat(nil, f, 'f', -1, bits))
}

// ParseArgument reads NAME=TEXT, which is untyped, or NAME:=JSON.
func ParseArgument(arg string) (Param, error) {
	name, text, ok := strings.Cut(arg, "=")
	name, isJSON := strings.CutSuffix(name, ":")
	if !ok || name == "" {
		return Param{}, fmt.Errorf("%w %.40q: expected NAME=VALUE or NAME:=JSON", ErrValue, arg)
	}

	p := Param{Name: name, Untyped: !isJSON}
	var err error
	if isJSON {
		p.Value, err = value.ParseJSON([]byte(text))
	} else {
		p.Value, err = value.ParsePlain(nil, value.TypeText, []byte(text))
	}
	if err != nil {
		return Param{}, fmt.Errorf("%w %s: %w", ErrValue, name, err)
	}
	return p, nil
}

// ParseJSON reads an object of parameters by name, or an array of parameters by number. An empty text yields
// no parameters.
func ParseJSON(text string) ([]Param, error) {
	if text == "" {
		return nil, nil
	}

	var all []Param
	var r value.JSONReader
	read := func(name string) error {
		enc, err := r.Value(nil)
		all = append(all, Param{Name: name, Value: enc})
		return err
	}

	var err error
	switch r.Begin([]byte(text)); r.Kind() {
	case '{':
		err = r.Members(func(name []byte, _ int) error { return read(string(name)) })
	case '[':
		err = r.Elements(func() error { return read(strconv.Itoa(len(all) + 1)) })
	default:
		return nil, hint.With(fmt.Errorf("%w: the values must be in a JSON object or array", ErrValue),
			"write them as in {\"id\": 5} or [5]")
	}
	if err == nil {
		err = r.End()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrValue, err)
	}
	return all, nil
}
