package link

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/consensus/lightclient"
	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/internal/lists"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/object"
)

// Aergo is the name of the kind of link that leads to another aergo ledger; [Ledger] implements that kind.
const Aergo = "aergo"

// Ledger is the [Kind] for links to another aergo repository. That repository's owner or delegates vouch for
// its blocks.
type Ledger struct {
	// RefusesParts is set for blocks of edition 2. The rules of edition 2 cannot read the fields that edition
	// 3 has added to schemas (see table.Part), so these blocks reject the proof of a table that has such
	// fields.
	RefusesParts bool
	// Rules determines which of the newer forms of proof the block accepts.
	Rules editions.Rules
}

// DecodeProof is like the function DecodeProof, but rejects a proof that uses features which k.Rules do not
// allow. The returned proof remembers k, and is later verified by k's rules.
func (k Ledger) DecodeProof(data []byte) (*Proof, error) {
	p, err := DecodeProof(data)
	p.kind = k
	isTooNew := len(p.Trail) > 0 && !k.Rules.ContinuousHeads || p.Range != nil && !k.Rules.CompleteQuotes ||
		p.Statement != nil && !k.Rules.SignedRows || p.Sealers != nil && !k.Rules.LinksTrustWriters || !allowsDelegates(k.Rules, p.Finality)
	if err == nil && isTooNew {
		err = fmt.Errorf("%w: the proof needs a later edition", object.ErrMalformed)
	}
	return p, err
}

// allowsDelegates reports whether the edition's rules permit the number of delegates in each certificate of
// the finality proof f. f may be nil.
func allowsDelegates(rules editions.Rules, f *lightclient.Finality) bool {
	isLarge := func(c lightclient.CertifiedHeader) bool {
		return max(len(c.Keys), len(c.Certificate.Signed)) > consensus.MaxDelegatesEdition2
	}
	return rules.LargeNetworks || f == nil || !isLarge(f.Last) && !slices.ContainsFunc(f.Changes, isLarge)
}

// Trust identifies the signers that a link of the kind Aergo trusts: an owner, or delegates.
type Trust struct {
	Key    key.Public  `json:"key,omitzero"`    // the owner's key; zero once delegates have taken over
	Branch object.Hash `json:"branch,omitzero"` // the branch's ID, unique among the lineage's repositories
	// Directory is zero unless the link also trusts the members who may write to the other ledger. It is then
	// the ID of the newest block of that ledger's Directory that the link has seen: see [Sealers].
	Directory object.Hash `json:"directory,omitzero"`

	Delegates object.Hash `json:"delegates,omitzero"` // hash of the delegates' keys
	Chain     object.Hash `json:"chain,omitzero"`     // ID of the delegates' chain
	Changed   uint64      `json:"changed,omitzero"`   // height in that chain of the last change of delegates
	LogSize   uint64      `json:"log_size,omitzero"`  // size of the longest certified log
	LogRoot   object.Hash `json:"log_root,omitzero"`

	// Blocks that were made before SinceMillis are not accepted, except for the block whose ID is Start. That
	// keeps out a fork that was abandoned before the link was added or resumed.
	SinceMillis uint64      `json:"since,omitzero"`
	Start       object.Hash `json:"start,omitzero"`
}

// String returns the form in which t is stored in Link.Trust.
func (t Trust) String() string {
	text, _ := json.Marshal(t) // these field types always marshal
	return string(text)
}

// ParseTrust parses the output of Trust.String, and refuses any other text.
func ParseTrust(text string) (t Trust, err error) {
	if json.Unmarshal([]byte(text), &t) != nil || t.String() != text || t.Key.IsZero() == t.Delegates.IsZero() {
		return t, errNoTrust()
	}
	return t, nil
}

func errNoTrust() error { return lang.Refuse("the link names neither an owner nor delegates to trust") }

// Of converts t to a [lightclient.Trust], with which a light client verifies proofs from the ledger of the
// given lineage.
func (t Trust) Of(lineage object.Hash) lightclient.Trust {
	return lightclient.Trust{Lineage: lineage, Delegates: t.Delegates, Owner: t.Key, Chain: t.Chain, Height: t.Changed}
}

// After returns a copy of t that has the delegates named by the finality proof f. The copy also has the size
// and root hash of f's log of final blocks, if that log is longer than t's. f must already be verified
// against t.
func (t Trust) After(f *lightclient.Finality) Trust {
	next := f.Follow()
	t.Directory = object.Hash{}
	t.Key, t.Delegates, t.Chain, t.Changed = key.Public{}, next.Delegates, next.Chain, max(t.Changed, next.Height)
	if log := f.Log(); log.Size > t.LogSize {
		t.LogSize, t.LogRoot = log.Size, log.Root
	}
	return t
}

