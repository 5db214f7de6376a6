package pgtype

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"math/big"
	"net/netip"
	"strconv"
	"strings"
	"unicode/utf8"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype/datetime"
	"aergo/sql/pgtype/numeric"
	"aergo/sql/pgtype/pgjson"
)

const spaces = " \t\n\r\v\f"

// Parse reads the text format of a value.
func Parse(env *Env, t Type, text string) (v Value, err error) {
	defer pgparse.Catch(&err)
	return parse(env, t, checkEncoding(text)), nil
}

// ParseNumber reads a number in a statement, and returns the smallest of integer, bigint and numeric that
// holds it.
func ParseNumber(literal string) (Value, Type, error) {
	n, err := strconv.ParseInt(literal, 10, 64)
	switch {
	case err == nil && Int4.holds(n):
		return n, Int4, nil
	case err == nil:
		return n, Int8, nil
	}
	v, err := Parse(nil, Numeric, literal)
	return v, Numeric, err
}

func checkEncoding(text string) string {
	check(pgparse.CheckEncoding(text))
	return text
}

func (t Type) invalidText(text string) error {
	err := pgparse.Errorf(pgparse.CodeInvalidText, "invalid input syntax for type %s: %.80q", t, text)
	if t.Storage().IsNumber() && strings.Contains(text, ",") {
		return err.WithHint("use a decimal point and no thousands separator, as in 8.70 or 1234.50")
	}
	return err
}

func (t Type) textOutOfRange(text string) error {
	return pgparse.Errorf(pgparse.CodeOutOfRange, "value %.80q is out of range for type %s", text, t)
}

func parse(env *Env, t Type, text string) Value {
	switch t {
	case Text, Varchar, BPChar, Unknown, NodeTree, ACLItem, Void:
		return text
	case Name:
		return strings.ToValidUTF8(text[:min(len(text), pgparse.MaxNameBytes)], "")
	case Char:
		if text != "" && text[0] >= utf8.RuneSelf {
			panic(pgparse.Unsupported(`a "char" beyond ASCII`))
		}
		return text[:min(len(text), 1)]
	case Int2, Int4, Int8, OID, XID:
		return t.parseInteger(text)
	case Float4, Float8:
		return t.parseFloat(text)
	case Numeric:
		if n, ok := numeric.Parse(text); ok {
			return n
		}
		panic(t.invalidText(text))
	case Bool:
		return parseBool(text)
	case Bytea:
		return parseBytea(text)
	case UUID:
		return parseUUID(text)
	case Inet:
		return parseInet(text)
	case Date:
		return env.session().ParseDate(text)
	case Time:
		return env.session().ParseTime(text)
	case Timestamp:
		return env.session().ParseTimestamp(text)
	case TimestampZ:
		return env.session().ParseMoment(text)
	case Interval:
		return datetime.ParseInterval(text, "second")
	case JSON:
		pgjson.Check(text)
		return text
	case JSONB:
		return pgjson.Parse(text)
	}

	switch {
	case t.IsEnum():
		return env.enum(t).parse(text)
	case t.IsObject():
		return findObject(env, t, text)
	case t.Element() != 0:
		return parseArray(env, t, text)
	}
	panic(pgparse.Unsupported("values of the type %s", t))
}

// holds reports whether an integer is in the range of a type.
func (t Type) holds(n int64) bool {
	switch t {
	case Int8:
		return true
	case Int4:
		return n == int64(int32(n))
	case Int2:
		return n == int64(int16(n))
	}
	return n == int64(uint32(n))
}

func (t Type) parseInteger(text string) int64 {
	n, err := strconv.ParseInt(strings.Trim(text, spaces), 10, 64)
	if t == OID && Int4.holds(n) {
		n = int64(uint32(n))
	}
	if errors.Is(err, strconv.ErrSyntax) {
		panic(t.invalidText(text))
	} else if err != nil || !t.holds(n) {
		panic(t.textOutOfRange(text))
	}
	return n
}

func (t Type) floatBits() int {
	if t == Float4 {
		return 32
	}
	return 64
}

func (t Type) parseFloat(text string) float64 {
	trimmed := strings.ToLower(strings.Trim(text, spaces))
	f, err := strconv.ParseFloat(trimmed, t.floatBits())
	mantissa, _, _ := strings.Cut(trimmed, "e")
	if errors.Is(err, strconv.ErrSyntax) || strings.Contains(text, "_") {
		panic(t.invalidText(text))
	} else if err != nil || f == 0 && strings.ContainsAny(mantissa, "123456789") {
		panic(t.textOutOfRange(text))
	}
	return f
}

func parseBool(text string) bool {
	word := strings.ToLower(strings.Trim(text, spaces))
	for i, spelling := range [...]string{"true", "false", "yes", "no", "on", "off", "1", "0"} {
		if word != "" && word != "o" && strings.HasPrefix(spelling, word) {
			return i%2 == 0
		}
	}
	panic(Bool.invalidText(text))
}

// parseBytea reads \x and hexadecimal digits, or the older form in which some bytes are escaped in octal.
func parseBytea(text string) []byte {
	if digits, ok := strings.CutPrefix(text, `\x`); ok {
		return decodeHex(digits)
	}
	return unescapeBytes(text)
}

// decodeHex decodes pairs of hexadecimal digits. Whitespace is allowed between pairs, but not inside a pair.
func decodeHex(digits string) []byte {
	data := make([]byte, 0, len(digits)/2)
	for pairs := range strings.FieldsFuncSeq(digits, func(r rune) bool { return strings.ContainsRune(" \t\n\r", r) }) {
		var err error
		if data, err = hex.AppendDecode(data, []byte(pairs)); err != nil {
			panic(invalidArgument("invalid hexadecimal data"))
		}
	}
	return data
}

