package lightclient

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"aergo/consensus/directorytree"
	"aergo/internal/hint"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// Bounds of a Proof.
const (
	MaxProofBytes = 256 << 20 // bounds the encoding
	MaxHeaders    = 1 << 16   // bounds the blocks between a branch's head and the block of the row
)

// Proof proves the value or absence of a row at a block, all rows in a range of keys, or the output of a call
// in the block. The block itself is vouched for by the delegates, through the tree that they agreed on, or by
// the owner of a repository without a network.
type Proof struct {
	Finality *Finality // nil if the owner has sealed the block
	Owner    *Ownership
	// Name is the branch or tag whose history contains the block, as listed in the Tree of Life. In a
	// repository without a network it is the original name of the branch, or empty if that name is unknown.
	Name      ref.Name
	Inclusion directorytree.InclusionProof // inclusion proof of Name in the tree; empty without a Finality
	Headers   [][]byte                     // encoded object.Headers from the head of Name down to the block of the row
	Table     string
	Key       []byte // encoded tuple: see repo/state/key
	State     state.Proof
	Call      *CallProof // set for a call instead of a row; Table, Key and State are then empty
	// Selection has two optional parts. One is a range of keys, which is used instead of Key. The other is a
	// [Statement], in which the owner or the delegates have signed the root of the tree that State proves.
	Selection
	// Trail holds encoded headers of ancestors of the last block in Headers. Only linked ledgers read them,
	// to check that the block continues the history that these ledgers know.
	Trail [][]byte
}

// Ownership proves that the owner of a repository has sealed a block.
type Ownership struct {
	Genesis     []byte // encoded first header of the repository's Directory
	GenesisSeal key.Signature
	Seal        key.Signature // seal of the block
	Root        object.Hash   // first block of the branch; with Nonce it determines the branch's ID
	Nonce       uint64
}

// ProofResult holds the facts that a Proof proves.
type ProofResult struct {
	Lineage    object.Hash
	Branch     ref.Name // branch or tag; empty if unknown
	Block      object.Hash
	Height     uint64
	TimeMillis uint64
	State      object.Hash // root of the block's state
	Table      string
	Key        []rowkey.Component
	Exists     bool
	Data       []byte        // row as its table's columns show it, encoded by table; nil if it does not exist
	Fields     []value.Field // fields of the row, by the names that their columns had at the block
	Call       *VerifiedCall // the proven call; nil for a proof of rows
	Range      *KeyRange     // the proven range; nil for a single row or a call
	Rows       []ProvenRow   // all rows in Range
	Signers    int           // number of signatures on the statement; 0 if the rows are proven in the block's state
	// Final is set if the proof rests on the delegates' signatures, and Owner is set if it rests on the
	// owner's signature.
	Final *Final
	Owner object.Identity
	// Next is the header of the block that was made on Block, or nil if the proof begins with Block. So a
	// proof of a stake also shows what the next block's producer had at stake.
	Next *object.Header
}

// ProvenRow is a row of a proven range.
type ProvenRow struct {
	Key  []rowkey.Component
	Data []byte // encoded as ProofResult.Data
}

// Verify verifies p and returns the facts that it proves. The error wraps ErrUnproven.
func (p *Proof) Verify(t Trust) (ProofResult, error) {
	out, err := p.verify(t)
	if err != nil && !errors.Is(err, ErrUnproven) {
		err = fmt.Errorf("%w: %w", ErrUnproven, err)
	}
	switch {
	case err != nil && p.Call != nil:
		return ProofResult{}, fmt.Errorf("call: %w", err)
	case err != nil:
		return ProofResult{}, fmt.Errorf("row of table %q: %w", p.Table, err)
	}
	return out, nil
}