// CheckTrust implements Kind.
func (k Ledger) CheckTrust(_ *builtin.Call, l *Link) error {
	if l.Lineage.IsZero() || l.Branch == "" {
		return lang.Refuse("a link to a repository needs a lineage and a branch")
	}
	t, err := ParseTrust(l.Trust)
	if !t.Directory.IsZero() && (t.Key.IsZero() || !k.Rules.LinksTrustWriters) {
		return errNoTrust()
	}
	return err
}

// Table implements Kind.
func (k Ledger) Table(proof []byte) *lang.Table {
	p, err := k.DecodeProof(proof)
	if err != nil {
		return nil
	}
	return p.Describe()
}

// Check implements Kind.
func (k Ledger) Check(c *builtin.Call, l *Link, proof []byte) (*Facts, error) {
	p, err := k.DecodeProof(proof)
	if err != nil || len(p.Headers) == 0 {
		return nil, lang.Refuse("this is not a proof for link %s", l.Name)
	}
	top, last, chain, err := p.Descend(l.Lineage)
	if err != nil {
		return nil, err
	}

	// Verify the signatures before the rows. Rows cost more to verify, so a proof from an untrusted signer is
	// refused cheaply.
	b := BlockOf(object.Sum(p.Headers[len(p.Headers)-1]), last)
	contradiction, err := checkVoucher(c, l, p, top, b)
	if err != nil {
		return nil, err
	}
	if err := p.CheckStatement(c, l, b.ID); err != nil {
		return nil, err
	}
	f, err := p.Open(b.ID, last)
	if err != nil {
		return nil, err
	}
	f.Chain = chain
	f.Contradiction = cmp.Or(contradiction, l.ConflictWith(b))
	return f, nil
}

// CheckStatement checks a proof whose rows come in a signed statement. It refuses unless the signer is the
// owner that l trusts, or a quorum of the delegates that l trusts. Proofs without a statement pass.
func (p *Proof) CheckStatement(c *builtin.Call, l *Link, block object.Hash) error {
	if p.Statement == nil {
		return nil
	}
	if err := c.Pay(StepsSignature * len(p.Statement.Signed)); err != nil {
		return err
	}
	t, err := ParseTrust(l.Trust)
	if err != nil {
		return err
	}

	signers := lightclient.OwnerAlone(t.Key)
	if t.Key.IsZero() && p.Finality != nil {
		signers = lightclient.DelegatesOf(t.Delegates, p.Finality.Last.Keys)
	}
	subject := lightclient.Subject{Lineage: l.Lineage, Block: block, Table: p.Table, Root: p.State.Root()}
	if p.Statement.Verify(subject, signers) != nil {
		return lang.Refuse("the rows are not signed by the owner, or a quorum of the delegates, that link %s trusts", l.Name)
	}
	return nil
}

// checkVoucher refuses unless the owner or the delegates that l trusts vouch for top, the first header of the
// proof. b is the block that the proof is about.
func checkVoucher(c *builtin.Call, l *Link, p *Proof, top *object.Header, b Block) (contradiction string, err error) {
	// The link's current block is already trusted, so the check is skipped for that block. The exception is a
	// proof whose certificate covers a different log of the delegates' final blocks than the log that the
	// link has recorded.
	t, err := ParseTrust(l.Trust)
	if err != nil || b.ID == l.ID && (p.Finality == nil || p.Finality.Log() == t.log()) {
		return "", err
	}

	switch {
	case top.TimeMillis < t.SinceMillis && object.Sum(p.Headers[0]) != t.Start:
		return "", lang.Refuse("block %d is from before link %s was added or resumed", top.Height, l.Name)
	case b.ID != l.ID && uint64(len(p.Headers)) <= l.Depth:
		return "", lang.Refuse("link %s accepts a block only after %d more have followed it", l.Name, l.Depth)
	case p.Finality == nil:
		return "", t.checkOwner(c, l, p, top)
	}
	return t.checkDelegates(c, l, p)
}

// ConflictWith explains why b and other, two blocks of an aergo ledger, cannot be on one chain, along which
// time increases with height. It returns "" if they can, or if the lower block has no ID.
func (b Block) ConflictWith(other Block) string {
	if b.Height > other.Height {
		b, other = other, b
	}
	if b.ID.IsZero() || b.Height == other.Height || b.TimeMillis < other.TimeMillis {
		return ""
	}
	return fmt.Sprintf("it has made block %s at height %d after block %s at height %d", b.ID.Short(), b.Height, other.ID.Short(), other.Height)
}

func (t Trust) log() lightclient.LogHead {
	return lightclient.LogHead{Size: t.LogSize, Root: t.LogRoot}
}

