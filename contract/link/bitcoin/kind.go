// Package bitcoin implements links to chains in Bitcoin's format. The contract stores the chain's headers,
// starting at a block that the administrator trusts, checks their proof of work, and follows the heaviest
// chain as far as it is confirmed. The outputs of a transaction in a confirmed block can be quoted. If the
// link has witnesses, a header counts only once they have certified it. FORMAT.md in package witness is the
// specification.
//
// Headers cannot prove that an output is unspent, so that takes a statement of the link's witnesses. Nothing
// proves that a transaction does not exist.
package bitcoin

import (
	"encoding/hex"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/bitcoin/block"
	"aergo/contract/link/witness"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
)

// Name is the name of this kind of link.
const Name = "bitcoin"

// Outputs is the table of the outputs of transactions.
const Outputs = "outputs"

// Kind implements link.Kind. The lineage of its links is the hash of the chain's first block.
type Kind struct {
	// TakesUnspent is set if a statement by the link's witnesses about unspent outputs is accepted as a
	// proof.
	TakesUnspent bool
}

// Chain records where a link's copy of the Bitcoin header chain starts and ends. It is stored in the link's
// [witness.Trust].
type Chain struct {
	Start  string `json:"start"`         // the trusted first header, in hexadecimal
	Height uint64 `json:"height"`        // height of Start
	Tip    string `json:"tip,omitempty"` // hash of the header with the most cumulative work; empty for a new link
}

// ChainOf decodes l.Trust, and returns it with the [Chain] that is stored in it.
func ChainOf(l *link.Link) (*witness.Trust, Chain, error) {
	return witness.ChainOf[Chain](l, "header to start from")
}

// CheckTrust implements link.Kind.
func (Kind) CheckTrust(c *builtin.Call, l *link.Link) error {
	h, err := openHeaders(c, l)
	if err != nil {
		return err
	}
	if h.trust, err = witness.Begin(c, l); err != nil {
		return err
	}

	if h.chain.Tip == "" {
		err = h.start()
	} else {
		err = h.resume()
	}
	l.Trust = h.trust.WithChain(h.chain)
	return err
}

// Table implements link.Kind.
func (k Kind) Table(proof []byte) *lang.Table {
	if k.isAboutUnspent(proof) {
		return witness.ObservedTable(proof)
	}
	if _, err := DecodeProof(proof); err != nil {
		return nil
	}
	return outputsTable()
}

func (k Kind) isAboutUnspent(proof []byte) bool {
	return k.TakesUnspent && witness.ObservedTable(proof) != nil
}

func outputsTable() *lang.Table {
	return &lang.Table{Name: Outputs, Key: []string{"txid", "n"}, Columns: link.Columns(
		"txid text", "n integer", "satoshis integer", "script text", "data bytes", "coinbase bool", "height integer",
	)}
}

// Check implements link.Kind.
func (k Kind) Check(c *builtin.Call, l *link.Link, proof []byte) (*link.Facts, error) {
	if k.isAboutUnspent(proof) {
		return checkUnspent(c, l, proof)
	}
	p, err := DecodeProof(proof)
	if err != nil {
		return nil, err
	}
	h, err := openHeaders(c, l)
	if err != nil {
		return nil, err
	}

	headers := p.Headers
	if len(headers) > 0 && h.trust.NeedsWitnesses() {
		s, err := witness.Certified(c, l, h.trust, headers)
		if err != nil {
			return nil, err
		}
		headers = s.Body
	}
	if err := h.add(headers); err != nil {
		return nil, err
	}
	l.Trust = h.trust.WithChain(h.chain)

	f, err := h.confirm()
	if err != nil || f.Contradiction != "" || p.Inclusion == nil {
		return f, err
	}
	if f.Block != l.Block { // the link advances, though the transaction may be in an earlier block
		l.Block, l.FollowedMillis = f.Block, h.signedMillis()
	}
	return h.outputs(p)
}

