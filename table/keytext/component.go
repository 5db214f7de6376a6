package keytext

import (
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/inputerr"
	"aergo/table/normalize"
	"aergo/table/value"
)

// ParseComponent parses c as a key component for a column of type t, and reports whether it is valid. An
// untyped column takes it as text, and an integer may be written as 7.00. See table.ComponentType.
func ParseComponent(t value.Type, c []byte) (key.Component, bool) {
	switch t {
	case value.TypeText, value.TypeAny:
		return key.Text(string(c)), true
	case value.TypeInteger:
		if n, ok := normalize.SmallInt(c); ok {
			return key.Int(n), true
		}
	}
	if whole, ok := normalize.IntegerText(string(c)); ok && t == value.TypeInteger {
		c = []byte(whole)
	}
	enc, err := value.ParsePlain(nil, t, c)
	if err != nil {
		return key.Component{}, false
	}
	if want, _ := table.ComponentType(t); want == key.TypeText && !t.IsDate() {
		return key.Text(string(c)), true
	}
	return componentOf(enc)
}

// componentOf converts an encoded text, integer or byte string to a key component.
func componentOf(enc []byte) (key.Component, bool) {
	switch value.KindOf(enc) {
	case value.KindText:
		s, ok := value.AsText(enc)
		return key.Text(string(s)), ok
	case value.KindBytes:
		b, ok := value.AsBytes(enc)
		return key.Bytes(b), ok
	case value.KindInteger:
		if n, ok := value.AsUint(enc); ok {
			return key.Uint(n), true
		}
		n, ok := value.AsNumber(enc)
		if !ok {
			return key.Component{}, false
		}
		return key.BigInt(n.Coefficient), true
	}
	return key.Component{}, false
}

// ComponentFromJSON converts a value that was read from JSON to a key component for a column of type t. Texts
// and numbers are converted into each other as needed: "1" becomes the integer 1 in an integer column, and 1
// becomes the text "1" in a text column.
func ComponentFromJSON(t value.Type, enc []byte) (key.Component, error) {
	want, fixed := table.ComponentType(t)
	if s, isText := value.AsText(enc); isText && fixed {
		if c, ok := ParseComponent(t, s); ok {
			return c, nil
		}
		return key.Component{}, inputerr.Misfit(t, s)
	}
	kind := value.KindOf(enc)
	if (t == value.TypeInteger || t == value.TypeAny) && kind == value.KindDecimal {
		if n, ok := normalize.IntegerText(string(value.AppendPlain(nil, enc))); ok {
			c, _ := ParseComponent(value.TypeInteger, []byte(n))
			return c, nil
		}
	}
	isScalar := t == value.TypeText && (kind == value.KindInteger || kind == value.KindDecimal || kind == value.KindBool)
	if fixed && kind == value.KindNull || !isScalar && !t.Fits(enc) {
		return key.Component{}, inputerr.MisfitJSON(t, enc)
	} else if fixed && want == key.TypeText && kind != value.KindText {
		return key.Text(string(value.AppendPlain(nil, enc))), nil
	}
	c, ok := componentOf(enc)
	if !ok {
		return c, inputerr.New(inputerr.ErrType, "%.40s is not a valid key: expected text or an integer", value.AppendJSON(nil, enc))
	}
	return c, nil
}
