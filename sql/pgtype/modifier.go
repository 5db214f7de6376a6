package pgtype

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype/datetime"
	"aergo/sql/pgtype/numeric"
)

// Mod is a type's modifier, such as the 20 in varchar(20), encoded as pg_attribute.atttypmod.
type Mod int32

// NoMod is the modifier of a type that has none.
const NoMod Mod = -1

const (
	// modHeader is added to lengths and to the precision and scale of a numeric.
	modHeader = 4
	maxLength = 10 << 20

	// The modifier of an interval has a bit for each field in its upper half, and the precision in its lower
	// half.
	allFields, allDigits = 0x7fff, 0xffff
)

// intervalFields lists the fields of an interval from the largest, and intervalBits their bits.
var (
	intervalFields = [...]string{"year", "month", "day", "hour", "minute", "second"}
	intervalBits   = [...]Mod{1 << 2, 1 << 1, 1 << 3, 1 << 10, 1 << 11, 1 << 12}
)

// missingTypes lists the Postgres types that are neither implemented nor listed in the catalog.
const missingTypes = " cidr macaddr macaddr8 tsvector tsquery point line lseg box path polygon circle jsonpath int4range int8range " +
	"numrange tsrange tstzrange daterange tid cid xid8 regconfig regoper regoperator regcollation txid_snapshot pg_snapshot refcursor "

// Lookup returns the type that a statement names, by its name in pg_type or in standard SQL.
func Lookup(name string, mods []int, isArray bool) (t Type, mod Mod, err error) {
	defer pgparse.Catch(&err)
	fields, isInterval := strings.CutPrefix(name, "interval ")
	switch {
	case isInterval:
		name = "interval"
	case name == "int":
		name = "int4"
	case name == "decimal" || name == "dec":
		name = "numeric"
	case name == "float" && len(mods) == 1 && mods[0] <= 24:
		name, mods = "float4", nil
	case name == "float":
		name, mods = "float8", nil
	case name == "character" && len(mods) == 0:
		mods = []int{1}
	}

	for _, b := range builtin {
		if name != b.Name && (name != b.Standard || name == "") && (name != "_"+b.Name || b.Array == 0) {
			continue
		}
		t, mod = b.OID, b.OID.encodeMod(mods)
		if isInterval {
			mod = encodeFields(fields)<<16 | mod&allDigits
		}
		if isArray || name[0] == '_' {
			t = t.MustArray()
		}
		return t, mod, nil
	}
	if strings.Contains(missingTypes, " "+name+" ") {
		return 0, NoMod, pgparse.Unsupported("the type %s", name)
	}
	return 0, NoMod, pgparse.Errorf(pgparse.CodeUndefinedObject, "type %q does not exist", name)
}

// MustArray is like Array, but panics with the error for the client if there are no arrays of t.
func (t Type) MustArray() Type {
	if t.Array() == 0 {
		panic(pgparse.Unsupported("arrays of %s", t))
	}
	return t.Array()
}

func (t Type) encodeMod(mods []int) Mod {
	if len(mods) == 0 {
		return NoMod
	}
	first, isSingle := mods[0], len(mods) == 1
	switch t {
	case Varchar, BPChar:
		if isSingle && first >= 1 && first <= maxLength {
			return Mod(first + modHeader)
		}
	case Numeric:
		scale := append(slices.Clip(mods), 0)[1]
		if len(mods) <= 2 && first >= 1 && first <= 1000 && max(scale, -scale) <= 1000 {
			return Mod(first<<16 | scale&0x7ff + modHeader)
		}
	case Time, Timestamp, TimestampZ:
		if isSingle && first >= 0 {
			return Mod(min(first, 6))
		}
	case Interval:
		if isSingle && first >= 0 {
			return Mod(allFields<<16 | min(first, 6))
		}
	default:
		if t.Info().Category == "V" || t.Info().Category == "D" && t != Date {
			panic(pgparse.Unsupported("the type %s", t))
		}
		panic(pgparse.Errorf(pgparse.CodeSyntax, "type modifier is not allowed for type %q", t.Info().Name))
	}
	panic(invalidArgument("invalid type modifier %v for type %s", mods, t))
}

// encodeFields returns the modifier bits for the fields of an interval type, given as a text such as "day" or
// "day to second".
func encodeFields(text string) (bits Mod) {
	from, to, _ := strings.Cut(text, " to ")
	first, last := slices.Index(intervalFields[:], from), slices.Index(intervalFields[:], cmp.Or(to, from))
	if first < 0 || last < first {
		panic(pgparse.Errorf(pgparse.CodeSyntax, "invalid fields of an interval: %q", text))
	}
	for _, bit := range intervalBits[first : last+1] {
		bits |= bit
	}
	return bits
}

