package lightclient_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/consensus/lightclient"
	"aergo/internal/test/chains"
	"aergo/internal/test/must"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/table/execution"
)

func wantRefusal(t *testing.T, name string, err, sentinel error, words string) {
	t.Helper()
	if !errors.Is(err, sentinel) || !strings.Contains(err.Error(), words) {
		t.Errorf("%s: got %v, want %q with %q", name, err, sentinel, words)
	}
}

func TestRecordSizeLimits(t *testing.T) {
	large := make([]byte, lightclient.MaxProofBytes+1) // never read, so it takes no memory

	_, err := lightclient.DecodeProof(large)
	wantRefusal(t, "proof", err, object.ErrMalformed, "proof of")
	_, err = lightclient.DecodeEvidence(large)
	wantRefusal(t, "evidence", err, object.ErrMalformed, "evidence of")
	_, err = lightclient.DecodeFinality(large[:lightclient.MaxFinalityBytes+1])
	wantRefusal(t, "finality", err, object.ErrMalformed, "finality of")
	_, err = lightclient.ReadCheckpoint(large[:lightclient.MaxCheckpointBytes+1])
	wantRefusal(t, "checkpoint", err, object.ErrMalformed, "too large")
}

func TestReadCheckpointRejectsMalformedCheckpoints(t *testing.T) {
	origin, root := lightclient.Origin(object.Hash{1}), strings.Repeat("A", 43)+"="
	read := func(lines ...string) error {
		_, err := lightclient.ReadCheckpoint([]byte(strings.Join(lines, "\n") + "\n\n— node AAAAAAAA\n"))
		return err
	}
	must.Do(t, read(origin, "1", root))

	for words, lines := range map[string][]string{
		"fewer than three lines":  {origin, "1"},
		"does not name a ledger":  {object.Hash{1}.String(), "1", root},
		"size is not a number":    {origin, "-1", root},
		"root is not a hash":      {origin, "1", "AAAA"},
		"not in canonical format": {origin, "1", root, "", "extension"},
	} {
		wantRefusal(t, words, read(lines...), object.ErrMalformed, words)
	}
}

func TestMalformedFinalityAndProof(t *testing.T) {
	c := chains.New(object.Hash{1}, privateKeys(0, 2)...)
	c.Add(treeAt(1), privateKeys(2, 2)...)
	valid := c.Add(treeAt(2))

	f := roundTrip(t, valid)
	f.Changes = append(f.Changes, f.Changes[0])
	_, err := lightclient.DecodeFinality(f.Encode())
	wantRefusal(t, "a change twice", err, object.ErrMalformed, "height 1 is out of order")

	f = roundTrip(t, valid)
	slices.Reverse(f.Last.Keys)
	_, err = lightclient.DecodeFinality(f.Encode())
	wantRefusal(t, "descending keys", err, object.ErrMalformed, "is out of order")

	for words, p := range map[string]lightclient.Proof{
		"0 headers": {Owner: &lightclient.Ownership{}},
		"2 headers": {Owner: &lightclient.Ownership{}, Headers: [][]byte{{1}, {2}}},
	} {
		_, err := lightclient.DecodeProof(p.Encode())
		wantRefusal(t, words, err, object.ErrMalformed, words)
	}
}

func TestFinalityProofRefusesNoTrustWrongGenesisOrWrongTree(t *testing.T) {
	founder := privateKeys(0, 1)[0]
	genesis := object.Header{Delegates: lightclient.TrustKeys(object.Hash{}, founder.Public()).Delegates}
	c := chains.New(object.Sum(genesis.Encode()), founder)
	c.Genesis = genesis.Encode()
	valid, trust := c.Add(treeAt(1)), lightclient.Trust{Lineage: c.Lineage}
	_, err := valid.Verify(trust)
	must.Do(t, err)

	_, err = valid.Verify(lightclient.Trust{})
	wantRefusal(t, "zero trust", err, lightclient.ErrUnproven, "no trusted signer was given")

	f := roundTrip(t, valid)
	genesis.TimeMillis++
	f.Genesis = genesis.Encode()
	_, err = f.Verify(trust)
	wantRefusal(t, "genesis of another lineage", err, lightclient.ErrFounders, "")

	f = roundTrip(t, valid)
	f.Tree = treeAt(2)
	f.Content.Tree = f.Tree.Hash()
	_, err = f.Verify(trust)
	wantRefusal(t, "another tree with its content", err, lightclient.ErrUnproven, "the content does not match")
}

func TestEvidenceNeedsOneChain(t *testing.T) {
	founder := privateKeys(0, 1)[0]
	verify := func(lineage, branch object.Hash) error {
		ours, theirs := chains.New(object.Hash{1}, founder), chains.New(lineage, founder)
		theirs.Branch = branch
		e := lightclient.Evidence{Old: ours.Add(treeAt(1)), New: theirs.Add(treeAt(2))}
		_, _, err := e.Verify(lightclient.Trust{Owner: founder.Public()})
		return err
	}
	must.Do(t, verify(object.Hash{1}, object.Hash{}))
	wantRefusal(t, "another lineage", verify(object.Hash{2}, object.Hash{}), lightclient.ErrUnproven, "different chains")
	wantRefusal(t, "another branch", verify(object.Hash{1}, object.Hash{2}), lightclient.ErrUnproven, "different chains")
}

