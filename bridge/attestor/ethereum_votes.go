package attestor

import (
	"context"
	"maps"
	"slices"

	"aergo/contract/evm/wire"
	"aergo/repo/key"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// VotesTable is where witnesses collect their signatures for gateways. Its key is the link, the signer and
// the subject that is signed. There are two kinds of row:
//
//   - an Ethereum address signs the digest of an order, as its vote;
//   - a witness's key signs the witness's Ethereum address.
//
// Every row holds a signature that readers verify, so the table needs no protection: a writer who corrupts a
// row only delays the order until the signer's next round.
const VotesTable = "aergo-gateway-votes"

// addressDomain is the domain of the signature by which a witness announces its Ethereum address.
const addressDomain key.Domain = "aergo/ethereum/address/v1"

// signatureSet holds a link's rows of VotesTable, and the changes that the witness makes to them in one pass
// over the link.
type signatureSet struct {
	*round
	signatures map[string]map[string]wire.Bytes // keyed by signer, then by subject
	edits      [][]table.Spec
}

func (r *round) loadSignatures(ctx context.Context) (*signatureSet, error) {
	sigs := &signatureSet{round: r, signatures: map[string]map[string]wire.Bytes{}}
	rows, err := r.client.Records(ctx, VotesTable)
	for _, row := range rows {
		if row["link"].Text() == r.link.Name {
			var signature wire.Bytes
			_ = signature.UnmarshalText([]byte(row["signature"].Text())) // a corrupt signature fails verification later
			sigs.signedBy(row["signer"].Text())[row["subject"].Text()] = signature
		}
	}
	return sigs, err
}

func (b *signatureSet) signedBy(signer string) map[string]wire.Bytes {
	if b.signatures[signer] == nil {
		b.signatures[signer] = map[string]wire.Bytes{}
	}
	return b.signatures[signer]
}

// replace sets a signer's signatures in VotesTable to exactly wanted. The keys of wanted are values of the
// column "subject", which names the thing that is signed. It returns the number of new signatures.
func (b *signatureSet) replace(signer string, wanted map[string]wire.Bytes) (added int) {
	edit := func(code table.Code, subject string, fields ...value.Field) {
		rowKey := []rowkey.Component{rowkey.Text(b.link.Name), rowkey.Text(signer), rowkey.Text(subject)}
		b.edits = append(b.edits, []table.Spec{{Code: code, Table: VotesTable, Key: rowKey, Fields: fields}})
	}

	had := b.signedBy(signer)
	for _, subject := range slices.Sorted(maps.Keys(had)) {
		if wanted[subject] == nil {
			edit(table.Del, subject)
		}
	}
	for _, subject := range slices.Sorted(maps.Keys(wanted)) {
		if signature := wanted[subject]; !slices.Equal(had[subject], signature) {
			edit(table.Put, subject, value.Field{Name: "signature", Enc: value.AppendText(nil, signature.String())})
			added++
		}
	}
	b.signatures[signer] = wanted
	return added
}

// announce publishes the witness's address, and reports whether it was not published before.
func (b *signatureSet) announce(address wire.Address) bool {
	signature := b.key.Sign(addressDomain, b.lineage, object.Sum(address[:]))
	return b.replace(b.key.Public().String(), map[string]wire.Bytes{address.String(): signature[:]}) > 0
}

// addressOf returns the address that a witness has announced, and reports whether there is one. If there are
// several it returns the lowest, so that all witnesses agree.
func (b *signatureSet) addressOf(witness key.Public) (address wire.Address, ok bool) {
	signed := b.signedBy(witness.String())
	for _, subject := range slices.Sorted(maps.Keys(signed)) {
		signature, err := key.SignatureFromBytes(signed[subject])
		if err == nil && address.UnmarshalText([]byte(subject)) == nil && address != (wire.Address{}) &&
			key.Verify(witness, addressDomain, b.lineage, object.Sum(address[:]), signature) == nil {
			return address, true
		}
	}
	return address, false
}

// setVotes signs digests with account, and deletes the account's other votes. It returns the number of new
// votes.
func (b *signatureSet) setVotes(account wire.Account, digests []wire.Hash) int {
	votes := map[string]wire.Bytes{}
	for _, digest := range digests {
		signature := account.Sign(digest)
		votes[digest.String()] = signature[:]
	}
	return b.replace(account.Address.String(), votes)
}

func (b *signatureSet) voteOf(signer wire.Address, digest wire.Hash) []byte {
	return b.signedBy(signer.String())[digest.String()]
}

// save commits the changes, if there are any.
func (b *signatureSet) save(ctx context.Context) error {
	if len(b.edits) == 0 {
		return nil
	}
	define, err := b.client.DefineIfMissing(ctx, VotesTable, []string{"link", "signer", "subject"}, "signature")
	if err != nil {
		return err
	}
	return b.client.SubmitEdits(ctx, "Vote at the gateway of "+b.link.Name, append(define, b.edits...))
}
