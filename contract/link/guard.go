package link

import (
	"slices"
	"strings"

	"aergo/consensus/lightclient"
	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/refusals"
	"aergo/internal/hint"
)

// Reasons why a call may not read a table of rows copied (quoted) from another ledger. In a refusal, the
// reason is followed by ": LINK.TABLE/KEY" or, for a search, by ": LINK.TABLE".
const (
	NotQuoted    = "not quoted"
	Incomplete   = "not quoted completely"
	TooOld       = "quoted too long ago"
	Dropped      = "quoted from a dropped block"
	OtherColumns = "quoted with other columns"
	Gone         = "gone from its ledger"
)

// Flaw returns the reason why a call may not rely on q, or "" if it may. columns is the digest of the table's
// current columns. now returns the time in milliseconds, and is called only if the link limits the age of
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

// guardQuotes refuses a read of a quoted table unless a valid quote covers the read. So a function that finds
// no row knows that the other ledger has none, and not merely that the row was never quoted. A table that was
// created by hand with the name of a quoted table (LINK.TABLE) has no quotes, so all its rows are refused.
func (k Kinds) guardQuotes(in builtin.Host, read builtin.Read) error {
	name, table, _ := strings.Cut(read.Table.Name, ".")
	linked, err := Read(in, Table, lang.OfText(name))
	if linked == nil { // no such link, so this is an ordinary table
		return err
	}
	l := Of(linked)
	if l.Frozen != "" {
		return errFrozen(l)
	}
	if kind, ok := k[l.Kind].(Indirect); ok {
		if err := kind.CheckRelied(in, l); err != nil {
			return err
		}
	}
	if err := checkSplits(in, name, table, read); err != nil {
		return err
	}
	flawOf := func(q *Quote) string {
		return q.Flaw(l, columnsDigest(read.Table), func() uint64 { _, now := in.Block(); return asCount(now) })
	}

	if read.Key == nil {
		flaw, err := rangeFlaw(in, name, table, Range{From: read.From, To: read.To}, flawOf)
		if err != nil || flaw == "" {
			return err
		}
		return lang.Refuse("%s: %s", flaw, read.Table.Name)
	}

	flaw, err := rowFlaw(in, name, table, read, flawOf)
	if err != nil || flaw == "" {
		return err
	}
	return lang.Refuse("%s: %s/%s", flaw, read.Table.Name, KeyOf(read.Key).Plain())
}

// rowFlaw returns the reason why a call may not rely on a row or on its absence, or "" if it may.
func rowFlaw(in builtin.Host, name, table string, read builtin.Read, flawOf func(*Quote) string) (string, error) {
	r, err := Read(in, QuotesTable, Text(name), Text(table), KeyOf(read.Key))
	if err != nil {
		return "", err
	}
	q, flaw := QuoteOf(r), NotQuoted
	if r != nil {
		flaw = flawOf(&q)
	}
	if flaw == "" && read.Exists && !q.Present {
		flaw = Gone
	}
	if flaw == "" || read.Exists && (flaw != TooOld || !q.Present) || !in.Rules().CompleteQuotes {
		return flaw, nil
	}

	// If a range of keys was quoted as a whole, every key in the range that has no quoted row is proven
	// absent. The quoted rows in the range also count as being at least as recent as the quote of the range.
	ofRange, err := rangeFlaw(in, name, table, lightclient.RangeOfKey(read.From), flawOf)
	if ofRange == Incomplete {
		return flaw, err
	}
	return ofRange, err
}

// Need identifies data of another ledger that a call has tried to read, and that must first be quoted: copied
// here with a proof.
type Need struct {
	Link, Table string
	Keys        []string // in command-line syntax; empty for a search or a missing table
	IsSearch    bool
}

// NeedOf parses the text of a call's refusal. If the call was refused because a quote was missing or
// unusable, it returns the quote that is needed, and true.
func NeedOf(message string) (n Need, ok bool) {
	var table string
	if found, ok := refusals.NoTable.Find(message); ok {
		table = found[0]
	} else if found, ok := refusals.NeedsQuote.Find(message); ok {
		name, key, hasKey := strings.Cut(found[0], "/")
		table, n.IsSearch = name, !hasKey
		if hasKey {
			n.Keys = []string{key}
		}
	}

	n.Link, n.Table, _ = strings.Cut(table, ".")
	return n, n.Table != "" && CheckName(n.Link) == nil
}

// NotApproved is part of the error text when a link cannot carry messages, because it was not added by an
// administrator and no administrator has approved it yet.
const NotApproved = "carries no messages until an administrator approves it"

// Hint returns advice for the user, given the message of a refusal that concerns a link. It returns "" for
// other refusals.
func Hint(message string) string {
	if refusals.Frozen.Matches(message) {
		return "an administrator can resume it with aergo link resume"
	}
	if refusals.Gone.Matches(message) {
		return "the other ledger has deleted it; remove the references to it, and quote it again"
	}
	if found, ok := refusals.HandedOver.Find(message); ok {
		accept := "aergo call " + Contract + ".accept_split LINK TABLE " + found[0]
		return "link " + found[0] + " and search its table too; then an administrator can run " + accept
	}
	if found, ok := refusals.NotContinuous.Find(message); ok {
		return "get a new proof of the other ledger's head, made with aergo prove --since " + found[0]
	}
	if refusals.NotApproved.Matches(message) {
		return "an administrator can approve it with aergo relay --link NAME --by-hand, or --always"
	}
	if found, ok := refusals.Closed.Find(message); ok && found[0] == Contract {
		return "only aergo link and aergo quote change this table; to change a quoted row, change it in its own ledger"
	}
	n, ok := NeedOf(message)
	if !ok {
		return ""
	}
	return "run " + n.Command() + " to fetch it, or aergo call --quote to fetch everything that the call needs"
}

// Command returns the aergo quote command line that fetches the data that n identifies.
func (n Need) Command() string {
	typed := slices.Concat([]string{n.Link, n.Table}, n.Keys)
	for i, word := range typed {
		typed[i] = hint.Quote(word)
	}
	switch {
	case n.IsSearch:
	case len(n.Keys) == 0:
		typed = append(typed, "--no-rows")
	case strings.HasPrefix(n.Keys[0], "-"):
		typed = slices.Insert(typed, 2, "--")
	}
	return "aergo quote " + strings.Join(typed, " ")
}