// fields returns the largest and the smallest field of an interval's modifier.
func (m Mod) fields() (first, last string) {
	for i, bit := range intervalBits {
		if m>>16&bit != 0 {
			first, last = cmp.Or(first, intervalFields[i]), intervalFields[i]
		}
	}
	return first, cmp.Or(last, "second")
}

// digits returns the precision and the scale of a numeric's modifier.
func (m Mod) digits() (precision, scale int) {
	return int(m-modHeader) >> 16, (int(m-modHeader)&0x7ff ^ 0x400) - 0x400
}

// Format returns the name of a type with its modifier, as format_type does.
func (t Type) Format(mod Mod) string {
	name := t.String()
	switch {
	case mod < 0:
	case t.Element() != 0 && !t.isVector():
		return t.Element().Format(mod) + "[]"
	case (t == Varchar || t == BPChar) && mod > modHeader:
		return fmt.Sprintf("%s(%d)", name, mod-modHeader)
	case t == Numeric && mod > modHeader:
		precision, scale := mod.digits()
		return fmt.Sprintf("numeric(%d,%d)", precision, scale)
	case t == Time || t == Timestamp || t == TimestampZ:
		return strings.Replace(name, " ", fmt.Sprintf("(%d) ", mod), 1)
	case t == Interval:
		if mod>>16 != allFields {
			first, last := mod.fields()
			name += " " + strings.Join(slices.Compact([]string{first, last}), " to ")
		}
		if mod&allDigits != allDigits {
			name += fmt.Sprintf("(%d)", mod&allDigits)
		}
	}
	return name
}

// ParseType reads the name of a type with its modifier, such as "character varying(20)[]".
func ParseType(text string) (Type, Mod, error) {
	name, isArray := strings.CutSuffix(strings.TrimSpace(text), "[]")
	var mods []int
	if before, rest, ok := strings.Cut(name, "("); ok {
		list, after, _ := strings.Cut(rest, ")")
		name = before + " " + after
		for _, part := range strings.SplitN(list, ",", 3) {
			n, err := strconv.Atoi(strings.TrimSpace(part))
			if err != nil {
				return 0, NoMod, pgparse.Errorf(pgparse.CodeSyntax, "invalid type name %.80q", text)
			}
			mods = append(mods, n)
		}
	}

	name = strings.TrimPrefix(strings.Join(strings.Fields(strings.ToLower(name)), " "), "pg_catalog.")
	if name == "char" {
		name = "character"
	}
	return Lookup(strings.Trim(name, `"`), mods, isArray)
}

// modConversion returns the conversion that makes a value of type t conform to a modifier, or nil if none is
// needed.
func (t Type) modConversion(mod Mod, c Context) conversion {
	switch {
	case mod < 0:
	case (t == Varchar || t == BPChar) && mod > modHeader:
		return func(_ *Env, v Value) Value { return t.fitText(v.(string), mod, c) }
	case t == Numeric && mod > modHeader:
		return convertBy(func(n numeric.Number) numeric.Number { return n.Fit(mod.digits()) })
	case t == Time:
		return convertBy(func(at datetime.Time) datetime.Time { return datetime.Time(datetime.RoundMicros(int64(at), int(mod))) })
	case t == Timestamp || t == TimestampZ:
		return convertBy(func(at datetime.Timestamp) datetime.Timestamp {
			if !at.IsFinite() {
				return at
			}
			return datetime.Timestamp(datetime.RoundMicros(int64(at), int(mod)))
		})
	case t == Interval:
		return convertBy(func(v datetime.Interval) datetime.Interval {
			if _, last := mod.fields(); last != "second" {
				return v.Trunc(last)
			}
			rounding := datetime.RoundMicros(v.Micros%datetime.Second, int(mod&allDigits)) - v.Micros%datetime.Second
			return v.Add(datetime.Interval{Micros: rounding}) // fails where Postgres 15 wraps around
		})
	}
	return nil
}

// fitText pads or truncates a text to the length in mod. Only an explicit cast may remove characters other
// than spaces.
func (t Type) fitText(text string, mod Mod, c Context) string {
	length := int64(mod - modHeader)
	kept := text[:runeOffset(text, length)]
	if c != Explicit && strings.Trim(text[len(kept):], " ") != "" {
		panic(pgparse.Errorf("22001", "value too long for type %s", t.Format(mod)))
	}
	if t == BPChar {
		return kept + strings.Repeat(" ", int(length)-utf8.RuneCountInString(kept))
	}
	return kept
}

// runeOffset returns the length in bytes of the first n characters of a text.
func runeOffset(text string, n int64) int {
	if n >= int64(len(text)) {
		return len(text)
	}
	for at := range text {
		n--
		if n < 0 {
			return at
		}
	}
	return len(text)
}
