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
	Address string      // where proofs are fetched; nothing that is checked depends on it
	Lineage object.Hash // of the other ledger; zero if it has none
	Branch  string      // of the other ledger
	Trust   string      // whom to believe, as the kind writes it
	Policy
	Block                 // the newest that is followed; zero before the first
	FollowedMillis uint64 // when the call was signed that has brought that block
	Frozen         string // why the link takes no proofs; empty if it does
	By             string // who added it
	ByKeeper       bool   // it was added by a keeper who was not an administrator
}

// Policy says when a block of the other ledger counts, and for how long a quote does. Zero means at once, and
// for ever.
type Policy struct {
	Depth        uint64 // blocks that have to come after it
	DelayMillis  uint64 // how old it has to be
	MaxAgeMillis uint64 // after which calls refuse a quote that has not been renewed
}

// Block is a block of another ledger.
type Block struct {
	Height     uint64
	ID         object.Hash
	TimeMillis uint64
	State      object.Hash // zero if the ledger has no state root
}

// fits reports whether rows can hold the numbers of b.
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

// Of returns the link that a row of aergo.links says, of this ledger or of another one.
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

// Get returns a link, frozen or not. It refuses if there is none of the name.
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

// All returns all links, by their names.
func All(in lang.Tables) (all []*Link, err error) {
	rows, err := ReadAll(in, Table)
	for _, r := range rows {
		all = append(all, Of(r))
	}
	return all, err
}

// Put stores a link, in place of the one of its name.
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

// recordFreeze notes for good where and why a link has stopped.
func recordFreeze(c *builtin.Call, l *Link, why string, evidence []byte) error {
	kept := lang.Value{}
	if evidence != nil {
		kept = lang.OfBytes(string(evidence))
	}
	return Write(c, FreezesTable, Text(l.Name), c.SignedAt(), Text(why), Number(l.Height), Hex(l.ID), kept)
}

// checkUnused refuses a name that a link has had, unless an administrator calls. Contracts go on believing in
// that name.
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

// CheckName refuses what cannot name a link: it has to stand before the name of a table, without quotes.
func CheckName(name string) error {
	if name == "" || len(name) > 32 || name[0] < 'a' || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_") != "" {
		return lang.Refuse("the name of a link has up to 32 lowercase letters, digits and _, and begins with a letter")
	}
	if slices.Contains([]string{"aergo", "contract", "key", "temp", "public", "pg_catalog", "information_schema"}, name) {
		return lang.Refuse("no link can be called %s", name)
	}
	return nil
}