func unescapeBytes(text string) []byte {
	data := make([]byte, 0, len(text))
	for rest := text; rest != ""; {
		if rest[0] != '\\' || strings.HasPrefix(rest, `\\`) {
			data, rest = append(data, rest[0]), rest[1+boolToInt(rest[0] == '\\'):]
			continue
		}
		n, err := strconv.ParseUint((rest + "xxx")[1:4], 8, 8)
		if err != nil {
			panic(Bytea.invalidText(text))
		}
		data, rest = append(data, byte(n)), rest[4:]
	}
	return data
}

func parseUUID(text string) string {
	digits := text
	if len(text) > 2 && text[0] == '{' && text[len(text)-1] == '}' {
		digits = text[1 : len(text)-1]
	}
	for group := range strings.SplitSeq(digits, "-") {
		if group == "" || len(group)%4 != 0 {
			panic(UUID.invalidText(text))
		}
	}
	data, err := hex.DecodeString(strings.ReplaceAll(digits, "-", ""))
	if err != nil || len(data) != 16 {
		panic(UUID.invalidText(text))
	}
	return formatUUID(data)
}

func formatUUID(b []byte) string {
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// check panics with err as a *pgparse.Error, unless err is nil. The calling exported function recovers and
// returns it.
func check(err error) {
	if coded, ok := errors.AsType[*pgparse.Error](err); ok {
		panic(coded)
	} else if err != nil {
		panic(pgparse.Errorf("XX000", "%v", err))
	}
}

func findObject(env *Env, t Type, name string) int64 {
	if oid, err := strconv.ParseUint(name, 10, 32); err == nil || name == "-" {
		return int64(oid)
	}

	var err error = pgparse.Unsupported("a %s here", t)
	var oid int64
	if t == RegType {
		var found Type
		found, _, err = ParseType(name)
		oid = int64(found)
	}
	if err != nil && env != nil && env.Catalog != nil {
		oid, err = env.Catalog.Find(t, name)
	}
	check(err)
	return oid
}

func nameObject(env *Env, t Type, oid int64) string {
	var name string
	switch {
	case oid == 0:
		return "-"
	case t == RegType && Type(oid).Info().OID != 0 && !Type(oid).Scalar().IsEnum():
		return Type(oid).String()
	case env != nil && env.Catalog != nil:
		name = env.Catalog.Name(t, oid)
	}
	return cmp.Or(name, strconv.FormatInt(oid, 10))
}

// Show returns the text format of a value, which is empty for NULL.
func Show(env *Env, t Type, v Value) string {
	if text, ok := v.(string); ok {
		return text
	}
	return string(AppendText(nil, env, t, v))
}

// AppendText appends the text format of a value, which is empty for NULL.
func AppendText(dst []byte, env *Env, t Type, v Value) []byte {
	switch v := v.(type) {
	case string:
		return append(dst, v...)
	case int64:
		if t.IsObject() {
			return append(dst, nameObject(env, t, v)...)
		}
		return strconv.AppendInt(dst, v, 10)
	case bool:
		return append(dst, "ft"[boolToInt(v)])
	case float64:
		return t.appendFloat(dst, v)
	case numeric.Number:
		return v.Append(dst)
	case []byte:
		return hex.AppendEncode(append(dst, `\x`...), v)
	case datetime.Date:
		return v.Append(dst)
	case datetime.Time:
		return v.Append(dst)
	case datetime.Timestamp:
		return v.Append(dst, env.zoneOf(t))
	case datetime.Interval:
		if env != nil && env.IsISOInterval {
			return v.AppendISO(dst)
		}
		return v.Append(dst)
	case Label:
		return append(dst, v.Text...)
	case netip.Prefix:
		return append(dst, showInet(v)...)
	case *pgjson.Node:
		return v.Append(dst, ", ", ": ")
	case Array:
		return appendArray(dst, env, t, v)
	case Record:
		return appendRecord(dst, env, v)
	}
	return dst
}

// appendFloat appends the shortest digits that read back as f.
func (t Type) appendFloat(dst []byte, f float64) []byte {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return numeric.FromFloat(f, -1, 64).Append(dst)
	}

	plainBelow := 1e15
	if t == Float4 {
		plainBelow = 1e6
	}
	if size := math.Abs(f); size == 0 || size >= t.narrow(1e-4) && size < plainBelow {
		return strconv.AppendFloat(dst, f, 'f', -1, t.floatBits())
	}
	text := strconv.FormatFloat(f, 'e', -1, t.floatBits())
	for digits := strings.IndexByte(text, 'e') - 2 - int(boolToInt(f < 0)); t.isMidway(text, f); digits++ {
		text = strconv.FormatFloat(f, 'e', max(digits, 0)+1, t.floatBits())
	}
	return append(dst, text...)
}

// isMidway reports whether the number in text lies exactly between f and an adjacent float, as 1e23 does.
// Postgres avoids printing such numbers.
func (t Type) isMidway(text string, f float64) bool {
	if size := math.Abs(f); size < 1<<24 || size > 1e40 {
		return false
	}
	exact, _, _ := big.ParseFloat(text, 10, 256, big.ToNearestEven)
	mirror := new(big.Float).Sub(exact.Add(exact, exact), big.NewFloat(f))
	neighbour, accuracy := mirror.Float64()
	return accuracy == big.Exact && neighbour != f && neighbour == t.narrow(neighbour)
}

// narrow rounds a float to the precision of a type.
func (t Type) narrow(f float64) float64 {
	if t == Float4 {
		return float64(float32(f))
	}
	return f
}
