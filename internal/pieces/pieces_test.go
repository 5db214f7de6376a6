package pieces_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"aergo/internal/pieces"
	"aergo/internal/test/random"
)

func TestVersionsShareAllButTheEditedPieces(t *testing.T) {
	scale := pieces.Scale{Size: 256}
	r := random.New(t)
	var old []byte
	for i := range 2000 {
		old = fmt.Appendf(old, "%d,%d\n", i, r.Uint32())
	}
	old = append(old, bytes.Repeat([]byte("no line end "), 500)...)
	before := scale.Cut(old, pieces.Text{}).Pieces
	if all, err := pieces.Decode(pieces.Append(nil, before)); err != nil || !slices.Equal(all, before) {
		t.Fatalf("the list does not come back: %v", err)
	}

	for range 50 {
		at := r.IntN(len(old) / 2)
		now := slices.Concat(old[:at], bytes.Repeat([]byte("x\n"), r.IntN(400)), old[at+r.IntN(300):])
		shared, oldEnd, newEnd := 0, 0, 0
		for _, run := range pieces.Common(before, scale.Cut(now, pieces.Text{}).Pieces) {
			if run.From < oldEnd || run.From+run.Shift < newEnd || !bytes.Equal(old[run.From:run.To], now[run.From+run.Shift:run.To+run.Shift]) {
				t.Fatalf("%+v is no common run", run)
			}
			shared, oldEnd, newEnd = shared+run.To-run.From, run.To, run.To+run.Shift
		}
		if len(old)-shared > 16*scale.Size {
			t.Errorf("an edit at %d leaves %d of %d bytes shared", at, shared, len(old))
		}
	}
}

func TestAKnownVersionChangesNoPiece(t *testing.T) {
	scale, r := pieces.Scale{Size: 256}, random.New(t)
	known := scale.Cut(bytes.Repeat([]byte("1,a line like all others\n"), 400), pieces.Text{})
	for range 200 {
		now := bytes.Clone(known.Data)
		now[r.IntN(len(now))] = "x\n"[r.IntN(2)] // mostly leaves the length and the start of its piece
		got := scale.Cut(now, known)
		if !slices.Equal(got.Pieces, scale.Cut(now, pieces.Text{}).Pieces) {
			t.Fatalf("the pieces of %q depend on the known version", now)
		}
		known = got
	}
}

func TestPiecesOfAKnownVersionAreNotHashedAgain(t *testing.T) {
	scale, text := pieces.Scale{Size: 256}, []byte("id\n1\n")
	known := pieces.Text{Data: text, Pieces: []pieces.Piece{{Sum: [32]byte{1}, To: len(text)}}}
	if got := scale.Cut(bytes.Clone(text), known); !slices.Equal(got.Pieces, known.Pieces) {
		t.Errorf("got %+v", got.Pieces)
	}
}

func TestMovedPiecesAreCommonOnlyInOrder(t *testing.T) {
	a, b := pieces.Piece{Sum: [32]byte{1}, To: 5}, pieces.Piece{Sum: [32]byte{2}, From: 5, To: 10}
	swapped := []pieces.Piece{{Sum: b.Sum, To: 5}, {Sum: a.Sum, From: 5, To: 10}}
	if got := pieces.Common([]pieces.Piece{a, b}, swapped); !slices.Equal(got, []pieces.Run{{From: 5, To: 10, Shift: -5}}) {
		t.Errorf("got %+v", got)
	}
}

func TestDecodeRefusesAPartOfAnEntry(t *testing.T) {
	for _, length := range []int{0, 35, 37} {
		if _, err := pieces.Decode(make([]byte, length)); !errors.Is(err, pieces.ErrDamaged) {
			t.Errorf("%d bytes: got %v", length, err)
		}
	}
}
