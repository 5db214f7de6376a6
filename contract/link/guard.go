package link

import (
	"slices"
	"strings"

	"aergo/consensus/lightclient"
	"aergo/contract/builtin"
	"aergo/contract/lang"
)

// Why a call may not read a quoted table. The words go on with ": LINK.TABLE/KEY", or for a search with
// ": LINK.TABLE".
const (
	NotQuoted    = "not quoted"
	Incomplete   = "not quoted completely"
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

// guardQuotes refuses a read of a quoted table that cannot be relied on. So a function that finds no row
// knows that the other ledger has none, and not just that nobody has asked. A table that somebody has made by
// hand under such a name has no quotes, so none of its rows passes.
func (k Kinds) guardQuotes(in builtin.Host, read builtin.Read) error {
	name, table, _ := strings.Cut(read.Table.Name, ".")
	linked, err := Read(in, Table, lang.OfText(name))
	if linked == nil { // so it is an ordinary table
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

// rowFlaw says why a call may not rely on a row or its absence, and nothing if it may.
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

	// A range proves the absence of all keys that it lacks, and its rows are as recent as it is.
	ofRange, err := rangeFlaw(in, name, table, lightclient.RangeOfKey(read.From), flawOf)
	if ofRange == Incomplete {
		return flaw, err
	}
	return ofRange, err
}

// Need is a quote that a call lacks.
type Need struct {
	Link, Table string
	Keys        []string // as the command line takes them; none for a search, or if the table itself is lacking
	IsSearch    bool
}

// NeedOf returns the quote whose absence caused a refusal, given the refusal's text, and reports whether
// there is one.
func NeedOf(words string) (n Need, ok bool) {
	_, table, ok := strings.Cut(words, ": there is no table ")
	for _, flaw := range []string{NotQuoted, Incomplete, TooOld, Dropped, OtherColumns} {
		_, row, found := strings.Cut(words, ": "+flaw+": ")
		if !found || ok {
			continue
		}
		name, key, hasKey := strings.Cut(row, "/")
		if table, ok, n.IsSearch = name, true, !hasKey; hasKey {
			n.Keys = []string{key}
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
	if strings.Contains(words, " "+Gone+": ") {
		return "the other ledger has deleted it; remove the references to it, and quote it again"
	}
	if advice, ok := splitHint(words); ok {
		return advice
	}
	if _, at, ok := strings.Cut(words, " "+NotContinuous+" link "); ok {
		height := at[strings.LastIndex(at, " ")+1:]
		return "get a new proof of the other ledger's head, made with aergo prove --since " + height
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
	return "run " + n.Command() + " to fetch it, or aergo call --quote to fetch everything that the call needs"
}

// Command returns the command that fetches the quote.
func (n Need) Command() string {
	typed := slices.Concat([]string{n.Link, n.Table}, n.Keys)
	for i, word := range typed {
		if word == "" || strings.Trim(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-") != "" {
			typed[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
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

// beforeStart is part of the refusal of a proof that is older than the trust of its link.
const beforeStart = "was added or resumed"

// IsVoidQuote reports whether a refusal is that of a quote which its link will never accept, because the link
// has frozen, was resumed, or has moved on along another history.
func IsVoidQuote(words string) bool {
	if !strings.HasPrefix(words, Contract+".quote: ") && !strings.HasPrefix(words, Contract+".approach: ") {
		return false
	}
	return slices.ContainsFunc([]string{IsFrozen, contradicts, NotContinuous, beforeStart}, func(reason string) bool {
		return strings.Contains(words, reason)
	})
}
