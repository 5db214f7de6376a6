package rpc

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/random"
	"aergo/repo"
	signing "aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/oplog"
	"aergo/repo/state/key"
	"aergo/table"
)

// filler generates random values of any type that the API uses.
type filler struct {
	*rand.Rand
	notUTF8 bool // whether some strings are invalid UTF-8
}

func newFiller(t *testing.T) filler {
	seed := random.Seed(t)
	return filler{rand.New(rand.NewPCG(seed, 1)), false}
}

func (f filler) text() string {
	var b strings.Builder
	for range f.IntN(8) {
		b.WriteRune([]rune("abc é\"\\<&>\u2028😀\n\x00\ufffd\U0010ff81")[f.IntN(16)])
	}
	if f.notUTF8 && f.IntN(3) == 0 {
		b.WriteByte(0xf0 | byte(f.IntN(16)))
	}
	return b.String()
}

func (f filler) bytes() []byte {
	b := make([]byte, f.IntN(6))
	for i := range b {
		b[i] = byte(f.Uint32())
	}
	return b
}

// fillSpecial fills v if its type cannot be filled field by field, and reports whether it did.
func (f filler) fillSpecial(v reflect.Value) bool {
	var x any
	switch v.Interface().(type) {
	case time.Time:
		x = time.UnixMilli(f.Int64N(1 << 44)).UTC()
	case repo.Until: // it has no other values
		x = []repo.Until{repo.UntilNow, repo.UntilBlock, repo.UntilFinal}[f.IntN(3)]
	case json.RawMessage:
		x = json.RawMessage([]string{`null`, `{"a":1}`, `[1,"x"]`}[f.IntN(3)])
	case key.Component:
		x = []any{key.Text(f.text()), key.Int(f.Int64() - f.Int64()), key.Bytes(f.bytes())}[f.IntN(3)]
	case signing.Public: // random bytes may not be a valid key
		x = signing.FromSeed(object.Sum(f.bytes())).Public()
	case table.Schema:
		data, _ := json.Marshal(map[string]any{"Key": []string{f.text()}, "Columns": []table.Column{{Name: f.text()}}})
		var s table.Schema
		_ = json.Unmarshal(data, &s)
		x = s
	default:
		if v.Type() != reflect.TypeFor[error]() {
			return false
		}
		x = fmt.Errorf("%s: %w", f.text(), repo.ErrConflict)
	}
	v.Set(reflect.ValueOf(x))
	return true
}

// fill sets v, which must be settable, to a random value. The parameter depth limits the nesting of recursive
// types.
func (f filler) fill(v reflect.Value, depth int) {
	if f.fillSpecial(v) {
		return
	}
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(f.IntN(2) == 0)
	case reflect.Int, reflect.Int64:
		v.SetInt(f.Int64() >> f.IntN(64))
	case reflect.Uint8, reflect.Uint32, reflect.Uint64:
		v.SetUint(f.Uint64() >> (64 - f.IntN(v.Type().Bits()+1)))
	case reflect.Float64:
		v.SetFloat(f.NormFloat64())
	case reflect.String:
		v.SetString(f.text())
	case reflect.Pointer:
		if depth > 0 && f.IntN(3) > 0 {
			v.Set(reflect.New(v.Type().Elem()))
			f.fill(v.Elem(), depth-1)
		}
	case reflect.Array:
		for i := range v.Len() {
			f.fill(v.Index(i), depth)
		}
	case reflect.Slice:
		if f.IntN(4) == 0 {
			return
		}
		n := 0
		if depth > 0 {
			n = f.IntN(3)
		}
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			f.fill(v.Index(i), depth-1)
		}
	case reflect.Map:
		if f.IntN(4) == 0 {
			return
		}
		v.Set(reflect.MakeMap(v.Type()))
		for range f.IntN(3) {
			k, e := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
			f.fill(k, 0)
			f.fill(e, depth-1)
			v.SetMapIndex(k, e)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			tag := v.Type().Field(i).Tag.Get("json")
			if tag == "-" { // the field is not sent
				continue
			}
			if field := v.Field(i); field.CanSet() {
				f.fill(field, depth-1)
				if strings.HasSuffix(tag, ",omitempty") && field.Kind() == reflect.Slice && field.Len() == 0 {
					field.SetZero() // an omitted empty slice arrives as nil
				}
			} else {
				panic(fmt.Sprintf("%s hides field %s: how does it travel?", v.Type(), v.Type().Field(i).Name))
			}
		}
	default:
		panic(fmt.Sprintf("cannot fill %s", v.Type()))
	}
}

// value returns a random value of the type t.
func (f filler) value(t reflect.Type) reflect.Value {
	v := reflect.New(t).Elem()
	f.fill(v, 8)
	return v
}

// sameValue reports whether a value that was sent over the wire equals the original.
func sameValue(got, want any) bool {
	switch want.(type) {
	case oplog.Entry, []oplog.Entry, repo.ExecuteResult: // empty and nil slices count as equal
		return reflect.DeepEqual(withNilSlices(reflect.ValueOf(got)).Interface(), withNilSlices(reflect.ValueOf(want)).Interface())
	}
	g, ok := got.(repo.PushResult)
	if !ok {
		return reflect.DeepEqual(got, want)
	}
	w, ok := want.(repo.PushResult)
	if !ok || (g.Behind == nil) != (w.Behind == nil) {
		return false
	}
	if w.Behind != nil && (g.Behind.Error() != w.Behind.Error() || !errors.Is(g.Behind, repo.ErrConflict)) {
		return false
	}
	g.Behind, w.Behind = nil, nil
	return reflect.DeepEqual(g, w)
}

// withNilSlices returns a copy of v in which empty slices are nil.
func withNilSlices(v reflect.Value) reflect.Value {
	out := reflect.New(v.Type()).Elem()
	out.Set(v)
	switch v.Kind() {
	case reflect.Slice:
		out.SetZero()
		for i := range v.Len() {
			out.Set(reflect.Append(out, withNilSlices(v.Index(i))))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if f := out.Field(i); f.CanSet() {
				f.Set(withNilSlices(v.Field(i)))
			}
		}
	}
	return out
}
