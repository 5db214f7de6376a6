package value

import (
	"encoding/base64"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"aergo/internal/hint"
	"aergo/repo/object"
)

const (
	maxPathDepth = 64       // nesting limit for objects whose members become fields
	maxNames     = 16 << 10 // limit on the field names that a JSONReader caches
)

// Value reads the next JSON value, converts it as ParseJSON does, and appends the encoded value to dst.
func (r *JSONReader) Value(dst []byte) ([]byte, error) { return r.value(dst, 0) }

// value appends the next value; depth is the number of lists and records around it.
func (r *JSONReader) value(dst []byte, depth int) ([]byte, error) {
	from := len(dst)
	switch kind := r.Kind(); kind {
	case '[', '{':
		at := r.At()
		var err error
		if kind == '[' {
			dst, err = r.list(dst, at, depth)
		} else {
			dst, err = r.record(dst, at, depth)
		}
		if err == nil {
			err = tooLargeError(at, len(dst)-from)
		}
		r.last = at
		return dst, err
	}
	raw, err := r.dec.ReadValue()
	if err != nil {
		return dst, r.wrapError(err)
	}
	at := int(r.dec.InputOffset()) - len(raw)
	r.last = at
	switch raw[0] {
	case '"':
		dst = appendTextBytes(dst, unquote(raw))
		return dst, tooLargeError(at, len(dst)-from)
	case 'n':
		return AppendNull(dst), nil
	case 't', 'f':
		return AppendBool(dst, raw[0] == 't'), nil
	}
	if dst, err = appendNumber(dst, raw); err != nil {
		return dst, &JSONError{at, err}
	}
	return dst, nil
}

func tooLargeError(at, sizeBytes int) error {
	if sizeBytes <= maxInputBytes {
		return nil
	}
	return &JSONError{at, hint.With(fmt.Errorf("value of %d bytes: %w of %d", sizeBytes, ErrLimit, MaxLongBytes),
		"store it as a file with aergo file put, or split it into smaller values; nothing was changed")}
}

func tooDeepError(at, maxDepth int) error {
	return &JSONError{at, fmt.Errorf("nested deeper than %d: %w", maxDepth, ErrLimit)}
}

func (r *JSONReader) list(dst []byte, at, depth int) ([]byte, error) {
	if depth == MaxDepth {
		return dst, tooDeepError(at, MaxDepth)
	}
	var body []byte
	n := 0
	err := r.Elements(func() (err error) {
		n++
		body, err = r.value(body, depth+1)
		return err
	})
	dst = append(object.AppendArray(dst, 1+n), tagList)
	return append(dst, body...), err
}

// record reads a JSON object and appends it as a value of KindRecord, or as bytes or a file if it is
// {"$bytes":...}. A record that is not nested in another value (depth 0) must be empty.
func (r *JSONReader) record(dst []byte, start, depth int) ([]byte, error) {
	var fields []Field
	var blob []byte
	err := r.Members(func(name []byte, at int) (err error) {
		switch {
		case blob != nil || string(name) == bytesMember:
			blob, err = r.blob(len(fields) == 0 && blob == nil, at)
			return err
		case depth == 0:
			return &JSONError{at, syntaxError("object with members where one value stands")}
		case string(name) == selfMember:
			return &JSONError{at, syntaxError(selfMember + " has no place inside a list")}
		}
		enc, err := r.value(nil, depth+1)
		fields = append(fields, Field{Name: unescapeMember(string(name)), Enc: enc})
		return err
	})
	switch {
	case err != nil:
		return dst, err
	case blob != nil:
		return append(dst, blob...), nil
	case depth == MaxDepth:
		return dst, tooDeepError(start, MaxDepth)
	}
	sortFields(fields)
	return AppendRecord(dst, fields), nil
}

func sortFields(fields []Field) {
	slices.SortFunc(fields, func(a, b Field) int { return strings.Compare(a.Name, b.Name) })
}

// blob reads the value of a "$bytes" member, and returns the encoded bytes or file. It fails unless isOnly
// reports that the object has no other member. at is the offset of the member's name, for errors.
func (r *JSONReader) blob(isOnly bool, at int) ([]byte, error) {
	if !isOnly {
		return nil, &JSONError{at, syntaxError(bytesMember + " stands beside another member")}
	}
	if r.Kind() == '{' {
		return r.file()
	}
	text, ok, err := r.Text()
	if err != nil {
		return nil, err
	}
	b, err := base64.StdEncoding.Strict().DecodeString(string(text))
	if !ok || err != nil || base64.StdEncoding.EncodeToString(b) != string(text) {
		return nil, &JSONError{r.last, syntaxError("bad base64")}
	}
	return AppendBytes(nil, b), tooLargeError(r.last, len(b))
}

