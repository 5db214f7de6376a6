package lightclient_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"aergo/consensus/directorytree"
	"aergo/consensus/lightclient"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// signedRefs returns a checkpoint of two branches and a tag, in a ledger that the first key has founded.
func signedRefs(t *testing.T, signer key.Private, head string) []byte {
	t.Helper()
	genesis := &object.Header{Producer: object.Identity{Name: "ada", Key: privateKeys(0, 1)[0].Public()}}
	root := object.Sum([]byte("root"))
	tree := directorytree.NewTree(object.Sum(nil), "",
		[]ref.Branch{{Name: "draft", Root: root, Head: root}, {Name: "master", Root: root, Head: object.Sum([]byte(head))}},
		[]ref.Tag{{Name: "v1", Block: root}})
	data, err := lightclient.SignRefs(tree, genesis.Encode(), 7, signer)
	must.Do(t, err)
	return data
}

func TestRefsVerifyOnlyWithTrustedSigner(t *testing.T) {
	keys := privateKeys(0, 2)
	byFounder, err := lightclient.ReadRefs(signedRefs(t, keys[0], "head"))
	must.Do(t, err)
	byOther, err := lightclient.ReadRefs(signedRefs(t, keys[1], "head"))
	must.Do(t, err)
	redated, err := lightclient.ReadRefs(bytes.Replace(signedRefs(t, keys[0], "head"), []byte("\n7\n"), []byte("\n8\n"), 1))
	must.Do(t, err)

	root := object.Sum([]byte("root"))
	want := []lightclient.ProvenRef{
		{Name: "draft", Block: root, Root: root}, {Name: "master", Block: object.Sum([]byte("head")), Root: root}, {Name: "v1", Block: root},
	}
	if !slices.Equal(byFounder.Refs, want) || byFounder.Size != 3 || byFounder.TimeMillis != 7 {
		t.Errorf("read %+v", byFounder)
	}

	lineage := lightclient.Trust{Lineage: byFounder.Lineage}
	for name, test := range map[string]struct {
		c     *lightclient.RefsCheckpoint
		trust lightclient.Trust
		holds bool
	}{
		"the founder, by the lineage": {byFounder, lineage, true},
		"another owner, by the key":   {byOther, lightclient.Trust{Owner: keys[1].Public()}, true},
		"another, by the lineage":     {byOther, lineage, false},
		"another key":                 {byFounder, lightclient.Trust{Owner: keys[1].Public()}, false},
		"another lineage":             {byFounder, lightclient.Trust{Lineage: root}, false},
		"only delegates":              {byFounder, lightclient.Trust{Delegates: root}, false},
		"a changed note":              {redated, lineage, false},
	} {
		if err := test.c.Verify(test.trust); test.holds && err != nil || !test.holds && !errors.Is(err, lightclient.ErrUnproven) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestReadRefsRejectsDamagedRefs(t *testing.T) {
	founder := privateKeys(0, 1)[0]
	data := signedRefs(t, founder, "head")
	lines := bytes.SplitAfter(data, []byte("\n"))
	earlier := bytes.SplitAfter(signedRefs(t, founder, "earlier"), []byte("\n"))

	for name, damaged := range map[string][]byte{
		"a proof of another tree": bytes.Replace(data, lines[2], earlier[2], 1),
		"a proof twice":           bytes.Replace(data, lines[1], lines[2], 1),
		"another name":            bytes.Replace(data, []byte("draft "), []byte("final "), 1),
		"no proof":                bytes.Replace(data, lines[1], []byte("draft\n"), 1),
		"the origin of a log":     bytes.ReplaceAll(data, []byte("/refs"), nil),
	} {
		if _, err := lightclient.ReadRefs(damaged); err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
	for size := range data {
		if _, err := lightclient.ReadRefs(data[:size]); !errors.Is(err, object.ErrMalformed) {
			t.Errorf("the first %d bytes: %v", size, err)
		}
	}

	none, err := lightclient.ReadRefs(slices.Concat(lines[0], slices.Concat(lines[4:]...)))
	if err != nil || len(none.Refs) != 0 || none.Size != 3 {
		t.Errorf("without proofs: %+v, %v", none, err)
	}
}
