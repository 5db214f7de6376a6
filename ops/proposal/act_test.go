package proposal

import (
	"bytes"
	"errors"
	"testing"

	"aergo/ops/mempool"
	"aergo/repo/key"
	"aergo/repo/object"
)

func signedActs() []Act {
	all := []Act{
		{Kind: Open, Into: "master", From: "bob+master", Title: "Prices", Target: object.Hash{1}, Head: object.Hash{2}},
		{Kind: Comment, Number: 1, Text: "Net?", Cell: Cell{"prices", "bolt", "price"}, TimeMillis: 7},
		{Kind: Approve, Number: 1, Target: object.Hash{1}, Head: object.Hash{2}},
	}
	for i := range all {
		all[i].sign(object.Hash{9}, key.FromSeed(object.Hash{3}))
	}
	return all
}

func TestEveryByteOfAnActIsSigned(t *testing.T) {
	keys := key.NewCache(1)
	for _, act := range signedActs() {
		s := act.submission()
		if got, err := decodeAct(s); err != nil || got != act || got.verify(keys, object.Hash{9}) != nil {
			t.Fatalf("%s comes back as %+v, %v", act.Kind, got, err)
		}
		if err := act.verify(keys, object.Hash{8}); !errors.Is(err, key.ErrBadSignature) {
			t.Errorf("%s holds in another ledger: %v", act.Kind, err)
		}

		for i := range s.Batch {
			s.Batch[i] ^= 1
			if got, err := decodeAct(s); err == nil && got.verify(keys, object.Hash{9}) == nil {
				t.Errorf("%s: byte %d can be changed", act.Kind, i)
			}
			s.Batch[i] ^= 1
		}
	}
}

func FuzzAct(f *testing.F) {
	for _, act := range signedActs() {
		f.Add(act.encode(), act.Seal[:])
	}
	f.Fuzz(func(t *testing.T, record, seal []byte) {
		if act, err := decodeAct(mempool.Submission{Batch: record, Seal: seal}); err == nil && !bytes.Equal(act.encode(), record) {
			t.Fatalf("%x is a second encoding of %+v", record, act)
		}
	})
}
