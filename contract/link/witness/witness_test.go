package witness_test

import (
	"bytes"
	"math/big"
	"testing"

	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/witness"
	"aergo/internal/test/must"
)

// Tests of voting that use whole repositories are in bridge/attestor.

func TestAQuorumIsTheLeastAboveTwoThirds(t *testing.T) {
	for total := int64(1); total < 100; total++ {
		q := witness.Panel{{Weight: big.NewInt(total)}}.Quorum().Int64()
		if 3*q <= 2*total || 3*(q-1) > 2*total {
			t.Errorf("the quorum of %d is %d", total, q)
		}
	}
}

func FuzzDecode(f *testing.F) {
	key := []lang.Value{lang.OfInt(1)}
	rows := witness.Rows{
		Table: &lang.Table{Name: "t", Key: []string{"id"}, Columns: link.Columns("id integer", "x any")},
		Rows:  []link.Row{{Key: key}, {Key: key, Values: link.Record{"id": key[0], "x": lang.OfText("a")}}},
	}
	body, err := rows.Encode()
	must.Do(f, err)
	f.Add((&witness.Statement{Link: "bank", Number: 1, Body: body}).Encode())

	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := witness.DecodeStatement(data)
		if err != nil {
			return
		}
		if !bytes.Equal(s.Encode(), data) {
			t.Error("a statement has two encodings")
		}
		if rows, err := witness.DecodeRows(s.Body); err == nil {
			_, _ = rows.Encode()
		}
	})
}