func (p *Proof) verify(t Trust) (ProofResult, error) {
	var out ProofResult
	head := object.Sum(p.Headers[0])
	if p.Finality != nil {
		final, err := p.Finality.Verify(t)
		if err != nil {
			return out, err
		}
		if err := p.checkHead(head); err != nil {
			return out, err
		}
		out.Lineage, out.Final = final.Lineage, &final
	}
	last, err := p.verifyHeaderChain()
	if err != nil {
		return out, err
	}
	if p.Owner != nil {
		if out.Owner, err = p.Owner.verify(t, last, head, p.Name, p.Claim().Owner); err != nil {
			return out, err
		}
		out.Lineage = last.Lineage
	}
	if last.Lineage != out.Lineage {
		return out, fmt.Errorf("block %s belongs to an unrelated repository", head.Short())
	}
	out.Branch, out.Block, out.Height = p.Name, object.Sum(p.Headers[len(p.Headers)-1]), last.Height
	out.TimeMillis, out.State = last.TimeMillis, last.State
	if n := len(p.Headers); n > 1 {
		if out.Next, err = object.DecodeHeader(p.Headers[n-2]); err != nil {
			return out, err
		}
	}
	if p.Call != nil {
		out.Call, err = p.Call.Verify(last)
		return out, err
	}

	rows, err := p.openRows(&out)
	if err != nil {
		return out, err
	}
	if p.Range != nil {
		return out, p.verifyRange(&out, rows, last)
	}
	return out, p.verifyRow(&out, rows, last)
}

// Subject returns the lineage, block, table and root that the signed [Statement] in p is about. p must have a
// valid last header.
func (p *Proof) Subject() Subject {
	raw := p.Headers[len(p.Headers)-1]
	s := Subject{Block: object.Sum(raw), Table: p.Table, Root: p.State.Root()}
	if h, err := object.DecodeHeader(raw); err == nil {
		s.Lineage = h.Lineage
	}
	return s
}

// Signers returns the keys that may sign a statement in p: the delegates or the owner that vouch for its
// block.
func (p *Proof) Signers() Signers {
	if f := p.Finality; f != nil {
		return DelegatesOf(f.Last.Certificate.Delegates, f.Last.Keys)
	}
	return OwnerAlone(p.Claim().Owner)
}

// openRows returns the tree that holds the proven rows: a part of the block's state, or the tree that a
// statement signs.
func (p *Proof) openRows(out *ProofResult) (state.Tree, error) {
	if err := rowkey.CheckTable(p.Table); err != nil {
		return state.Tree{}, err
	}
	if p.Statement == nil {
		return p.State.Open(out.State)
	}

	err := p.Statement.Verify(p.Subject(), p.Signers())
	if errors.Is(err, ErrUnsigned) {
		err = hint.With(err, "ask more delegates to run aergo prove --sign FILE -o FILE")
	}
	if err != nil {
		return state.Tree{}, err
	}
	out.Signers = len(p.Statement.Signed)
	return p.State.Open(p.State.Root())
}

// verifyRange fills in all rows of p's range.
func (p *Proof) verifyRange(out *ProofResult, rows state.Tree, last *object.Header) error {
	schema, err := p.verifySchema(rows, last)
	if err != nil {
		return err
	}

	out.Table, out.Range = p.Table, p.Range
	from, to := p.Range.StateKeys(p.Table)
	skip := len(rowkey.TablePrefix(p.Table))
	return rows.Range(context.Background(), from, to, func(k, data []byte) error {
		comps, err := rowkey.Decode(k[skip:])
		if err != nil {
			return err
		}
		if err := table.CheckRow(data); err != nil {
			return err
		}
		out.Rows = append(out.Rows, ProvenRow{Key: comps, Data: schema.Show(data)})
		return nil
	})
}

// checkHead returns an error unless p.Inclusion proves that the branch or tag p.Name points to block in the
// certified tree.
func (p *Proof) checkHead(block object.Hash) error {
	name, head, err := p.Inclusion.Head()
	switch {
	case err != nil:
		return err
	case p.Inclusion.Tree() != p.Finality.Content.Tree:
		return fmt.Errorf("%s is not in the tree", name)
	case name != p.Name || head != block:
		return fmt.Errorf("no branch or tag %q points to block %s", p.Name, block.Short())
	}
	return nil
}

