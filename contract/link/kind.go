package link

import (
	"maps"
	"slices"

	"aergo/consensus/lightclient"
	"aergo/contract/builtin"
	"aergo/contract/lang"
)

// Kind is a method of verifying facts about another ledger. Its methods are pure functions, and return
// complete refusal messages.
type Kind interface {
	// CheckTrust validates l.Trust when the link is added or resumed. It may write the tables that belong to
	// this [Kind] of link, and change l.Trust.
	CheckTrust(c *builtin.Call, l *Link) error
	// Check verifies a proof and returns the proven [Facts], or a refusal. It charges the call for verifying
	// signatures, and enforces l.Depth. It may write the tables that belong to this Kind, and change l.Trust;
	// the caller stores l.
	Check(c *builtin.Call, l *Link, proof []byte) (*Facts, error)
	// Table returns the table that Check would return in Facts.Table, without verifying the proof. It returns
	// nil for a proof that has no table or is of another kind.
	Table(proof []byte) *lang.Table
}

// Indirect is a Kind whose links rely on other links of their own ledger.
type Indirect interface {
	// CheckRelied returns a refusal if l relies on other links that can no longer be trusted.
	CheckRelied(in builtin.Host, l *Link) error
}

// Facts is the content of a verified proof: a block, and optionally rows or a call.
type Facts struct {
	Block
	// Table is the proven table, with its name in the other ledger and without rules. It is nil if the proof
	// has no table. If the proof shows that the table does not exist, Table has no key columns.
	Table *lang.Table
	Rows  []Row                     // rows of Table
	Call  *lightclient.VerifiedCall // a call's result and events; nil for none
	// Range is set if Rows are all rows of the table in that range of keys.
	Range *Range
	// Splits describes the rows of the table that have moved to other ledgers.
	Splits []Split
	// Chain has the blocks before and after the proven block. It is set only if this kind of link proves
	// these blocks, and the edition checks them.
	Chain *Chain
	// IsBuiltIn is set if the table belongs to aergo.links in the other ledger, so that it cannot have been
	// written by hand.
	IsBuiltIn bool
	// Contradiction explains why the proof contradicts the blocks that the link has accepted. It is empty if
	// there is no conflict.
	Contradiction string
}

// Row is a row of another ledger, or the fact that a row does not exist.
type Row struct {
	Key     []lang.Value // in the order of the table's key
	Values  Record       // nil if there is no such row
	Omitted []string     // the row's fields that are missing from Values, ascending
}

// Row returns the row of table with the given key, or nil if the row is proven to be absent. It refuses if
// the proof does not cover the row.
func (f *Facts) Row(table string, key ...lang.Value) (Record, error) {
	if f.Table != nil && f.Table.Name == table && f.Table.Key == nil {
		return nil, nil
	}

	at := slices.IndexFunc(f.Rows, func(r Row) bool { return lang.CompareAll(r.Key, key) == 0 })
	if f.Table == nil || f.Table.Name != table || at < 0 {
		return nil, lang.Refuse("the proof is not about row %s of %s", KeyOf(key).Plain(), table)
	}
	return f.Rows[at].Values, nil
}

// Kinds maps the name of each kind of link to its implementation.
type Kinds map[string]Kind

// Verify checks a proof against the named link, charges for the check, and advances the link if the proof is
// of a later block. The proof may also be of an earlier block: see Facts.Height. Verify refuses a frozen
// link, and a proof that contradicts the link.
func (k Kinds) Verify(c *builtin.Call, name string, proof []byte) (*Link, *Facts, error) {
	l, err := Get(c, name)
	if err != nil {
		return nil, nil, err
	}
	f, err := k.check(c, l, proof)
	if err != nil {
		return nil, nil, err
	}
	if f.Contradiction != "" {
		return nil, nil, lang.Refuse("the proof contradicts link %s: %s", name, f.Contradiction)
	}
	return l, f, advanceLink(c, l, f)
}

// check verifies a proof with the [Kind] of the link l, enforces the link's own settings such as its delay,
// and returns the facts that the proof establishes.
func (k Kinds) check(c *builtin.Call, l *Link, proof []byte) (*Facts, error) {
	if l.Frozen != "" {
		return nil, errFrozen(l)
	}
	if err := c.Pay(len(proof) / bytesPerStep); err != nil {
		return nil, err
	}
	f, err := k[l.Kind].Check(c, l, proof)
	if err != nil {
		return nil, err
	}

	isFollowed := f.Block == l.Block
	switch {
	case !f.fits():
		return nil, lang.Refuse("the height or the time of the block is out of range")
	case !isFollowed && l.DelayMillis > 0 && f.TimeMillis+l.DelayMillis > asCount(c.SignedAt()):
		return nil, lang.Refuse("block %d of %s is not yet %d ms old", f.Height, l.Name, l.DelayMillis)
	case f.Contradiction == "" && f.Height == l.Height && !l.ID.IsZero() && f.ID != l.ID:
		f.Contradiction = twoBlocks(f.Height, l.ID, f.ID)
	case f.Contradiction == "" && f.Chain != nil:
		f.Contradiction, err = checkContinuity(c, l, f)
	}
	return f, err
}

// IsFrozen is the phrase in a refusal message which says that a link is frozen: it has stopped following the
// other ledger.
const IsFrozen = "is frozen"

func errFrozen(l *Link) error { return lang.Refuse("link %s %s: %s", l.Name, IsFrozen, l.Frozen) }

// advanceLink moves the link l forward to the block to.Block, if that block is later than l's current block.
// It stores l in either case.
func advanceLink(c *builtin.Call, l *Link, to *Facts) error {
	if to.Height < l.Height || to.Height == l.Height && !l.ID.IsZero() {
		return Put(c, l)
	}

	if to.Chain != nil {
		if err := rememberChain(c, l, to); err != nil {
			return err
		}
	}
	l.Block, l.FollowedMillis = to.Block, asCount(c.SignedAt())
	return Put(c, l)
}

// table returns the table that a proof is about, or nil if there is none. It tries each kind of link in k,
// since the proof may be for any of them.
func (k Kinds) table(proof []byte) *lang.Table {
	for _, name := range slices.Sorted(maps.Keys(k)) {
		if t := k[name].Table(proof); t != nil {
			return t
		}
	}
	return nil
}
