package script

import (
	"unicode/utf8"

	"aergo/contract/engine"
	"aergo/contract/exact"
	"aergo/contract/script/syntax"
)

func (m *machine) cast(x *syntax.Cast) (engine.Value, error) {
	v, err := m.eval(x.X)
	if err != nil || v.Kind() == engine.Null || v.Kind() == engine.Unknown {
		return v, err
	}
	if err := m.spend(1 + len(v.Text())/bytesForAStep); err != nil {
		return v, err
	}
	switch x.To {
	case "any":
		return v, nil
	case "text":
		if v.Kind() <= engine.Text {
			return engine.OfText(v.Plain()), nil
		}
		if v.Kind() == engine.Bytes && m.isSecond() && utf8.ValidString(v.Text()) {
			return engine.OfText(v.Text()), nil
		}
	case "bytes":
		if content, ok := v.AsText(); ok && m.isSecond() {
			return engine.OfBytes(content), nil
		}
	case "integer", "decimal":
		if v.Kind() == engine.Bool {
			v = engine.OfExact(v.Number())
		}
		if v.Kind() == engine.Text {
			n, ok := exact.Read([]byte(v.Text()))
			if !ok {
				return v, engine.Refuse("%.40s is no number", v)
			}
			v = engine.OfExact(n)
		}
		if v.Kind() == engine.Number && x.To == "integer" {
			return engine.OfNumber(v.Number().Truncate())
		}
		if v.Kind() == engine.Number {
			return fitSize(x.Size, v)
		}
	case "bool":
		switch {
		case v.Kind() == engine.Bool:
			return v, nil
		case v.Kind() == engine.Number:
			return engine.OfBool(v.Number().Sign() != 0), nil
		case v.Kind() == engine.Text && (v.Text() == "true" || v.Text() == "false"):
			return engine.OfBool(v.Text() == "true"), nil
		}
	default:
		if kind, _ := syntax.KindOf(x.To); kind == v.Kind() && m.isSecond() {
			return v, nil
		}
	}
	return v, engine.Refuse("%.40s cannot be made %s", v, x.To)
}

// fitSize rounds a number to a size, as PostgreSQL does, and refuses one that has more digits. Without a size
// it is as it is.
func fitSize(s *syntax.Size, v engine.Value) (engine.Value, error) {
	if s == nil {
		return v, nil
	}
	n := v.Number().Round(s.Scale)
	if most, _ := exact.Read([]byte(s.Bound())); n.Abs().Cmp(most) >= 0 {
		return v, engine.Refuse("%.40s does not fit DECIMAL(%d,%d)", v, s.Digits, s.Scale)
	}
	return engine.OfNumber(n)
}
