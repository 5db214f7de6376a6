package link

import (
	"cmp"
	"slices"
	"strings"

	"aergo/contract/builtin"
	"aergo/contract/lang"
)

// Comment is the description of the contract aergo.links.
const Comment = "Links to other ledgers, and the rows quoted from them."

// Part returns the built-in tables and functions that manage links and quotes.
func (k Kinds) Part() builtin.Part {
	policy := []string{"depth integer", "delay integer", "max_age integer"}
	quote := Function("quote", "Copies the rows in a proof into the table LINK.TABLE.", k.quote, "link text", "proof bytes")
	forget := Function("forget", "Removes the table LINK.TABLE with all its quotes.", forget, "link text", "table_name text")
	quote.Defines, forget.Defines = k.quoteTable, tableToForget
	keepers := &lang.Table{Name: KeepersTable, Key: []string{"name"}, Columns: Columns("name text")}

	return builtin.Part{
		Tables: []*lang.Table{linksTable(), quotesTable(), tablesTable(), freezesTable(), keepers},
		Guard:  k.guardQuotes,
		Functions: []builtin.Function{
			Function("add", "Adds a link, and sets whom to trust for the other ledger. Times are in milliseconds.", k.add,
				append([]string{"link text", "kind text", "address text", "lineage text", "branch text", "trust text"}, policy...)...),
			Function("change", "Changes a link's address and policy.",
				changeLink, append([]string{"link text", "address text"}, policy...)...),
			Function("follow", "Advances a link to the block of a proof, or freezes the link if the proof contradicts it.", k.follow, "link text", "proof bytes"),
			Function("handover", "Updates only the delegates of a link to a network.",
				followDelegateChanges, "link text", "finality bytes"),
			quote,
			forget,
			Function("freeze", "Stops a link until it is resumed.", freeze, "link text", "why text"),
			Function("resume", "Resumes a link, and marks the quotes above a height as dropped.",
				k.resume, "link text", "height integer", "trust text"),
			Function("remove", "Removes a link that has no quoted tables.", remove, "link text"),
			Function("allow", "Grants or withdraws the right of a person, or contract:NAME, to add links and manage them.", allow, "keeper text", "may bool"),
		},
	}
}

// Function declares a function of the built-in contract for links. The function returns no value. Its
// parameters are given in the syntax that [Columns] parses. It is declared as able to change any table, since
// the tables that it changes depend on the kind of the link.
func Function(name, comment string, run func(*builtin.Call) error, parameters ...string) builtin.Function {
	return builtin.Function{
		Function: lang.Function{Name: name, Comment: comment, Parameters: Columns(parameters...), Writes: []string{Table}, CallsAny: true},
		Run:      func(c *builtin.Call) (lang.Value, error) { return lang.Value{}, run(c) },
	}
}

// OnlyAdministrators is part of the error message for a caller who may not manage a link.
const OnlyAdministrators = "only an administrator"

// requireKeeper returns the caller's name, and refuses unless the caller is an administrator or has been
// allowed to manage links.
func requireKeeper(c *builtin.Call) (string, error) {
	caller, err := c.Caller()
	if err != nil || c.Administers() {
		return caller.Text(), err
	}

	allowed, err := Read(c, KeepersTable, caller)
	if err == nil && allowed == nil {
		err = lang.Refuse("%s can manage links", OnlyAdministrators)
	}
	if name, isContract := strings.CutPrefix(caller.Text(), "contract:"); err == nil && isContract {
		err = CheckClosed(c, name)
	}
	return caller.Text(), err
}

// CheckClosed refuses unless the named contract is closed, which means that only an administrator may change
// it. It is for contracts that decide whom a link trusts, since any writer could change a contract that is
// not closed.
func CheckClosed(c *builtin.Call, contract string) error {
	isClosed, err := c.IsClosed(contract)
	if err == nil && !isClosed {
		err = lang.Refuse("contract %.80s is not closed, so it cannot manage links or witnesses", contract)
	}
	return err
}

// GetManaged returns the named link. It refuses unless the caller is an administrator, or is allowed to
// manage links and has added this link.
func GetManaged(c *builtin.Call, name string) (*Link, error) {
	caller, err := requireKeeper(c)
	if err != nil {
		return nil, err
	}
	l, err := Get(c, name)
	if err == nil && !c.Administers() && l.By != caller {
		err = lang.Refuse("%s can manage link %s, which %s added", OnlyAdministrators, name, l.By)
	}
	return l, err
}

func allow(c *builtin.Call) error {
	switch {
	case !c.Administers():
		return lang.Refuse("%s can appoint keepers of links", OnlyAdministrators)
	case c.Args[1].IsTrue():
		return Write(c, KeepersTable, c.Args[0])
	}
	return Delete(c, KeepersTable, c.Args[0])
}