// checkOwner refuses unless the first block of a proof was made on the link's branch, and sealed by the owner
// or by a writer whom the link trusts. The block t.Start may come from another branch, because the
// administrator who added the link vouches that this block has reached the link's branch.
func (t Trust) checkOwner(c *builtin.Call, l *Link, p *Proof, top *object.Header) error {
	if err := c.Pay(StepsSignature); err != nil {
		return err
	}
	sealer, err := t.findSealer(c, l, p, top)
	if err != nil {
		return err
	}

	id := object.Sum(p.Headers[0])
	if sealer.IsZero() || key.Verify(sealer, key.DomainBlock, l.Lineage, id, p.Seal) != nil {
		return lang.Refuse("block %d is not sealed by a key that link %s trusts", top.Height, l.Name)
	}
	if top.Branch != t.Branch && (id != t.Start || !p.kind.Rules.LinksTrustWriters) {
		return lang.Refuse("block %d was not made on branch %s", top.Height, l.Branch)
	}
	return nil
}

// checkDelegates refuses unless the delegates have certified the first block of a proof as the head of the
// link's branch. It records changes of delegates in l.Trust, or returns a contradiction if they have
// certified two histories.
func (t Trust) checkDelegates(c *builtin.Call, l *Link, p *Proof) (contradiction string, err error) {
	if err := t.checkFinality(c, l, p.Finality); err != nil {
		return "", err
	}

	// Compare the branch's ID and not its name: a tag can have the same name, and so can the branch of a
	// clone that the same delegates run.
	b, isBranch := p.Inclusion.Branch()
	if !isBranch || p.Inclusion.Tree() != p.Finality.Content.Tree || b.ID != t.Branch || b.Head != object.Sum(p.Headers[0]) {
		return "", lang.Refuse("the delegates have not put branch %s at that block", l.Branch)
	}

	if errors.Is(lightclient.Compare(t.log(), p.Finality.Log(), p.Then), lightclient.ErrSplit) {
		return fmt.Sprintf("its delegates have certified two histories, %s and %s", t.log(), p.Finality.Log()), nil
	}
	if p.Then.Then != (lightclient.LogHead{}) || len(p.Then.Path) > 0 {
		return "", lang.Refuse("the evidence does not contradict link %s", l.Name)
	}
	l.Trust = t.After(p.Finality).String()
	return "", nil
}

// checkFinality charges the call for verifying the certificates in the finality proof f, and refuses the call
// unless f verifies against t.
func (t Trust) checkFinality(c *builtin.Call, l *Link, f *lightclient.Finality) error {
	if err := payForCertificates(c, append(slices.Clip(f.Since(t.Changed).Changes), f.Last)); err != nil {
		return err
	}
	if f.Height() <= t.Changed {
		return lang.Refuse("the proof is from before the delegates of %s last changed", l.Name)
	}
	if _, err := f.Verify(t.Of(l.Lineage)); err != nil {
		return errUncertified(l)
	}
	return nil
}

func errUncertified(l *Link) error {
	return lang.Refuse("the proof is not certified by the delegates that link %s trusts", l.Name)
}

// payForCertificates charges for verifying the signatures of the certificates in all.
func payForCertificates(c *builtin.Call, all []lightclient.CertifiedHeader) error {
	signatures := lists.Sum(all, func(one lightclient.CertifiedHeader) int { return len(one.Certificate.Signed) })
	return c.Pay(StepsSignature * signatures)
}

// Handover returns t with the delegates that result from the changes of delegates that f proves. f need not
// prove every such change up to its last block. The error wraps lightclient.ErrUnproven.
func (t Trust) Handover(lineage object.Hash, f *lightclient.Finality) (Trust, error) {
	next, err := f.Handover(t.Of(lineage))
	t.Directory = object.Hash{}
	t.Key, t.Delegates, t.Chain, t.Changed = key.Public{}, next.Delegates, next.Chain, next.Height
	return t, err
}

// followDelegateChanges lets a link catch up with more changes of delegates than one call can check.
func followDelegateChanges(c *builtin.Call) error {
	l, err := Get(c, c.Args[0].Text())
	if err != nil {
		return err
	}
	if l.Frozen != "" {
		return errFrozen(l)
	}
	t, err := ParseTrust(l.Trust)
	f, malformed := lightclient.DecodeFinality([]byte(c.Args[1].Text()))
	if err != nil || malformed != nil || l.Kind != Aergo || !allowsDelegates(c.Rules(), f) {
		return lang.Refuse("this is not a proof for link %s", l.Name)
	}

	changes := f.Since(t.Changed).Changes
	if err := payForCertificates(c, changes); err != nil || len(changes) == 0 {
		return err
	}
	if t, err = t.Handover(l.Lineage, f); err != nil {
		return errUncertified(l)
	}
	l.Trust = t.String()
	return Put(c, l)
}