// outputs verifies the transaction in p, which must be in a confirmed block, and returns its outputs as
// proven rows ([link.Facts]).
func (h *headerStore) outputs(p *Proof) (*link.Facts, error) {
	e, err := h.entry(p.Block.String())
	if err != nil {
		return nil, err
	}
	if is, err := h.isConfirmed(e); err != nil {
		return nil, err
	} else if !is {
		return nil, lang.Refuse("the block of the transaction is not confirmed: link %s is at height %d", h.link.Name, h.link.Height)
	}
	t, err := p.Inclusion.Check(e.Root())
	if err != nil {
		return nil, lang.Refuse("%s", err)
	}

	f, id := &link.Facts{Block: e.Block(), Table: outputsTable()}, link.Text(t.ID().String())
	f.Range = link.RangeBelow(rowkey.Append(nil, rowkey.Text(id.Text())))
	for n, o := range t.Outputs {
		r := link.Record{
			"txid": id, "n": lang.OfInt(int64(n)), "satoshis": lang.OfInt(o.Satoshis), "script": lang.OfText(hex.EncodeToString(o.Script)),
			"coinbase": lang.OfBool(t.IsCoinbase), "height": link.Number(e.Height),
		}
		if data := o.Data(); data != nil {
			r["data"] = lang.OfBytes(string(data))
		}
		f.Rows = append(f.Rows, link.Row{Key: r.Values(f.Table.Key), Values: r})
	}
	return f, nil
}

const proofMark = "aergo/bitcoin/v1"

// MaxHeaders bounds the headers of one proof.
const MaxHeaders = 2000

// Proof supplies headers to a link, and may prove a transaction.
type Proof struct {
	// Headers is a concatenation of headers, each the child of the header before. If the link has witnesses,
	// Headers is instead an encoded statement of the witnesses, whose body is that concatenation. If Headers
	// is empty, the link only confirms stored headers that have become old enough.
	Headers []byte

	Block     block.Hash
	Inclusion *block.Inclusion // proves a transaction in Block; may be nil
}

// Encode returns the canonical encoding of p.
func (p *Proof) Encode() []byte {
	b := object.AppendBytes(object.AppendText(object.AppendArray(nil, 3), proofMark), p.Headers)
	if p.Inclusion == nil {
		return object.AppendBytes(b, nil)
	}

	b = object.AppendUint(object.AppendBytes(object.AppendArray(b, 6), p.Block[:]), uint64(p.Inclusion.Position))
	for _, branch := range []block.Branch{p.Inclusion.Wanted, p.Inclusion.Coinbase} {
		b = object.AppendArray(object.AppendBytes(b, branch.Transaction), len(branch.Beside))
		for _, h := range branch.Beside {
			b = object.AppendBytes(b, h[:])
		}
	}
	return b
}

// DecodeProof decodes the output of Proof.Encode, and refuses any other input. The result aliases data.
func DecodeProof(data []byte) (*Proof, error) {
	const mostLevels = 30
	r, p := object.NewReader(data), &Proof{}
	r.ArrayOf(3)
	mark := r.Text(len(proofMark))
	p.Headers = r.Bytes(link.MaxProofBytes)

	if r.Peek() == object.ItemArray {
		r.ArrayOf(6)
		p.Block, p.Inclusion = block.Hash(r.Hash()), &block.Inclusion{}
		p.Inclusion.Position = int(r.UintMax(1 << mostLevels))
		for _, branch := range []*block.Branch{&p.Inclusion.Wanted, &p.Inclusion.Coinbase} {
			branch.Transaction = r.Bytes(link.MaxProofBytes)
			for range r.Array(mostLevels) {
				branch.Beside = append(branch.Beside, block.Hash(r.Hash()))
			}
		}
	} else {
		r.Bytes(0)
	}
	if r.End() != nil || mark != proofMark {
		return nil, lang.Refuse("this is not a proof for a link to Bitcoin")
	}
	return p, nil
}
