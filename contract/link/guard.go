package link

import (
	"slices"
	"strings"

	"aergo/contract/lang"
)

// Why a call may not read a row of a quoted table. The words go on with ": LINK.TABLE/KEY".
const (
	NotQuoted    = "not quoted"
	TooOld       = "quoted too long ago"
	Dropped      = "quoted from a dropped block"
	OtherColumns = "quoted with other columns"
	Gone         = "gone from its ledger"
)

// Flaw says why a call may not rely on a quote, and nothing if it may. columns is the digest of those that
// its table has. now returns the time in milliseconds, and is asked only if the link bounds the age of
// quotes.
func (q *Quote) Flaw(l *Link, columns string, now func() uint64) string {
	switch {
	case q.Dropped:
		return Dropped
	case q.Present && q.Columns != columns:
		return OtherColumns
	case l.MaxAgeMillis > 0 && q.QuotedMillis+l.MaxAgeMillis < now():
		return TooOld
	}
	return ""
}

// guardQuotedRow refuses a function that reads a row of a quoted table which it cannot rely on. So that it
// finds no row means that the other ledger has none, and not that nobody has asked. A table that somebody has
// made by hand under such a name has no quotes, so none of its rows passes.
func guardQuotedRow(in lang.Ledger, t *lang.Table, key []lang.Value, exists bool) error {
	name, table, _ := strings.Cut(t.Name, ".")
	linked, err := Read(in, Table, lang.OfText(name))
	if linked == nil { // so it is an ordinary table
		return err
	}
	l := Of(linked)
	if l.Frozen != "" {
		return errFrozen(l)
	}
	r, err := Read(in, QuotesTable, Text(name), Text(table), KeyOf(key))
	if err != nil {
		return err
	}

	q, flaw := QuoteOf(r), NotQuoted
	if r != nil {
		flaw = q.Flaw(l, columnsDigest(t), func() uint64 { _, now := in.Block(); return asCount(now) })
	}
	if flaw == "" && exists && !q.Present {
		flaw = Gone
	}
	if flaw == "" {
		return nil
	}
	return lang.Refuse("%s: %s/%s", flaw, t.Name, KeyOf(key).Plain())
}

// Need is a quote that a call lacks.
type Need struct {
	Link, Table string
	Keys        []string // as the command line takes them; none if the table itself is lacking
}

// NeedOf returns the quote whose absence caused a refusal, given the refusal's text, and reports whether
// there is one.
func NeedOf(words string) (n Need, ok bool) {
	_, table, ok := strings.Cut(words, ": there is no table ")
	for _, flaw := range []string{NotQuoted, TooOld, Dropped, OtherColumns} {
		if _, row, found := strings.Cut(words, ": "+flaw+": "); found && !ok {
			n.Keys = []string{""}
			table, n.Keys[0], ok = strings.Cut(row, "/")
		}
	}

	n.Link, n.Table, _ = strings.Cut(table, ".")
	return n, ok && n.Table != "" && CheckName(n.Link) == nil
}

// NotApproved is part of the refusal of a message by a link that a keeper added.
const NotApproved = "carries no messages until an administrator approves it"

// Hint returns what to type about a refusal that has to do with a link, by its words; nothing about another
// one.
func Hint(words string) string {
	if strings.Contains(words, " "+IsFrozen+": ") {
		return "an administrator can resume it with aergo link resume"
	}
	if strings.HasSuffix(words, NotApproved) {
		return "an administrator can approve it with aergo relay --link NAME --by-hand, or --always"
	}
	if strings.HasSuffix(words, ": only functions of contract "+Contract+" change its rows") {
		return "only aergo link and aergo quote change this table; to change a quoted row, change it in its own ledger"
	}
	n, ok := NeedOf(words)
	if !ok {
		return ""
	}

	typed := slices.Concat([]string{n.Link, n.Table}, n.Keys)
	for i, word := range typed {
		if word == "" || strings.Trim(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-") != "" {
			typed[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	if len(n.Keys) == 0 {
		typed = append(typed, "--no-rows")
	} else if strings.HasPrefix(n.Keys[0], "-") {
		typed = slices.Insert(typed, 2, "--")
	}
	return "run aergo quote " + strings.Join(typed, " ") + " to fetch it, or aergo call --quote to fetch everything that the call needs"
}