func (k Kinds) add(c *builtin.Call) (err error) {
	a := c.Args
	l := &Link{Name: a[0].Text(), Kind: a[1].Text(), Address: a[2].Text(), Lineage: hashOf(a[3]), Branch: a[4].Text(), Trust: a[5].Text()}
	if l.By, err = requireKeeper(c); err != nil {
		return err
	}
	l.ByKeeper = !c.Administers()
	if err := CheckName(l.Name); err != nil {
		return err
	}
	if l.Policy, err = policyOf(a[6:]); err != nil {
		return err
	}
	if k[l.Kind] == nil {
		return lang.Refuse("there is no kind of link %s", a[1])
	}
	if l.Lineage.IsZero() && a[3].Text() != "" {
		return lang.Refuse("a lineage has 64 hexadecimal digits")
	}

	all, err := All(c)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(all, func(other *Link) bool { return other.Name == l.Name }) {
		return lang.Refuse("there is a link %s already", l.Name)
	}
	if len(all) == MaxLinks {
		return lang.Refuse("a ledger has at most %d links", MaxLinks)
	}

	if err := checkUnused(c, l.Name); err != nil {
		return err
	}
	if err := k[l.Kind].CheckTrust(c, l); err != nil {
		return err
	}
	return Put(c, l)
}

// Upper limits for a link's settings: its depth in blocks, and its times in milliseconds.
const (
	MaxDepth  = 500 // so that the headers fit into a proof
	maxMillis = 1 << 50
)

// policyOf parses the arguments depth, delay and max_age. NULL means 0.
func policyOf(args []lang.Value) (Policy, error) {
	for i, most := range []uint64{MaxDepth, maxMillis, maxMillis} {
		if v := args[i]; v.Kind() != lang.Null && (asCount(v) > most || lang.Compare(v, Number(asCount(v))) != 0) {
			return Policy{}, lang.Refuse("%s is not between 0 and %d", v, most)
		}
	}
	return Policy{Depth: asCount(args[0]), DelayMillis: asCount(args[1]), MaxAgeMillis: asCount(args[2])}, nil
}

func changeLink(c *builtin.Call) error {
	l, err := GetManaged(c, c.Args[0].Text())
	if err != nil {
		return err
	}
	l.Address = c.Args[1].Text()
	if l.Policy, err = policyOf(c.Args[2:]); err != nil {
		return err
	}
	return Put(c, l)
}

func (k Kinds) follow(c *builtin.Call) error {
	l, err := Get(c, c.Args[0].Text())
	if err != nil {
		return err
	}

	proof := []byte(c.Args[1].Text())
	f, err := k.check(c, l, proof)
	if err != nil {
		return err
	}
	if f.Contradiction != "" {
		return Freeze(c, l, f.Contradiction, proof)
	}
	return advanceLink(c, l, f)
}

func freeze(c *builtin.Call) error {
	l, err := GetManaged(c, c.Args[0].Text())
	why := strings.TrimSpace(c.Args[1].Text())
	switch {
	case err != nil || l.Frozen != "":
		return err
	case why == "":
		return lang.Refuse("freezing link %s needs a reason", l.Name)
	}
	return Freeze(c, l, why, nil)
}

func (k Kinds) resume(c *builtin.Call) error {
	l, err := GetManaged(c, c.Args[0].Text())
	if err != nil {
		return err
	}
	height := asCount(c.Args[1])
	if lang.Compare(c.Args[1], Number(height)) != 0 || height > l.Height {
		return lang.Refuse("link %s must resume at a height between 0 and %d", l.Name, l.Height)
	}
	if err := dropQuotesAbove(c, l.Name, height); err != nil {
		return err
	}

	l.Frozen = ""
	if height < l.Height {
		l.Block = Block{Height: height} // no ID, so that the next proof may have any block at this height
		if err := forgetChain(c, l.Name); err != nil {
			return err
		}
	}
	if c.Args[2].Kind() != lang.Null {
		l.Trust = c.Args[2].Text()
	}
	if err := k[l.Kind].CheckTrust(c, l); err != nil {
		return err
	}
	if err := Put(c, l); err != nil {
		return err
	}
	return c.Emit("resumed", []lang.Value{Text(l.Name), Number(height)})
}

func remove(c *builtin.Call) error {
	l, err := GetManaged(c, c.Args[0].Text())
	if err != nil {
		return err
	}
	if tables, err := ReadAll(c, TablesTable, Text(l.Name)); err != nil || len(tables) > 0 {
		return cmp.Or(err, lang.Refuse("tables of link %s are still quoted and must be forgotten first", l.Name))
	}
	if err := recordFreeze(c, l, "it was removed", nil); err != nil {
		return err
	}
	if err := forgetChain(c, l.Name); err != nil {
		return err
	}
	return Delete(c, Table, Text(l.Name))
}
