package erasure

import (
	"errors"
	"testing"

	"aergo/repo/object"
)

func TestOnlyWellFormedErasuresAreRead(t *testing.T) {
	record := &Record{Values: []Value{{Table: "t", Key: "k", Field: "f", Hash: object.Hash{1}}}}
	for _, test := range []struct {
		name      string
		change    func(tag *object.Tag, e *object.Extension)
		isErasure bool
		want      error
	}{
		{"valid", func(*object.Tag, *object.Extension) {}, true, nil},
		{"another name", func(tag *object.Tag, _ *object.Extension) { tag.Name = "v1" }, false, nil},
		{"no extensions", func(tag *object.Tag, _ *object.Extension) { tag.Extensions = nil }, false, nil},
		{"another extension", func(_ *object.Tag, e *object.Extension) { e.ID++ }, false, nil},
		{"later version", func(_ *object.Tag, e *object.Extension) { e.Data[1] = version + 1 }, false, object.ErrLater},
		// Three empty lists of one byte each follow the value.
		{"empty is 2", func(_ *object.Tag, e *object.Extension) { e.Data[len(e.Data)-4] = 2 }, false, object.ErrMalformed},
		{"trailing byte", func(_ *object.Tag, e *object.Extension) { e.Data = append(e.Data, 0) }, false, object.ErrMalformed},
	} {
		tag := &object.Tag{Name: Prefix + "1", Extensions: record.Extensions()}
		test.change(tag, &tag.Extensions[0])
		if got, err := Of(tag); (got != nil) != test.isErasure || !errors.Is(err, test.want) {
			t.Errorf("%s: record is %+v, error is %v, want %v", test.name, got, err, test.want)
		}
	}
}
