package value

import (
	"context"
	"fmt"
	"io"

	"aergo/repo/object"
)

// Copy writes the content of a value: texts and bytes verbatim, anything else as JSON. A long value is
// streamed piece by piece, and so takes little memory, unless it is a list with pending changes.
func Copy(ctx context.Context, to io.Writer, from object.Getter, enc []byte) error {
	kind, ref, long := AsLong(enc)
	if HasChanges(enc) {
		whole, err := Whole(ctx, from, enc)
		if err != nil {
			return err
		}
		enc, long = whole, false
	}
	switch {
	case long && kind == KindList:
		list := &listWriter{to: to}
		if err := object.CopyValue(ctx, list, from, ref); err != nil {
			return err
		}
		return list.close()
	case long:
		return object.CopyValue(ctx, to, from, ref)
	case KindOf(enc) == KindList:
		list := &listWriter{to: to}
		if _, err := list.Write(enc); err != nil {
			return err
		}
		return list.close()
	}
	data, isText := AsText(enc)
	if !isText {
		var isBytes bool
		data, isBytes = AsBytes(enc)
		if !isBytes {
			data = AppendJSON(nil, enc)
		}
	}
	_, err := to.Write(data)
	return err
}

// listWriter converts an encoded list, which may be written in arbitrary parts, to JSON, element by element.
type listWriter struct {
	to        io.Writer
	rest      []byte // buffered input that is not yet a complete element
	left      int    // number of elements still expected
	separator byte   // the character to write before the next element; 0 until begin
	out       []byte
}

// Write implements io.Writer.
func (l *listWriter) Write(part []byte) (int, error) {
	l.rest = append(l.rest, part...)
	at := 0
	if l.separator == 0 {
		at = l.begin()
		if at == 0 {
			return 0, fmt.Errorf("list: %w", object.ErrMalformed)
		}
	}
	l.out = l.out[:0]
	for l.left > 0 {
		_, size := object.ItemSize(l.rest[at:])
		if size == 0 {
			break
		}
		l.out = AppendJSON(append(l.out, l.separator), l.rest[at:at+size])
		l.separator, l.left, at = ',', l.left-1, at+size
		if len(l.out) > 64<<10 {
			if _, err := l.to.Write(l.out); err != nil {
				return 0, err
			}
			l.out = l.out[:0]
		}
	}
	l.rest = append(l.rest[:0], l.rest[at:]...)
	if len(l.rest) > MaxBytes {
		return 0, fmt.Errorf("list: %w: an element of more than %d bytes", object.ErrMalformed, MaxBytes)
	}
	_, err := l.to.Write(l.out)
	return len(part), err
}

// begin parses the list's array header and tag, and returns their length, or 0 if they are invalid. It cannot
// use an object.Reader, which requires at least one byte of input for each element of an array.
func (l *listWriter) begin() int {
	if len(l.rest) < 10 && KindOf(l.rest) != KindList || l.rest[0]>>5 != 4 {
		return 0
	}
	n, head := int(l.rest[0]&0x1f), 1
	if n >= 24 {
		head += 1 << (n - 24)
		n = 0
		for _, c := range l.rest[1:min(head, 9)] {
			n = n<<8 | int(c)
		}
	}
	if head > 9 || l.rest[head] != tagList {
		return 0
	}
	l.left, l.separator = n-1, '['
	return head + 1
}

// close writes the end of the JSON list. It fails if the input was incomplete or had trailing bytes.
func (l *listWriter) close() error {
	end := "]"
	switch {
	case l.left > 0 || len(l.rest) > 0 || l.separator == 0:
		return fmt.Errorf("list: %w: %d elements are missing, and %d bytes left", object.ErrMalformed, l.left, len(l.rest))
	case l.separator == '[':
		end = "[]"
	}
	_, err := io.WriteString(l.to, end)
	return err
}