// verifyHeaderChain checks that each header is the parent of the header before it in the list, and returns
// the last header.
func (p *Proof) verifyHeaderChain() (*object.Header, error) {
	var last *object.Header
	for _, raw := range p.Headers {
		h, err := object.DecodeHeader(raw)
		if err != nil {
			return nil, err
		}
		if last != nil && object.Sum(raw) != last.Parent {
			return nil, fmt.Errorf("block %s is not the parent of the next block", object.Sum(raw).Short())
		}
		last = h
	}
	return last, nil
}

// verifyRow fills in the row of p's key.
func (p *Proof) verifyRow(out *ProofResult, rows state.Tree, last *object.Header) error {
	comps, err := rowkey.Decode(p.Key)
	if err != nil {
		return err
	}
	data, exists, err := rows.Get(context.Background(), rowkey.RowFromEncoded(p.Table, p.Key))
	if err != nil {
		return err
	}
	out.Table, out.Key, out.Exists = p.Table, comps, exists
	if !exists {
		return nil
	}
	if err := table.CheckRow(data); err != nil {
		return err
	}
	schema, err := p.verifySchema(rows, last)
	if err != nil {
		return err
	}
	out.Data = schema.Show(data)
	out.Fields = table.FieldList(out.Data)
	return nil
}

// verifySchema returns the table's schema, or nil if the table has none. Columns have display names only
// since edition 1, so proofs for earlier blocks do not include the schema.
func (p *Proof) verifySchema(rows state.Tree, at *object.Header) (*table.Schema, error) {
	if _, hasEdition := object.FindExtension(at.Extensions, object.ExtensionEdition); !hasEdition {
		return nil, nil
	}
	k, err := rowkey.Schema(p.Table)
	if err != nil {
		return nil, err
	}
	row, found, err := rows.Get(context.Background(), k)
	if err != nil || !found {
		return nil, err
	}
	return table.ParseSchema(row)
}

// verify verifies the owner's seals, and returns the sealer's identity. After a rotation of the owner's key
// the lineage is not enough: the verifier must trust the new key.
func (o *Ownership) verify(t Trust, h *object.Header, id object.Hash, name ref.Name, sealer key.Public) (object.Identity, error) {
	var none object.Identity
	g, err := object.DecodeHeader(o.Genesis)
	if err != nil {
		return none, err
	}
	genesis := object.Sum(o.Genesis)
	lineage := h.Lineage
	switch {
	case !t.Lineage.IsZero() && t.Lineage != lineage:
		return none, hint.With(fmt.Errorf("block %s belongs to lineage %s, not %s", id.Short(), lineage.Short(), t.Lineage.Short()),
			"check the --lineage (the repository's ID) that you gave with the repository's owner; "+
				"if it is right, the proof is about another repository: ask for a new one")
	case g.Lineage != lineage && genesis != lineage || !g.Branch.IsZero() || !g.Parent.IsZero():
		return none, fmt.Errorf("block %s is not the genesis of a Directory of lineage %s", genesis.Short(), lineage.Short())
	case !t.Owner.IsZero() && t.Owner != sealer:
		return none, hint.With(fmt.Errorf("block %s was signed by %x, not by %s", id.Short(), sealer[:4], t.Owner.Short()),
			"check the --key that you gave with the repository's owner; "+
				"if it is right, someone else signed this history: do not trust it")
	case t.Owner.IsZero() && t.Lineage.IsZero():
		return none, hint.With(errors.New("no trusted owner was given"),
			"say whom you trust: give aergo verify-proof the option --lineage HASH or --key KEY")
	case t.Owner.IsZero() && genesis != lineage:
		return none, hint.With(
			fmt.Errorf("block %s was created in a clone, so the lineage alone cannot verify its owner", id.Short()),
			"ask the owner of that clone for their public key, and give it to aergo verify-proof as --key KEY")
	case t.Owner.IsZero() && g.Producer.Key != sealer:
		return none, fmt.Errorf("block %s was signed by %x, but the repository was founded by %x", id.Short(), sealer[:4], g.Producer.Key[:4])
	case name != "" && object.BranchID(genesis, o.Root, string(name), o.Nonce) != h.Branch:
		return none, fmt.Errorf("block %s was not created on branch %s", id.Short(), name)
	}
	if err := key.Verify(g.Producer.Key, key.DomainBlock, lineage, genesis, o.GenesisSeal); err != nil {
		return none, err
	}

	identity := object.Identity{Key: sealer}
	for _, known := range []object.Identity{g.Producer, h.Producer} {
		if known.Key == sealer {
			identity = known
		}
	}
	return identity, key.Verify(sealer, key.DomainBlock, lineage, id, o.Seal)
}

