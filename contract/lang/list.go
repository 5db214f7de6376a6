package lang

import "aergo/table/value"

// OfList returns a list of elements. It refuses a list that is too deep or too large to be stored in a row.
func OfList(elements []Value) (Value, error) {
	encoded := make([][]byte, len(elements))
	for i, v := range elements {
		var err error
		if encoded[i], err = v.Append(nil); err != nil {
			return Value{}, err
		}
	}

	enc := value.AppendList(nil, encoded...)
	if value.Check(enc) != nil {
		return Value{}, errNotList()
	}
	return Value{kind: List, text: string(enc)}, nil
}

// Join concatenates two lists. It refuses a result that is too long.
func Join(a, b Value) (Value, error) {
	first, n := a.content()
	second, more := b.content()
	head := value.AppendList(nil, make([][]byte, n+more)...)
	if len(head)+len(first)+len(second) > value.MaxBytes {
		return Value{}, errNotList()
	}
	return Value{kind: List, text: string(head) + first + second}, nil
}

// content returns the encoded elements of a list, and their number.
func (v Value) content() (encoded string, n int) {
	size := 0
	for enc := range value.Elements([]byte(v.text)) {
		size, n = size+len(enc), n+1
	}
	return v.text[len(v.text)-size:], n
}

func errNotList() error {
	return Refuse("a list has at most %d bytes, is nested at most %d deep, and holds no file", value.MaxBytes, value.MaxDepth)
}

// HasElements reports whether v is a list. It is false for a record, although records also have the kind
// List.
func (v Value) HasElements() bool {
	return v.kind == List && value.KindOf([]byte(v.text)) == value.KindList
}

// Elements calls fn for the elements of a list, starting at the 0-based index from, until fn returns false.
// It refuses an element that is a record.
func (v Value) Elements(from int, fn func(Value) (more bool, err error)) error {
	for enc := range value.Elements([]byte(v.text)) {
		from--
		if from >= 0 {
			continue
		}
		if value.KindOf(enc) == value.KindRecord { // a row can hold a record only inside a list
			return Refuse("a program cannot look at a record inside a list")
		}
		element, err := Of(enc)
		if err != nil {
			return err
		}
		if more, err := fn(element); err != nil || !more {
			return err
		}
	}
	return nil
}

// AsFile returns the hash and the size in bytes of a file value, and whether v is a file.
func (v Value) AsFile() (hash string, size int64, ok bool) {
	if v.kind != File {
		return "", 0, false
	}
	ref, ok := value.AsFile([]byte(v.text))
	return string(ref.Hash[:]), int64(ref.SizeBytes), ok
}

// AllElements returns the elements of a list, and nil for any other value, including a record. It stops at an
// element that Elements refuses.
func (v Value) AllElements() (all []Value, err error) {
	if !v.HasElements() {
		return nil, nil
	}
	err = v.Elements(0, func(element Value) (bool, error) {
		all = append(all, element)
		return true, nil
	})
	return all, err
}
