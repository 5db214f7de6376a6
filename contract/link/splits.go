package link

import (
	"cmp"
	"slices"
	"strings"

	"aergo/contract/aergosql"
	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/contract/rule"
)

// A ledger has split a table if it has handed some of the table's rows over to another ledger. It can still
// prove that it has no row of some key, but that no longer means that there is no such row: the other ledger
// may have it. Every proof of rows includes the table's schema, which lists the splits. Quoting rows records
// these splits, and the guard that checks reads of quoted tables then refuses to rely on the absence of any
// row that a split may have moved.
//
// The quote itself is accepted, because it must be able to delete rows. Otherwise a row that holds a permit,
// valid when it moved and then revoked in the new ledger, would stay quoted as valid for ever. And since the
// check is made on each read, ranges and absences that were quoted before the split stop counting too.

// SplitsTable has a row for each ledger to which a linked ledger has handed over rows of a quoted table.
const SplitsTable = "aergo.splits"

// HandedOver is part of the error message that refuses a read because the read may miss rows which have moved
// to another ledger.
const HandedOver = "may have been handed over"

// maxConditionBytes is the maximum length of a [Split]'s condition that is evaluated to check a read. The
// limit is needed because a [builtin.Guard] is charged no steps.
const maxConditionBytes = 1 << 10

// Split records that a linked ledger has moved some rows of a table to another ledger, with aergo split.
type Split struct {
	Ledger    string // the recipient, by its link's name in the splitting ledger
	Condition string // selects the moved rows; empty if it is too long
}

// SplitsOf returns a [Split] for each time that rows of the table were moved to another ledger.
func SplitsOf(t *relation.Table) (all []Split) {
	rules := rule.Of(t.Name, t.Schema)
	if rules == nil {
		return nil
	}
	for _, h := range rules.Handovers {
		s := Split{Ledger: h.Ledger}
		if condition := h.Describe(t.Schema); len(condition) <= maxConditionBytes {
			s.Condition = condition
		}
		all = append(all, s)
	}
	return all
}

// SplitOf converts a row of aergo.splits to a Split.
func SplitOf(r Record) Split {
	return Split{Ledger: r["ledger"].Text(), Condition: r["condition"].Text()}
}

// Describe returns a sentence that describes the split of the named table.
func (s Split) Describe(table string) string {
	if s.Condition != "" {
		table += " with " + s.Condition
	}
	return "rows of " + table + " have been handed over to " + s.Ledger
}

// MayHave reports whether the split may have moved a row of t whose key begins with the values in the
// argument key.
func (s Split) MayHave(t *lang.Table, key []lang.Value) bool {
	condition, err := aergosql.CompileCheck(s.Condition)
	if err != nil {
		return true
	}
	known := t.Key[:len(key)]
	if slices.ContainsFunc(condition.Columns(), func(name string) bool { return !slices.Contains(known, name) }) {
		return true
	}
	isMet, err := condition.IsTrue(func(name string) (lang.Value, error) { return key[slices.Index(known, name)], nil })
	return isMet || err != nil
}

// SplitsPart returns the part of the links contract that handles splits: the table that lists the splits of
// linked tables, and the function accept_split.
func SplitsPart() builtin.Part {
	splits := &lang.Table{Name: SplitsTable, Key: []string{"link", "table_name", "ledger"}, Columns: Columns(
		"link text", "table_name text", "ledger text", "condition text", "height integer", "accepted bool",
	)}
	return builtin.Part{Tables: []*lang.Table{splits}, Functions: []builtin.Function{
		Function("accept_split", "Lets functions search a quoted table without the rows that were handed over to a ledger.",
			acceptSplit, "link text", "table_name text", "ledger text"),
	}}
}

func writeSplit(c *builtin.Call, r Record) error {
	return Write(c, SplitsTable, r["link"], r["table_name"], r["ledger"], r["condition"], r["height"], r["accepted"])
}

// recordSplits records the splits of a quoted table that the quote's proof shows. The record of each split
// keeps the lowest height of the other ledger at which the split was seen. The reason is that resuming a
// stopped link discards all records above some height. The split's record then survives if any quote from
// after the split survives.
func recordSplits(c *builtin.Call, q Quote, splits []Split) error {
	if !c.Rules().GuardedSplits {
		return nil
	}
	for _, s := range splits {
		r := Record{
			"link": Text(q.Link), "table_name": Text(q.Table), "ledger": lang.OfText(s.Ledger),
			"condition": Text(s.Condition), "height": Number(q.Height), "accepted": lang.OfBool(false),
		}
		was, err := Read(c, SplitsTable, r["link"], r["table_name"], r["ledger"])
		if err != nil {
			return err
		}
		if was != nil {
			r["height"], r["accepted"] = Number(min(q.Height, was.Number("height"))), was["accepted"]
		}
		if err := writeSplit(c, r); err != nil {
			return err
		}
	}
	return nil
}

// forgetSplits deletes the splits of a link for which isOver returns true.
func forgetSplits(c *builtin.Call, name string, isOver func(Record) bool) error {
	if !c.Rules().GuardedSplits {
		return nil
	}
	rows, err := readLinkRows(c, SplitsTable, name)
	if err != nil {
		return err
	}
	for _, r := range rows {
		if !isOver(r) {
			continue
		}
		if err := Delete(c, SplitsTable, r["link"], r["table_name"], r["ledger"]); err != nil {
			return err
		}
	}
	return nil
}

func acceptSplit(c *builtin.Call) error {
	l, err := GetManaged(c, c.Args[0].Text())
	if err != nil {
		return err
	}
	r, err := Read(c, SplitsTable, c.Args...)
	if err != nil || r == nil {
		return cmp.Or(err, lang.Refuse("no quote shows that %s has handed over rows of %s to %s", l.Name, c.Args[1].Text(), c.Args[2].Text()))
	}
	r["accepted"] = lang.OfBool(true)
	return writeSplit(c, r)
}

// checkSplits refuses a search of a quoted table, or the lookup of an absent row, if it may miss rows that a
// split has moved from the linked ledger to other ledgers.
func checkSplits(in builtin.Host, name, table string, read builtin.Read) error {
	if read.Exists || !in.Rules().GuardedSplits {
		return nil
	}
	rows, err := ReadAll(in, SplitsTable, Text(name), Text(table))
	if err != nil {
		return err
	}

	key, subject := read.Key, "rows of "+read.Table.Name
	if key == nil {
		key = read.Prefix
	} else {
		subject = read.Table.Name + "/" + KeyOf(key).Plain()
	}
	var ledgers []string
	for _, r := range rows {
		if s := SplitOf(r); !r["accepted"].IsTrue() && s.MayHave(read.Table, key) {
			ledgers = append(ledgers, s.Ledger)
		}
	}
	if len(ledgers) == 0 {
		return nil
	}
	return lang.Refuse("%s %s to %s", subject, HandedOver, strings.Join(ledgers, ", "))
}
