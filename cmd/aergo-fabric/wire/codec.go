// Package wire has the messages of Hyperledger Fabric's protocols that aergo-fabric speaks, and their
// encoding as protocol buffers. A message is a struct whose tags are the field numbers, with only the fields
// that aergo-fabric uses; decoding skips the others.
//
// A field is a bool, an integer, a string, bytes, a message, a pointer to a message that may be absent, or a
// slice of strings, bytes or messages. Fabric often declares bytes that hold an encoded message. Both have
// the same encoding, so such a field is a message here, unless a signature covers its exact bytes.
package wire

import (
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
)

// ErrMalformed is returned for bytes that do not encode the expected message.
var ErrMalformed = errors.New("malformed message")

// Codec is the encoding of this package's messages for gRPC.
type Codec struct{}

// Name implements encoding.Codec.
func (Codec) Name() string { return "proto" }

// Marshal implements encoding.Codec.
func (Codec) Marshal(message any) ([]byte, error) { return Marshal(message), nil }

// Unmarshal implements encoding.Codec.
func (Codec) Unmarshal(data []byte, message any) error { return Unmarshal(data, message) }

// Marshal encodes a message, or a pointer to a message. It leaves out zero values, except in fields with the
// tag zero:"send".
func Marshal(message any) []byte {
	var out []byte
	for field, v := range reflect.Indirect(reflect.ValueOf(message)).Fields() {
		switch {
		case isRepeated(v):
			for i := range v.Len() {
				out = appendField(out, numberOf(field), v.Index(i))
			}
		case !v.IsZero() || field.Tag.Get("zero") == "send":
			out = appendField(out, numberOf(field), v)
		}
	}
	return out
}

func appendField(out []byte, number protowire.Number, v reflect.Value) []byte {
	out = protowire.AppendTag(out, number, wireType(v))
	switch {
	case v.Kind() == reflect.Bool:
		return protowire.AppendVarint(out, protowire.EncodeBool(v.Bool()))
	case v.CanInt():
		return protowire.AppendVarint(out, uint64(v.Int()))
	case v.CanUint():
		return protowire.AppendVarint(out, v.Uint())
	case v.Kind() == reflect.String:
		return protowire.AppendString(out, v.String())
	case v.Kind() == reflect.Slice:
		return protowire.AppendBytes(out, v.Bytes())
	}
	return protowire.AppendBytes(out, Marshal(v.Interface()))
}

// Unmarshal decodes data into a pointer to an empty message. The error wraps ErrMalformed.
//
// It refuses a field that appears twice, unless it is repeated. Other decoders merge or replace such fields,
// so chaincode could find another creator in a proposal than the one whose signature was checked.
func Unmarshal(data []byte, message any) error {
	v := reflect.ValueOf(message).Elem()
	fields := map[protowire.Number]reflect.Value{}
	for field, value := range v.Fields() {
		fields[numberOf(field)] = value
	}

	seen := map[protowire.Number]bool{}
	for len(data) > 0 {
		number, typ, size := protowire.ConsumeField(data)
		if size < 0 {
			return fmt.Errorf("%w: %s: %w", ErrMalformed, v.Type().Name(), protowire.ParseError(size))
		}
		_, _, tagSize := protowire.ConsumeTag(data)
		content := data[tagSize:size]
		data = data[size:]

		field, isKnown := fields[number]
		if !isKnown {
			continue
		}
		if typ != wireType(field) || seen[number] && !isRepeated(field) {
			return fmt.Errorf("%w: field %d of %s has the wrong type, or appears twice", ErrMalformed, number, v.Type().Name())
		}
		seen[number] = true
		if err := setField(field, content); err != nil {
			return err
		}
	}
	return nil
}

// setField decodes a field's content, whose type and length have been checked.
func setField(v reflect.Value, content []byte) error {
	n, _ := protowire.ConsumeVarint(content)
	data, _ := protowire.ConsumeBytes(content)
	switch {
	case v.Kind() == reflect.Bool:
		v.SetBool(n != 0)
	case v.CanInt():
		v.SetInt(int64(n))
	case v.CanUint():
		v.SetUint(n)
	case v.Kind() == reflect.String:
		if !utf8.Valid(data) {
			return fmt.Errorf("%w: a string is not UTF-8", ErrMalformed)
		}
		v.SetString(string(data))
	case isRepeated(v):
		v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
		return setField(v.Index(v.Len()-1), content)
	case v.Kind() == reflect.Slice:
		v.SetBytes(append([]byte(nil), data...))
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return Unmarshal(data, v.Interface())
	default:
		return Unmarshal(data, v.Addr().Interface())
	}
	return nil
}

func numberOf(field reflect.StructField) protowire.Number {
	n, _ := strconv.Atoi(field.Tag.Get("pb")) // every field of a message has a number
	return protowire.Number(n)
}

func isRepeated(v reflect.Value) bool {
	return v.Kind() == reflect.Slice && v.Type().Elem().Kind() != reflect.Uint8
}

func wireType(v reflect.Value) protowire.Type {
	if v.Kind() == reflect.Bool || v.CanInt() || v.CanUint() {
		return protowire.VarintType
	}
	return protowire.BytesType
}
