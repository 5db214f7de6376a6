package consensus_test

import (
	"bytes"
	"errors"
	"testing"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

func sampleRecords() map[string][]byte {
	c := &consensus.Certificate{
		Branch: object.Hash{1}, Height: 9, ID: object.Hash{2}, Delegates: object.Hash{3},
		Signed: []consensus.DelegateSignature{{Key: key.Public{1}}, {Key: key.Public{2}}},
	}
	return map[string][]byte{
		"certificate": c.Encode(), "evidence": consensus.EncodeEvidence(consensus.Evidence{A: consensus.SealedHeader{Raw: []byte("a")}}),
	}
}

// reencode decodes data as the named kind of record and encodes it again.
func reencode(name string, data []byte) ([]byte, error) {
	if name == "evidence" {
		e, err := consensus.DecodeEvidence(data)
		return consensus.EncodeEvidence(e), err
	}
	c, err := consensus.DecodeCertificate(data)
	if err != nil {
		return nil, err
	}
	return c.Encode(), nil
}

func TestRecordsRoundTrip(t *testing.T) {
	for name, data := range sampleRecords() {
		if got, err := reencode(name, data); err != nil || !bytes.Equal(got, data) {
			t.Errorf("%s: %x, %v; want %x", name, got, err, data)
		}
		if _, err := reencode(name, append(bytes.Clone(data), 0x80)); !errors.Is(err, object.ErrMalformed) {
			t.Errorf("%s with a byte too many: %v", name, err)
		}
	}
}

func FuzzEvidence(f *testing.F) { fuzzRecord(f, "evidence") }

func FuzzCertificate(f *testing.F) { fuzzRecord(f, "certificate") }

func fuzzRecord(f *testing.F, name string) {
	f.Add(sampleRecords()[name])
	f.Fuzz(func(t *testing.T, data []byte) {
		got, err := reencode(name, data)
		switch {
		case err != nil && !errors.Is(err, object.ErrMalformed):
			t.Fatalf("error %q does not wrap ErrMalformed", err)
		case err == nil && !bytes.Equal(got, data):
			t.Fatalf("two encodings of one record\n%x\n%x", data, got)
		}
	})
}

// TestCommonElementsAreReadFromAnyRecord reads the elements that the records of all engines share, from
// records whose format is otherwise unknown.
func TestCommonElementsAreReadFromAnyRecord(t *testing.T) {
	promise := func(block []byte) []byte {
		b := object.AppendUint(object.AppendArray(nil, 4), 1)
		b = object.AppendUint(object.AppendArray(b, 1), 7)
		return object.AppendBytes(object.AppendText(b, "what it likes"), block)
	}
	h, body := sample()
	sealed, err := consensus.NewBlock(h.Encode(), key.Signature{7}, body)
	if err != nil {
		t.Fatal(err)
	}
	block := sealed.Encode()
	for _, test := range []struct {
		record consensus.Record
		want   string
		fails  bool
	}{
		{record: consensus.Record{Kind: consensus.RecordBlock, Data: block}, want: string(block)},
		{record: consensus.Record{Kind: consensus.RecordVoteState, Data: promise(block)}, want: string(block)},
		{record: consensus.Record{Kind: consensus.RecordVoteState, Data: promise(nil)}},
		{record: consensus.Record{Kind: consensus.RecordState, Data: []byte("state")}},
		{record: consensus.Record{Kind: consensus.RecordVoteState, Data: []byte("rubbish")}, fails: true},
		{record: consensus.Record{Kind: consensus.RecordVoteState}, fails: true},
	} {
		var got []byte
		b, err := test.record.Block()
		if b != nil {
			got = b.Encode()
		}
		if string(got) != test.want || (err != nil) != test.fails || err != nil && !errors.Is(err, object.ErrMalformed) {
			t.Errorf("%d %q: %q, %v", test.record.Kind, test.record.Data, got, err)
		}
	}
	state := object.AppendUint(object.AppendArray(nil, 6), 1)
	for i := range 3 {
		state = object.AppendHash(state, object.Hash{byte(i)})
	}
	state = object.AppendText(object.AppendUint(state, 9), "what it likes")
	if id, height, err := consensus.StateOf(state); err != nil || id != (object.Hash{2}) || height != 9 {
		t.Errorf("a state after block %s at height %d, %v", id.Short(), height, err)
	}
	if _, _, err := consensus.StateOf(state[:50]); !errors.Is(err, object.ErrMalformed) {
		t.Errorf("a state cut short: %v", err)
	}
}
