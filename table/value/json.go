package value

import (
	"encoding/base64"
	"slices"
	"strings"
)

// JSON and values map to each other exactly, except for the spelling of numbers: 1e2 is the integer 100,
// 1.5e1 the integer 15 and 1.50 the decimal 1.50. Bytes, which JSON does not have, are the object
// {"$bytes":"base64"}, and a file is {"$bytes":{"hash":...,"size":...}}. A member whose own name is $bytes or
// $value, with any number of $ in front, is escaped with one more $ in JSON.

const (
	bytesMember = "$bytes"
	// selfMember is needed for a row that has both the fields a and a.b. In JSON, a is then an object, and
	// this member of it holds the value of the field a.
	selfMember = "$value"
)

// AppendJSON appends the JSON form of an encoded value, on one line without spaces; null if
// it is absent.
func AppendJSON(dst, enc []byte) []byte {
	switch KindOf(enc) {
	case KindBool:
		if v, _ := AsBool(enc); v {
			return append(dst, "true"...)
		}
		return append(dst, "false"...)
	case KindInteger, KindDecimal:
		return appendNumeral(dst, enc)
	case KindText:
		s, _ := AsText(enc)
		return appendQuoted(dst, s)
	case KindBytes:
		b, _ := AsBytes(enc)
		dst = append(dst, `{"`+bytesMember+`":"`...)
		dst = base64.StdEncoding.AppendEncode(dst, b)
		return append(dst, `"}`...)
	case KindList:
		dst = append(dst, '[')
		for e := range Elements(enc) {
			dst = append(AppendJSON(dst, e), ',')
		}
		return closeWith(dst, ']')
	case KindRecord:
		dst = append(dst, '{')
		for name, v := range Members(enc) {
			dst = append(appendQuoted(dst, escapeMember(name)), ':')
			dst = append(AppendJSON(dst, v), ',')
		}
		return closeWith(dst, '}')
	case KindLong:
		return appendLongJSON(dst, enc)
	case KindFile:
		ref, _ := AsFile(enc)
		return appendFileJSON(dst, ref)
	}
	return append(dst, "null"...)
}

// closeWith replaces a trailing comma by end, or appends it.
func closeWith(dst []byte, end byte) []byte {
	if dst[len(dst)-1] == ',' {
		dst = dst[:len(dst)-1]
	}
	return append(dst, end)
}

// escapeMember prefixes a $ to a name that would otherwise be read as a reserved member, such as $bytes.
func escapeMember[S string | []byte](name S) S {
	if len(name) > 0 && name[0] == '$' && isMarker(string(name)) {
		return S("$" + string(name))
	}
	return name
}

// isMarker reports whether name is $bytes or $value with any number of $ in front.
func isMarker(name string) bool {
	bare := strings.TrimLeft(name, "$")
	return len(bare) < len(name) && (bare == bytesMember[1:] || bare == selfMember[1:])
}

func appendQuoted[S string | []byte](dst []byte, s S) []byte {
	const hexDigits = "0123456789abcdef"
	dst = append(dst, '"')
	from := 0
	for i := range len(s) {
		c := s[i]
		if c >= 0x20 && c != '"' && c != '\\' && c != 0x7f {
			continue
		}
		dst = append(dst, s[from:i]...)
		from = i + 1
		switch c {
		case '"', '\\':
			dst = append(dst, '\\', c)
		case '\n':
			dst = append(dst, '\\', 'n')
		case '\r':
			dst = append(dst, '\\', 'r')
		case '\t':
			dst = append(dst, '\\', 't')
		default:
			dst = append(dst, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&15])
		}
	}
	return append(append(dst, s[from:]...), '"')
}

// ParseJSON parses raw, the JSON of one field, and returns the encoded value. An object with members is
// refused unless it is {"$bytes":...} or is inside a list. It fails with ErrSyntax, ErrRange or ErrLimit.
func ParseJSON(raw []byte) ([]byte, error) {
	var r JSONReader
	r.Begin(raw)
	enc, err := r.Value(nil)
	if err == nil {
		err = r.End()
	}
	return enc, err
}

// Field is a named value. Enc is the encoded value; in a put, an empty Enc unsets the field.
type Field struct {
	Name string
	Enc  []byte
}

