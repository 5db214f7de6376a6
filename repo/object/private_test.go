package object_test

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"aergo/repo/object"
)

func TestCutPrivateLabelsEveryPieceAndSaltsTheHash(t *testing.T) {
	longest := strings.Repeat("a", object.MaxReadersBytes)
	noise := make([]byte, 1<<20+1)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	for _, content := range [][]byte{nil, []byte("7"), noise, make([]byte, 2<<20)} {
		var last []byte
		var top object.Hash
		var topPiece *object.PrivatePiece
		label := object.Label{Readers: longest, Salt: [object.SaltSize]byte{1}}
		ref, err := object.NewFileCutter().CutPrivate(bytes.NewReader(content), label, func(h object.Hash, data []byte) error {
			last = data
			if _, err := object.FileParts(data); err != nil || object.Sum(data) != h || len(data) > object.MaxSizeBytes {
				t.Errorf("an object of %d bytes: %v", len(data), err)
			}
			if p, err := object.DecodePrivatePiece(data); err == nil && p.Label == label {
				top, topPiece = h, p
			} else if !object.IsPrivateHead(data) {
				t.Errorf("an object lacks the label: %v", err)
			}
			return nil
		})
		if err != nil || ref.SizeBytes != uint64(len(content)) || ref.Hash != object.Sum(last) {
			t.Fatalf("%d bytes are cut to %v: %v", len(content), ref, err)
		}
		if head, err := topPiece.Head(top); err != nil || head.Ref() != ref {
			t.Errorf("the topmost piece leads to another head: %v", err)
		}

		label.Salt[0]++
		if other, _ := object.NewFileCutter().CutPrivate(bytes.NewReader(content), label, nil); other == ref {
			t.Error("the hash does not depend on the salt")
		}
	}

	for _, readers := range []string{"", longest + "a"} {
		_, cut := object.NewFileCutter().CutPrivate(strings.NewReader(""), object.Label{Readers: readers}, nil)
		_, decoded := object.DecodePrivateHead((&object.PrivateHead{Readers: readers}).Encode())
		if !errors.Is(cut, object.ErrMalformed) || !errors.Is(decoded, object.ErrMalformed) {
			t.Errorf("readers of %d bytes: %v, %v", len(readers), cut, decoded)
		}
	}
	if _, err := object.DecodePrivatePiece([]byte("\x85\x01\x0d\x61a\x41s\x83\x01\x07\x40")); !errors.Is(err, object.ErrMalformed) {
		t.Errorf("a short salt: %v", err)
	}
}
