package link

import (
	"bytes"
	"fmt"
	"testing"

	"aergo/contract/lang"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

// Tests that use whole repositories are in package links.

func TestHintsCanBeTyped(t *testing.T) {
	const rest = " to fetch it, or aergo call --quote to fetch everything that the call needs"
	for words, want := range map[string]string{
		"shop.f: not quoted: acme.orders/4711":            "run aergo quote acme orders 4711" + rest,
		"shop.f: quoted too long ago: acme.a b/it's; a/b": `run aergo quote acme 'a b' 'it'\''s; a/b'` + rest,
		"shop.f: not quoted: acme.orders/-1":              "run aergo quote acme orders -- -1" + rest,
		"shop.f: there is no table acme.orders":           "run aergo quote acme orders --no-rows" + rest,
		"shop.f: there is no table orders":                "",
		"shop.f: gone from its ledger: acme.orders/1":     "the other ledger has deleted it; remove the references to it, and quote it again",
	} {
		if got := Hint(words); got != want {
			t.Errorf("%q: %q, want %q", words, got, want)
		}
	}
}

func TestTrustHasOneSpelling(t *testing.T) {
	trust := Trust{Delegates: object.Sum(nil), Changed: 3}
	if got, err := ParseTrust(trust.String()); err != nil || got != trust {
		t.Errorf("%+v, %v", got, err)
	}
	for _, text := range []string{"", "{}", " " + trust.String(), trust.String()[:20], `{"Changed":3}`} {
		if _, err := ParseTrust(text); err == nil {
			t.Errorf("%q is taken", text)
		}
	}
}

func TestPoliciesKeepToTheirBounds(t *testing.T) {
	for depth, isGood := range map[int64]bool{-1: false, 0: true, MaxDepth: true, MaxDepth + 1: false} {
		if _, err := policyOf([]lang.Value{lang.OfInt(depth), {}, {}}); (err == nil) != isGood {
			t.Errorf("depth %d: %v", depth, err)
		}
	}
}

func TestTimesRiseWithHeights(t *testing.T) {
	followed := Block{Height: 5, ID: object.Sum(nil), TimeMillis: 50}
	for other, contradicts := range map[[2]uint64]bool{{4, 40}: false, {6, 60}: false, {4, 60}: true, {6, 50}: true} {
		if why := followed.ConflictWith(Block{Height: other[0], ID: object.Hash{1}, TimeMillis: other[1]}); (why != "") != contradicts {
			t.Errorf("%v: %q", other, why)
		}
	}
}

func TestATableThatIsTooWideIsNotDescribed(t *testing.T) {
	for columns, isDescribed := range map[int]bool{MaxFields - 1: true, MaxFields: false} {
		s := &table.Schema{Key: []string{"c0"}}
		for i := range columns {
			s.Columns = append(s.Columns, table.Column{Name: fmt.Sprint("c", i), Type: value.TypeText, Position: uint64(i)})
		}
		row, err := table.AppendRow(nil, s.Fields())
		if p := (Contents{Table: "wide", schema: row}); err != nil || (p.Describe() != nil) != isDescribed {
			t.Errorf("%d columns and a key: %v", columns, err)
		}
	}
}

func FuzzProof(f *testing.F) {
	f.Add((&Proof{Seal: key.Signature{1}, Headers: [][]byte{{1}}}).Encode())
	f.Add((&Proof{Contents: Contents{Table: "orders", Keys: [][]byte{{0x14}}}}).Encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		Ledger{}.Table(data)
		if p, err := DecodeProof(data); err == nil && !bytes.Equal(p.Encode(), data) {
			t.Errorf("%x is written as %x", data, p.Encode())
		}
	})
}
