package simulation

import (
	"cmp"
	"maps"
	"slices"

	"aergo/repo"
)

// checkLedgers checks the master branches of all ledgers together. No link may be frozen, that is, have
// stopped following the other ledger, unless an operation has just removed a block by force.
func (w *world) checkLedgers() *violation {
	hasMoved := false
	for _, at := range w.ledgers() {
		was := w.holdings[at]
		if err := w.inspect(at, func(r *repo.Repo) error { return w.updateHolding(at, r) }); err != nil {
			return violationf("unreadable", "", "%s: %v", at.name, err)
		}
		hasMoved = hasMoved || w.holdings[at] != was
	}
	if !hasMoved {
		return nil
	}

	for _, at := range w.ledgers() {
		h := w.holdings[at]
		if h.frozen != "" && at != w.mayBeFrozen {
			return violationf("frozen", "! "+at.name+" link --offline | grep frozen", "a link of %s is frozen: %s", at.name, h.frozen)
		}
		for _, source := range slices.Sorted(maps.Keys(h.quotes)) {
			if v := w.checkTruth(at, source, h.quotes[source]); v != nil {
				return v
			}
		}
	}
	return cmp.Or(w.checkSupply(), w.checkItems(), w.checkAccounting())
}

// checkSupply checks that each account exists in exactly one ledger, that no transfer has counted twice, and
// that all balances, including the tokens and rows in transit between ledgers, add up to the opening supply.
func (w *world) checkSupply() *violation {
	var sum, tally int64
	var count int
	for _, rows := range w.allAccounts() {
		sum, tally, count = sum+rows.balance, tally+rows.tally, count+len(rows.ids)
	}
	for _, h := range w.holdings {
		sum += h.tokens
	}
	for _, e := range w.inTransit() {
		sum += e.amount
	}

	const evenBits = 0x5555555555555555
	switch want := len(ledgerNames) * accountsEach; {
	case count != want:
		return violationf("rows", "", "the ledgers have %d accounts, and began with %d", count, want)
	case sum != openingSupply:
		return violationf("supply", "", "the supply is %d, and was %d", sum, openingSupply)
	case tally&^evenBits != 0:
		return violationf("count", "", "a transfer has counted twice: the tallies add up to %#x", tally)
	}
	return nil
}

// allAccounts returns the accounts of all ledgers, and the accounts that an interrupted split has removed
// from one ledger but not yet added to the other.
func (w *world) allAccounts() (all []accountRows) {
	for _, h := range w.holdings {
		all = append(all, h.accounts)
		for part, rows := range h.leaving {
			if w.awaitsRows(w.site(part)) {
				all = append(all, rows)
			}
		}
	}
	return all
}

// awaitsRows reports whether s is the new ledger of a split, and has not received its rows yet.
func (w *world) awaitsRows(s *site) bool {
	return !slices.Contains(ledgerNames, s.ledger()) && (w.holdings[s] == nil || !w.holdings[s].isFilled)
}

// inTransit returns the messages whose tokens or item have left one ledger, and have not arrived in another.
//
// A message has another id on each hop. If north pays east through south, north's outbox has message 1, and
// south's has message 2, which forwards 1. The tokens have arrived once east has run 2. When south learns
// that, it removes 2 from its outbox, and notes 1 as answered.
func (w *world) inTransit() (all []envelope) {
	hasArrived := map[string]bool{}
	for _, h := range w.holdings {
		maps.Copy(hasArrived, h.ran)
	}
	for _, h := range w.holdings {
		for _, e := range h.outbox {
			if e.forwards != "" && hasArrived[e.id] {
				hasArrived[e.forwards] = true
			}
		}
	}

	for _, h := range w.holdings {
		for _, e := range h.outbox {
			if e.forwards == "" && !hasArrived[e.id] {
				all = append(all, e)
			}
		}
	}
	return all
}

// checkItems checks that each item, a unique asset that simulated people can give away, is in exactly one
// place: held in a ledger, or in a message between ledgers.
func (w *world) checkItems() *violation {
	var found []string
	for _, h := range w.holdings {
		found = slices.AppendSeq(found, maps.Keys(h.items))
	}
	for _, e := range w.inTransit() {
		if e.item != "" {
			found = append(found, e.item)
		}
	}

	slices.Sort(found)
	if want := openingItems(); !slices.Equal(found, want) {
		return violationf("items", "", "the items are %v, and were %v", found, want)
	}
	return nil
}

// checkAccounting checks the token totals that each ledger's contracts record. A hub must hold exactly the
// tokens that it owes, and must have charged once for each answered message.
func (w *world) checkAccounting() *violation {
	for _, name := range ledgerNames {
		h := w.holdings[w.site(name)]
		want := h.totals
		want.supply, want.away = h.tokens, 0
		for _, e := range h.outbox {
			if e.forwards == "" {
				want.away += e.amount
			}
		}
		if slices.Contains(hubLedgers, name) {
			want.prepaid = sponsored - hubPrice*h.totals.forwarded
		}

		if h.totals != want {
			return violationf("books", "", "%s has %+v, want %+v", name, h.totals, want)
		}
		if has, owes := h.balances["contract:hub"], h.totals.prepaid+h.totals.owed; has != owes {
			return violationf("books", "", "the hub of %s has %d tokens, and owes %d", name, has, owes)
		}
	}
	return nil
}

func (w *world) hasMessagesUnderWay() bool {
	return slices.ContainsFunc(w.ledgers(), func(s *site) bool { return len(w.holdings[s].outbox) > 0 })
}

// hasMessagesToRelay reports whether a ledger is the sender or the next receiver of a message in transit.
func (w *world) hasMessagesToRelay(ledger string) bool {
	return slices.ContainsFunc(w.ledgers(), func(s *site) bool {
		return slices.ContainsFunc(w.holdings[s].outbox, func(e envelope) bool { return s.name == ledger || e.link == ledger })
	})
}

// status returns the status of the actor's repository.
func (a *actor) status() (status repo.Status) {
	a.check(a.inspect(a.site, func(r *repo.Repo) (err error) {
		status, err = r.Status(a.ctx)
		return err
	}))
	return status
}
