package link

import (
	"math"
	"slices"
	"strings"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/repo/object"
)

// Names of the contract and of its tables.
const (
	Contract     = "aergo.links"
	Table        = "aergo.links"
	QuotesTable  = "aergo.quotes"
	FreezesTable = "aergo.freezes"
	KeepersTable = "aergo.keepers"
)

// MaxLinks bounds the links of a ledger.
const MaxLinks = 64

// Link is a row of the table aergo.links.
type Link struct {
	Name    string
	Kind    string
	Address string      // where proofs are fetched; no check depends on it
	Lineage object.Hash // the other ledger's lineage; zero if it has none
	Branch  string      // the followed branch of the other ledger
	Trust   string      // the trusted signers, in the kind's own format
	Policy
	Block                 // the newest accepted block; zero before the first
	FollowedMillis uint64 // when the call that brought Block was signed
	Frozen         string // why the link is frozen; empty if it is not
	By             string // the caller who added the link
	ByKeeper       bool   // By was a keeper, not an administrator
}

// Policy sets when a block of the other ledger is accepted, and for how long a quote stays valid. The zero
// Policy accepts blocks immediately, and its quotes never expire.
type Policy struct {
	Depth        uint64 // number of blocks that must follow a block
	DelayMillis  uint64 // minimum age of a block
	MaxAgeMillis uint64 // age at which calls refuse a quote that has not been renewed
}

// Block is a block of another ledger.
type Block struct {
	Height     uint64
	ID         object.Hash
	TimeMillis uint64
	State      object.Hash // zero if the ledger has no state root
}

// fits reports whether the height and the time of b fit in an int64, so that a row can store them.
func (b Block) fits() bool { return b.Height <= math.MaxInt64 && b.TimeMillis <= math.MaxInt64 }

func linksTable() *lang.Table {
	return &lang.Table{Name: Table, Key: []string{"name"}, Columns: Columns(
		"name text", "kind text", "address text", "lineage text", "branch text", "trust text",
		"depth integer", "delay integer", "max_age integer",
		"height integer", "block text", "time integer", "state text", "followed integer", "frozen text",
		"added_by text", "by_keeper bool",
	)}
}

// values returns l in the order of the table's columns.
func (l *Link) values() []lang.Value {
	return []lang.Value{
		Text(l.Name), Text(l.Kind), Text(l.Address), Hex(l.Lineage), Text(l.Branch), Text(l.Trust),
		Number(l.Depth), Number(l.DelayMillis), Number(l.MaxAgeMillis),
		Number(l.Height), Hex(l.ID), Number(l.TimeMillis), Hex(l.State), Number(l.FollowedMillis), Text(l.Frozen),
		Text(l.By), lang.OfBool(l.ByKeeper),
	}
}

// Of converts a row of aergo.links, from this ledger or another, to a Link.
func Of(r Record) *Link {
	return &Link{
		Name: r["name"].Text(), Kind: r["kind"].Text(), Address: r["address"].Text(), Lineage: r.Hash("lineage"),
		Branch: r["branch"].Text(), Trust: r["trust"].Text(),
		Policy: Policy{Depth: r.Number("depth"), DelayMillis: r.Number("delay"), MaxAgeMillis: r.Number("max_age")},
		Block:  Block{Height: r.Number("height"), ID: r.Hash("block"), TimeMillis: r.Number("time"), State: r.Hash("state")},

		FollowedMillis: r.Number("followed"), Frozen: r["frozen"].Text(),
		By: r["added_by"].Text(), ByKeeper: r["by_keeper"].IsTrue(),
	}
}

// Get returns the named link, even if it is frozen. It refuses if there is no such link.
func Get(in lang.Tables, name string) (*Link, error) {
	r, err := Read(in, Table, lang.OfText(name))
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, lang.Refuse("there is no link %s", name)
	}
	return Of(r), nil
}

// All returns all links, sorted by name.
func All(in lang.Tables) (all []*Link, err error) {
	rows, err := ReadAll(in, Table)
	for _, r := range rows {
		all = append(all, Of(r))
	}
	return all, err
}

// Put stores l, replacing any link with the same name.
func Put(c *builtin.Call, l *Link) error { return Write(c, Table, l.values()...) }

// Freeze stops a link until an administrator resumes it, and keeps the evidence, which may be nil.
func Freeze(c *builtin.Call, l *Link, why string, evidence []byte) error {
	l.Frozen = why
	if err := Put(c, l); err != nil {
		return err
	}

	if err := recordFreeze(c, l, why, evidence); err != nil {
		return err
	}
	return c.Emit("frozen", []lang.Value{Text(l.Name), Text(why)})
}

// recordFreeze adds a permanent record of the block at which a link has stopped, and of the reason.
func recordFreeze(c *builtin.Call, l *Link, why string, evidence []byte) error {
	kept := lang.Value{}
	if evidence != nil {
		kept = lang.OfBytes(string(evidence))
	}
	return Write(c, FreezesTable, Text(l.Name), c.SignedAt(), Text(why), Number(l.Height), Hex(l.ID), kept)
}

// checkUnused refuses the name of a removed link, unless the caller is an administrator, because contracts
// may still trust that name.
func checkUnused(c *builtin.Call, name string) error {
	t, err := c.Open(FreezesTable)
	if err != nil || c.Administers() {
		return err
	}
	return c.Rows(t, lang.Search{Key: []lang.Value{Text(name)}}, func(lang.Row) (bool, error) {
		return false, lang.Refuse("there has been a link %s, and %s can reuse that name", name, OnlyAdministrators)
	})
}

func freezesTable() *lang.Table {
	return &lang.Table{Name: FreezesTable, Key: []string{"link", "time"}, Columns: Columns(
		"link text", "time integer", "why text", "height integer", "block text", "evidence bytes",
	)}
}

// CheckName refuses an invalid link name. The name must be usable, without quotes, as the prefix of a table
// name.
func CheckName(name string) error {
	if name == "" || len(name) > 32 || name[0] < 'a' || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_") != "" {
		return lang.Refuse("the name of a link has up to 32 lowercase letters, digits and _, and begins with a letter")
	}
	if slices.Contains([]string{"aergo", "contract", "key", "temp", "public", "pg_catalog", "information_schema"}, name) {
		return lang.Refuse("no link can be called %s", name)
	}
	return nil
}
