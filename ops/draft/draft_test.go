package draft

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"aergo/repo/object"
)

func sample() []byte {
	at := object.Sum([]byte("a block"))
	d := Draft{Who: object.Identity{Name: "Bo"}, Sent: at, SentTo: "bo+sheet", Rows: []*Row{
		{Table: "prices", ID: "0261", Deleted: at, Unsent: true},
		{Table: "prices", ID: "new-1", Key: []byte{2, 'b'}, Cells: []Cell{{"name", []byte("Glue"), at}}},
	}}
	return d.encode()
}

func TestADamagedFileIsRefused(t *testing.T) {
	data := sample()
	if d, err := decode(data); err != nil || !bytes.Equal(d.encode(), data) {
		t.Fatalf("read %+v: %v", d, err)
	}

	for i := range data {
		flipped := slices.Clone(data)
		flipped[i] ^= 4
		for _, bad := range [][]byte{flipped, data[:i]} {
			if _, err := decode(bad); err == nil {
				t.Errorf("damage at byte %d is not noticed", i)
			}
		}
	}

	data[1] = version + 1
	if _, err := decode(data); !errors.Is(err, object.ErrLater) {
		t.Errorf("a later version: %v", err)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(sample())
	f.Fuzz(func(t *testing.T, data []byte) {
		if d, err := decode(data); err == nil {
			if _, err := decode(d.encode()); err != nil {
				t.Error(err)
			}
		}
	})
}