// ParseJSONObject parses raw, the JSON object of a row, and returns its fields sorted by name. The members of
// a nested object become fields named by path, and an empty object becomes a field that holds the empty
// record. It fails as ParseJSON does, and with ErrSyntax if a member occurs twice.
func ParseJSONObject(raw []byte) ([]Field, error) {
	var r JSONReader
	r.Begin(raw)
	fields, err := r.Fields()
	if err == nil {
		err = r.End()
	}
	return fields, err
}

// AppendJSONObject appends the JSON object of a row whose fields are sorted by name. Fields named by path
// become nested objects. It is the inverse of ParseJSONObject, except that an alias such as No\. (see
// SplitPath) is read back as No., unless the row has both names.
func AppendJSONObject(dst []byte, fields []Field) []byte { return appendObject(dst, fields, false) }

// AppendExactJSONObject is like AppendJSONObject, but every name is read back as it is. Use it for fields
// that will be written to the row that they came from.
func AppendExactJSONObject(dst []byte, fields []Field) []byte { return appendObject(dst, fields, true) }

func appendObject(dst []byte, fields []Field, exact bool) []byte {
	flat := true
	for _, f := range fields {
		flat = flat && strings.IndexByte(f.Name, '.') < 0 && strings.IndexByte(f.Name, '\\') < 0
	}
	if !flat {
		return appendNested(dst, leavesOf(fields, exact), 0)
	}
	dst = append(dst, '{')
	for _, f := range fields {
		dst = append(appendQuoted(dst, escapeMember(f.Name)), ':')
		dst = append(AppendJSON(dst, f.Enc), ',')
	}
	return closeWith(dst, '}')
}

// leaf is a field whose name has been split into a path of member names.
type leaf struct {
	path    []string
	enc     []byte
	wrapped bool // the value goes into a member $value, even if no other leaf is below it
}

// leavesOf returns the leaves of a row's fields, sorted by path. No two of them have the same path.
//
// Names that begin with the member "No." have two spellings, which JSONReader tells apart by the member's
// value: a plain value belongs to the field No., and an object holds No\. and the fields below it. A row may
// have both. Then No. gives way, and is split at its dots, which is read back as the same name:
//
//	No.  No\.  No\..x    {"No":{"":1},"No.":{"$value":2,"x":3}}
func leavesOf(fields []Field, exact bool) []leaf {
	leaves := make([]leaf, len(fields))
	escaped := map[string]bool{} // the first members of names with escapes
	for i, f := range fields {
		leaves[i] = leaf{path: SplitPath(f.Name), enc: f.Enc}
		if strings.IndexByte(f.Name, '\\') >= 0 {
			escaped[leaves[i].path[0]] = true
		}
	}

	displaced := map[string]bool{}
	for i, f := range fields {
		if escaped[f.Name] && isPlainName(f.Name) {
			leaves[i].path, displaced[f.Name] = strings.Split(f.Name, "."), true
		}
	}
	for i, f := range fields {
		path := leaves[i].path
		isAlias := len(path) == 1 && path[0] != f.Name && isPlainName(path[0])
		leaves[i].wrapped = isAlias && (exact || displaced[path[0]])
	}
	slices.SortFunc(leaves, func(a, b leaf) int { return slices.Compare(a.path, b.path) })
	return leaves
}

// appendNested appends the JSON object for leaves, which must be sorted by path and agree in the first depth
// elements of their paths.
func appendNested(dst []byte, leaves []leaf, depth int) []byte {
	dst = append(dst, '{')
	if len(leaves) > 0 && len(leaves[0].path) == depth {
		dst = append(AppendJSON(append(dst, `"`+selfMember+`":`...), leaves[0].enc), ',')
		leaves = leaves[1:]
	}
	for len(leaves) > 0 {
		n, member := 1, leaves[0].path[depth]
		for n < len(leaves) && leaves[n].path[depth] == member {
			n++
		}
		dst = append(appendQuoted(dst, escapeMember(member)), ':')
		if n == 1 && len(leaves[0].path) == depth+1 && !leaves[0].wrapped {
			dst = AppendJSON(dst, leaves[0].enc)
		} else {
			dst = appendNested(dst, leaves[:n], depth+1)
		}
		dst = append(dst, ',')
		leaves = leaves[n:]
	}
	return closeWith(dst, '}')
}
