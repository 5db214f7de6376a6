package formats

import (
	"bytes"
	"errors"
	"testing"

	"aergo/format"
)

var errLeft = errors.New("the client has left")

// stopAt returns a function that fails from its nth call on, and the count of its calls.
func stopAt(n int) (stop func() error, calls *int) {
	calls = new(int)
	return func() error {
		*calls++
		if *calls >= n {
			return errLeft
		}
		return nil
	}, calls
}

func TestReadingEndsWhenItIsStopped(t *testing.T) {
	const rows, at = 500, 100
	book := xlsxOf(t, "", numbered("<row><c><v>%d</v></c></row>", rows), "<styleSheet/>")
	for name, file := range map[string][]byte{
		"csv":   []byte("id\n" + numbered("%d\n", rows)),
		"jsonl": []byte(numbered(`{"id":%d}`+"\n", rows)),
		"json":  []byte("[" + numbered(`{"id":%d},`, rows) + `{"id":0}]`),
		"xlsx":  book,
	} {
		stop, calls := stopAt(at)
		_, err := Read(name, bytes.NewReader(file), format.Options{Key: []string{"id"}, Stop: stop})
		if !errors.Is(err, errLeft) || *calls != at {
			t.Errorf("%s: it has asked %d times, and ends with %v", name, *calls, err)
		}
	}
}
