package pgtype

import (
	"cmp"
	"hash/fnv"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/table/value"
)

// Enum types have their own range of OIDs, so they can be recognized from the Type alone. An enum type has an
// even OID, and its array type has the next OID.
const (
	firstEnum Type = 3 << 29
	enumCount      = 1 << 28
)

// EnumType returns the OID of the enum type with the given stored name.
func EnumType(name string) Type {
	h := fnv.New64a()
	h.Write([]byte(name))
	return firstEnum + 2*Type(h.Sum64()%enumCount)
}

// IsEnum reports whether t is an enum type.
func (t Type) IsEnum() bool { return t >= firstEnum && t < firstEnum+2*enumCount && t%2 == 0 }

// Scalar returns the type of the elements of an array type, and any other type unchanged.
func (t Type) Scalar() Type {
	return cmp.Or(t.Element(), t)
}

// entry returns the description of a type. Only a Catalog knows the name of an enum type.
func (t Type) entry() typeEntry {
	switch {
	case t.IsEnum():
		return typeEntry{Info: Info{OID: t, Array: t + 1, Name: "enum", Bytes: 4, Category: "E"}}
	case (t - 1).IsEnum():
		return typeEntry{Info{OID: t, Name: "_enum", Standard: "enum[]", Bytes: -1, Category: "A"}, t - 1}
	}
	return typeEntries()[t]
}

// Label is a value of an enum type. It carries its rank, so sorting needs no definition of the type.
type Label struct {
	Text string
	Rank int
}

// Enum is the definition of an enum type.
type Enum struct {
	Type   Type
	Name   string // the stored name
	Labels []string

	values map[string]Value
}

// NewEnum returns the definition of an enum type.
func NewEnum(name string, labels []string) *Enum {
	e := &Enum{Type: EnumType(name), Name: name, Labels: labels, values: map[string]Value{}}
	for rank, text := range labels {
		e.values[text] = Label{text, rank}
	}
	return e
}

// Decode is like the function Decode for a value of the type, or for an array of such values if isArray.
func (e *Enum) Decode(enc []byte, isArray bool) (Value, bool) {
	kind := value.KindOf(enc)
	switch {
	case kind == value.KindNull || value.Absent(enc):
		return nil, true
	case !isArray:
		v, ok := e.values[string(value.AppendPlain(nil, enc))]
		return v, ok
	case kind != value.KindList:
		return nil, false
	}

	a := Array{Lower: 1}
	for item := range value.Elements(enc) {
		v, ok := e.Decode(item, false)
		if !ok {
			return nil, false
		}
		a.Elements = append(a.Elements, v)
	}
	return a, true
}

func (e *Env) enum(t Type) (found *Enum) {
	if e != nil && e.Catalog != nil {
		var err error
		found, err = e.Catalog.Enum(t)
		check(err)
	}
	if found == nil {
		panic(pgparse.Errorf(pgparse.CodeUndefinedObject, "type with OID %d does not exist", t))
	}
	return found
}

func (e *Enum) parse(text string) Value {
	v, ok := e.values[text]
	if !ok {
		panic(pgparse.Errorf(pgparse.CodeInvalidText, "invalid input value for enum %s: %.80q", e.Name, text))
	}
	return v
}

func (l library) addEnums() {
	labelsOf := func(c *Call) []Value {
		e := c.Env.enum(c.Args[0])
		return lists.Map(e.Labels, func(text string) Value { return e.values[text] })
	}
	l.add("enum_range", AnyArray, general(func(c *Call, _ []Value) Array { return ArrayOf(labelsOf(c)...) }), anyEnum).withNulls()
	l.add("enum_range", AnyArray, general(func(c *Call, v []Value) Array {
		all := ArrayOf(labelsOf(c)...)
		return all.Slice(int64(optional(v, 0, Label{}).Rank+1), int64(optional(v, 1, Label{Rank: len(all.Elements)}).Rank+1))
	}), anyEnum, anyEnum).withNulls()

	for _, name := range [...]string{"enum_first", "enum_last"} {
		l.add(name, anyEnum, general(func(c *Call, _ []Value) Value {
			all := labelsOf(c)
			switch {
			case len(all) == 0:
				panic(pgparse.Errorf("55000", "enum %s contains no values", c.Env.enum(c.Args[0]).Name))
			case name == "enum_first":
				return all[0]
			}
			return all[len(all)-1]
		}), anyEnum).withNulls()
	}
}
