package link

import (
	"maps"
	"slices"

	"aergo/consensus/lightclient"
	"aergo/contract/builtin"
	"aergo/contract/lang"
)

// Kind is a way to check facts about another ledger. Its methods are pure functions, and refuse in words of
// their own.
type Kind interface {
	// CheckTrust refuses a link whose trust it cannot work with, when that is added or resumed. It may write
	// tables of its own, and change l.Trust.
	CheckTrust(c *builtin.Call, l *Link) error
	// Check returns what a proof shows, or refuses. It pays for signatures, and holds the block to l.Depth.
	// It may write tables of its own, and change l.Trust; the caller stores l.
	Check(c *builtin.Call, l *Link, proof []byte) (*Facts, error)
	// Table returns what Facts.Table will be if the proof holds. It is nil for a proof of no rows or of
	// another kind.
	Table(proof []byte) *lang.Table
}

// Indirect is a Kind whose links rely on other links of their own ledger.
type Indirect interface {
	// CheckRelied refuses if the links that l relies on vouch for nothing.
	CheckRelied(in builtin.Host, l *Link) error
}

// Facts is what a proof shows: a block, and perhaps rows or a call.
type Facts struct {
	Block
	// Table has the name that it has there, and no rules. It is nil if the proof does not show a table, and
	// has no key if the proof is that there is no such table.
	Table *lang.Table
	Rows  []Row                     // of that table
	Call  *lightclient.VerifiedCall // what a call has answered and emitted in the block; nil for none
	// Range is set if Rows are all rows of the table with such keys.
	Range *Range
	// Splits says which rows of the table other ledgers have.
	Splits []Split
	// Chain has the blocks before and after this one, if the kind shows them and the edition checks them.
	Chain *Chain
	// IsBuiltIn says that the table is one of this contract in the other ledger, so that nobody has written
	// it by hand.
	IsBuiltIn bool
	// Contradiction says why the proof and what the link has followed cannot both be true; empty if they can.
	Contradiction string
}

// Row is a row of another ledger, or that there is none.
type Row struct {
	Key     []lang.Value // in the order of the table's key
	Values  Record       // nil if there is no such row
	Omitted []string     // fields that the row has and Values has not, ascending
}

// Row returns the row of a table that has a key, nil if it is proven that there is none. It refuses if the
// proof says nothing about it.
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

// Kinds is all kinds of link, by their names.
type Kinds map[string]Kind

const contradicts = "the proof contradicts link"

// Verify checks a proof against the link of a name, pays for that, and moves the link forward if the proof is
// of a later block. The proof may be of an earlier one: see Facts.Height. It refuses a link that is frozen,
// and a proof that contradicts it.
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

// check returns what a proof shows by the kind and the policy of a link.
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

// IsFrozen is part of the words about a link that is frozen.
const IsFrozen = "is frozen"

func errFrozen(l *Link) error { return lang.Refuse("link %s %s: %s", l.Name, IsFrozen, l.Frozen) }

// advanceLink stores a link, at the block of some facts if that is later than its own.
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

// table returns the table that a proof of any kind is about, nil for none.
func (k Kinds) table(proof []byte) *lang.Table {
	for _, name := range slices.Sorted(maps.Keys(k)) {
		if t := k[name].Table(proof); t != nil {
			return t
		}
	}
	return nil
}