// Claim returns the lineage and the owner or delegates that a verifier would have to trust to accept p. The
// result comes from p itself, so it proves nothing.
func (p *Proof) Claim() Trust {
	if p.Finality != nil {
		return p.Finality.Claim()
	}
	h, err := object.DecodeHeader(p.Headers[0])
	if err != nil {
		return Trust{}
	}
	if s := p.Statement; s != nil && len(s.Signed) == 1 { // an owner may vouch for a block that a writer has made
		return Trust{Lineage: h.Lineage, Owner: s.Signed[0].Key}
	}
	return Trust{Lineage: h.Lineage, Owner: h.Producer.Key}
}

// Encode returns the canonical encoding of p.
func (p *Proof) Encode() []byte {
	if p.Selection.IsZero() && len(p.Trail) == 0 {
		return p.appendElements(object.AppendArray(nil, basicElements))
	}

	b := p.Selection.Append(p.appendElements(object.AppendArray(nil, allElements)))
	return object.AppendList(b, p.Trail, object.AppendBytes)
}

// The lengths of the array that encodes a proof. The longer form also holds a [Selection] and a trail of
// headers.
const (
	basicElements = 8
	allElements   = 11
)

// appendElements appends the elements that every proof has.
func (p *Proof) appendElements(b []byte) []byte {
	b = object.AppendText(b, proofMark)
	if p.Finality != nil {
		b = object.AppendBytes(b, p.Finality.Encode())
	} else {
		b = object.AppendArray(b, 5)
		b = object.AppendBytes(b, p.Owner.Genesis)
		b = object.AppendBytes(b, p.Owner.GenesisSeal[:])
		b = object.AppendBytes(b, p.Owner.Seal[:])
		b = object.AppendHash(b, p.Owner.Root)
		b = object.AppendUint(b, p.Owner.Nonce)
	}
	b = object.AppendText(b, string(p.Name))
	if p.Finality != nil {
		b = object.AppendBytes(b, p.Inclusion.Encode())
	} else {
		b = object.AppendBytes(b, nil)
	}
	b = object.AppendList(b, p.Headers, object.AppendBytes)
	b = object.AppendText(b, p.Table)
	b = object.AppendBytes(b, p.Key)
	if p.Call != nil {
		return object.AppendBytes(b, p.Call.Encode())
	}
	return object.AppendBytes(b, p.State.Append(nil))
}

// Neighbours returns the state keys of all entries that p reveals besides the proven rows and their schema.
func (p *Proof) Neighbours() [][]byte {
	return NeighboursIn(p.State, p.Table, func(tuple []byte) bool {
		return p.Range != nil && p.Range.Has(tuple) || bytes.Equal(tuple, p.Key)
	})
}

// NeighboursIn returns the state keys that the proof p reveals besides the keys that it is about, in
// ascending order. These are all keys in its leaves, except for the schema of the named table and the rows of
// that table whose encoded keys satisfy isOwn.
func NeighboursIn(p state.Proof, table string, isOwn func(tuple []byte) bool) (keys [][]byte) {
	for k := range p.Keys() {
		kind, name, tuple, err := rowkey.Split(k)
		if err != nil || name != table || kind == rowkey.KindRow && !isOwn(tuple) {
			keys = append(keys, k)
		}
	}
	return keys
}
