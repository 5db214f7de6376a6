package aergosql

import (
	"unicode/utf8"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/table/decimal"
)

func (m *machine) cast(v lang.Value, x *syntax.Cast) (lang.Value, error) {
	if v.Kind() == lang.Null || v.Kind() == lang.Unknown {
		return v, nil
	}
	if err := m.charge(1 + len(v.Text())/bytesPerStep); err != nil {
		return v, err
	}
	switch x.To {
	case "any":
		return v, nil
	case "text":
		if v.Kind() <= lang.Text {
			return lang.OfText(v.Plain()), nil
		}
		if v.Kind() == lang.Bytes && m.isSecondEdition() && utf8.ValidString(v.Text()) {
			return lang.OfText(v.Text()), nil
		}
	case "bytes":
		if content, ok := v.AsText(); ok && m.isSecondEdition() {
			return lang.OfBytes(content), nil
		}
	case "integer", "decimal":
		if v.Kind() == lang.Bool {
			v = lang.OfExact(v.Number())
		}
		if v.Kind() == lang.Text {
			n, ok := decimal.ParseLenient([]byte(v.Text()))
			if !ok {
				return v, lang.Refuse("%.40s is no number", v)
			}
			v = lang.OfExact(n)
		}
		if v.Kind() == lang.Number && x.To == "integer" {
			return lang.OfNumber(v.Number().Truncate())
		}
		if v.Kind() == lang.Number {
			return roundToSize(x.Size, v)
		}
	case "bool":
		switch {
		case v.Kind() == lang.Bool:
			return v, nil
		case v.Kind() == lang.Number:
			return lang.OfBool(v.Number().Sign() != 0), nil
		case v.Kind() == lang.Text && (v.Text() == "true" || v.Text() == "false"):
			return lang.OfBool(v.Text() == "true"), nil
		}
	default:
		if kind, _ := syntax.KindOf(x.To); kind == v.Kind() && m.isSecondEdition() {
			return v, nil
		}
	}
	return v, lang.Refuse("%.40s cannot be made %s", v, x.To)
}

// roundToSize rounds v to the scale of s, as PostgreSQL does, and refuses a result that has too many digits.
// If s is nil, v is returned unchanged.
func roundToSize(s *syntax.Size, v lang.Value) (lang.Value, error) {
	if s == nil {
		return v, nil
	}
	n := v.Number().Round(s.Scale)
	if most, _ := decimal.ParseLenient([]byte(s.Bound())); n.Abs().Cmp(most) >= 0 {
		return v, lang.Refuse("%.40s does not fit DECIMAL(%d,%d)", v, s.Digits, s.Scale)
	}
	return lang.OfNumber(n)
}
