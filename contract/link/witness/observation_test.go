package witness_test

import (
	"bytes"
	"math"
	"testing"

	"aergo/contract/link"
	"aergo/contract/link/witness"
	"aergo/internal/test/contracttest"
	"aergo/internal/test/must"
	"aergo/repo/object"
)

func TestAnObservationHasOneEncoding(t *testing.T) {
	encode := func(o *witness.Observation) []byte {
		body, err := o.Encode()
		must.Do(t, err)
		return body
	}
	block := link.Block{Height: 9, ID: object.Hash{1}, TimeMillis: 5000, State: object.Hash{2}}
	body := encode(&witness.Observation{Block: block, Depth: 3, IsComplete: true, Rows: newRows(t)})
	decoded, err := witness.DecodeObservation(body)
	must.Do(t, err)
	contracttest.Equal(t, "the block", decoded.Block, block)
	contracttest.Equal(t, "the encoding", string(encode(decoded)), string(body))

	for _, bad := range [][]byte{
		nil, body[:len(body)-1], append(bytes.Clone(body), 0), bytes.Replace(body, []byte("v1"), []byte("v2"), 1),
		encode(&witness.Observation{Depth: link.MaxDepth + 1}), encode(&witness.Observation{Block: link.Block{Height: math.MaxUint64}}),
	} {
		_, err := witness.DecodeObservation(bad)
		contracttest.Expect(t, err, "not about a block")
		if witness.ObservedTable(bad) != nil || witness.ObservedTable((&witness.Statement{Body: bad}).Encode()) != nil {
			t.Errorf("%x has a table", bad)
		}
	}
	_, err = witness.DecodeObservation(bytes.Replace(body, []byte("text"), []byte("tint"), 1))
	contracttest.Expect(t, err, "no rows of a table")
}