func TestLogsOfOneSizeSplitWithoutAProof(t *testing.T) {
	err := lightclient.Compare(headAt(ids("ours", 3)), headAt(ids("theirs", 3)), lightclient.Consistency{})
	wantRefusal(t, "different roots", err, lightclient.ErrSplit, "")
}

// TestConsistencyOfAnOversizedLog checks the limit on a log's size. It uses logs of equal size, which need no
// proof path.
func TestConsistencyOfAnOversizedLog(t *testing.T) {
	verify := func(size uint64) error {
		head := lightclient.LogHead{Size: size, Root: object.Hash{1}}
		return lightclient.Consistency{Then: head}.Verify(head)
	}
	must.Do(t, verify(1<<62))
	wantRefusal(t, "above the limit", verify(1<<62+1), lightclient.ErrUnproven, "consistency of")
}

func TestACallNeedsTheBodyAndReceiptsOfItsBlock(t *testing.T) {
	output := (&execution.CallOutput{}).Encode()
	body := &object.Body{Entries: []object.Entry{{Batch: object.Hash{1}, Runs: []object.Run{{Count: 1}}}}}
	receipts := &object.Receipts{}
	receipts.Add(1, object.Receipt{Result: object.Sum(output)})
	p := lightclient.CallProof{Batch: object.Hash{1}, Output: output, Body: body.Encode(), Receipts: receipts.Encode()}
	_, err := p.Verify(&object.Header{Entries: object.Sum(p.Body), Receipts: object.Sum(p.Receipts)})
	must.Do(t, err)

	for name, h := range map[string]*object.Header{"body": {Receipts: object.Sum(p.Receipts)}, "receipts": {Entries: object.Sum(p.Body)}} {
		if _, err := p.Verify(h); err == nil || !strings.Contains(err.Error(), "does not belong to the block") {
			t.Errorf("another %s: %v", name, err)
		}
	}
}

func TestACertifiedBlockOfAnotherLineage(t *testing.T) {
	b := newTestLedger(t, 2)
	b.lineage[0]++ // changes the lineage of the delegates' chain, not of the branch
	_, err := b.proveByDelegates(t, 0).Verify(lightclient.Trust{Owner: b.owner.Public()})
	wantRefusal(t, "row", err, lightclient.ErrUnproven, "belongs to an unrelated repository")
}

// TestOwnershipProofRefusesWrongGenesisOrProducer checks the refusals of a proof by the owner. The seals are
// valid in every case.
func TestOwnershipProofRefusesWrongGenesisOrProducer(t *testing.T) {
	b, stranger := newTestLedger(t, 1), privateKeys(9, 1)[0]
	verify := func(trust lightclient.Trust, producer key.Private, genesis []byte) error {
		h, err := object.DecodeHeader(b.headers[0])
		must.Do(t, err)
		h.Producer.Key = producer.Public()
		p := b.prove(t, 0)
		p.Name, p.Headers = "", [][]byte{h.Encode()}
		p.Owner = &lightclient.Ownership{
			Genesis: genesis, GenesisSeal: b.owner.Sign(key.DomainBlock, b.lineage, object.Sum(genesis)),
			Seal: producer.Sign(key.DomainBlock, b.lineage, object.Sum(h.Encode())),
		}
		_, err = p.Verify(trust)
		return err
	}
	clone := func(change func(*object.Header)) []byte {
		upstream := &directory.Directory{ID: b.lineage, Lineage: b.lineage}
		h := directory.Genesis(object.Identity{Key: b.owner.Public()}, [directory.NonceSize]byte{2}, 2, upstream, directory.Roots{})
		change(h)
		return h.Encode()
	}
	validClone := clone(func(*object.Header) {})
	byLineage, byOwner := lightclient.Trust{Lineage: b.lineage}, lightclient.Trust{Owner: b.owner.Public()}
	must.Do(t, verify(byLineage, b.owner, b.genesis))
	must.Do(t, verify(byOwner, b.owner, validClone))

	for _, c := range []struct {
		name     string
		trust    lightclient.Trust
		producer key.Private
		genesis  []byte
		words    string
	}{
		{"genesis of another lineage", byOwner, b.owner, clone(func(h *object.Header) { h.Lineage[0]++ }), "is not the genesis"},
		{"genesis on a branch", byOwner, b.owner, clone(func(h *object.Header) { h.Branch[0]++ }), "is not the genesis"},
		{"with a parent", byOwner, b.owner, clone(func(h *object.Header) { h.Parent, h.Height = b.lineage, 1 }), "is not the genesis"},
		{"a clone by the lineage alone", byLineage, b.owner, validClone, "created in a clone"},
		{"a stranger's block", byLineage, stranger, b.genesis, "the repository was founded by"},
	} {
		wantRefusal(t, c.name, verify(c.trust, c.producer, c.genesis), lightclient.ErrUnproven, c.words)
	}
}