// Fields reads the next value, an object, as ParseJSONObject does. The fields are valid until it is called
// again.
func (r *JSONReader) Fields() ([]Field, error) {
	r.fields, r.memory = r.fields[:0], r.memory[:0]
	at := r.At()
	if err := r.object("", 0); err != nil {
		return nil, err
	}
	for i := 1; i < len(r.fields); i++ {
		if r.fields[i-1].Name >= r.fields[i].Name {
			sortFields(r.fields)
			break
		}
	}
	for i := 1; i < len(r.fields); i++ {
		if r.fields[i-1].Name == r.fields[i].Name {
			return nil, &JSONError{at, syntaxError(fmt.Sprintf("field %q stands twice", r.fields[i].Name))}
		}
	}
	return r.fields, nil
}

// Release hands the result of the last call of Fields over to the caller, so that it stays valid after
// further calls.
func (r *JSONReader) Release() {
	r.fields = make([]Field, 0, len(r.fields))
	r.memory = make([]byte, 0, len(r.memory)+len(r.memory)/4) // the next row probably has a similar size
}

// object reads the next object and adds its members to r.fields, with names below path.
func (r *JSONReader) object(path string, depth int) error {
	start, from := r.At(), len(r.memory)
	if depth == maxPathDepth {
		return tooDeepError(start, maxPathDepth)
	}
	n, isBytes := 0, false
	err := r.Members(func(member []byte, at int) (err error) {
		n++
		if isBytes || string(member) == bytesMember {
			if depth == 0 {
				return &JSONError{at, syntaxError(bytesMember + " has no place here")}
			}
			blob, err := r.blob(n == 1, at)
			isBytes, r.memory = true, append(r.memory, blob...)
			return err
		}
		name, known := path, false
		if depth == 0 {
			name, known = r.names[string(member)]
		}
		if !known {
			name = fieldName(path, string(member), depth)
		}
		if r.Kind() == '{' {
			if depth == 0 && string(member) != selfMember {
				name = childPath("", string(member))[1:]
			}
			return r.object(name, depth+1)
		}
		from := len(r.memory)
		if r.memory, err = r.Value(r.memory); err != nil || known {
			r.add(name, from)
			return err
		}
		if err = r.addNew(name, from, at); err == nil && depth == 0 {
			if r.names == nil || len(r.names) >= maxNames {
				r.names = map[string]string{}
			}
			r.names[string(member)] = name
		}
		return err
	})
	switch {
	case err != nil || depth == 0 || n > 0 && !isBytes:
		return err
	case n == 0:
		r.memory = AppendEmptyRecord(r.memory)
	}
	if depth == 1 { // the object is the value of a top-level member, whose name may need no escapes
		path = JoinPath(SplitPath(path)...)
	}
	return r.addNew(path, from, start)
}

// add adds a field whose encoded value is r.memory[from:].
func (r *JSONReader) add(name string, from int) {
	r.fields = append(r.fields, Field{Name: name, Enc: r.memory[from:len(r.memory):len(r.memory)]})
}

// addNew is like add, but first validates the name. at is the name's offset in the text, for errors.
func (r *JSONReader) addNew(name string, from, at int) error {
	if err := CheckName(name); err != nil {
		return &JSONError{at, err}
	}
	r.add(name, from)
	return nil
}

// fieldName returns the field name for a member of the object at path.
func fieldName(path, member string, depth int) string {
	switch {
	case member == selfMember:
		return path
	case depth == 0:
		return JoinPath(unescapeMember(member))
	}
	return childPath(path, member)
}

// childPath returns the path of a member under another path.
func childPath(path, member string) string { return path + JoinPath("", unescapeMember(member)) }

// unescapeMember undoes escapeMember: it removes one $ from an escaped reserved name such as $$bytes.
func unescapeMember(name string) string {
	if isMarker(name) {
		return name[1:]
	}
	return name
}

// appendNumber appends the exact value of a JSON number literal, which may have an exponent.
func appendNumber(dst, lit []byte) ([]byte, error) {
	if out, ok := parseNumeral(dst, lit); ok {
		return out, nil
	}
	mantissa, exponent, hasExponent := strings.Cut(strings.ToLower(string(lit)), "e")
	exp := 0
	if hasExponent {
		var err error
		if exp, err = strconv.Atoi(exponent); err != nil || len(exponent) > 6 {
			return dst, syntaxError(fmt.Sprintf("number %.40q: bad exponent", lit))
		}
	}
	if len(mantissa) > 4*maxNumeralBytes {
		return dst, fmt.Errorf("number of %d digits: %w", len(mantissa), ErrRange)
	}
	whole, fraction, _ := strings.Cut(mantissa, ".")
	c, _ := new(big.Int).SetString(whole+fraction, 10)
	scale := len(fraction) - exp
	if scale < 0 {
		if c.Sign() != 0 {
			// 10^78 already exceeds 2^256. Rejecting large exponents early avoids computing a huge power of
			// ten.
			if scale < -OperandBits {
				return dst, fmt.Errorf("number %.40s: %w", lit, ErrRange)
			}
			c.Mul(c, new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(-scale)), nil))
		}
		scale = 0
	}
	if c.BitLen() > OperandBits {
		return dst, fmt.Errorf("number of %d bits: %w", c.BitLen(), ErrRange)
	}
	return AppendDecimal(dst, c, scale)
}
