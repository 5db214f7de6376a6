package simulation

import (
	"fmt"
	"slices"

	"aergo/bridge/links"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/table/value"
)

// ledgerSupply counts the tokens and messages of a ledger's master branch at one head.
type ledgerSupply struct {
	head     object.Hash
	balances int64 // of tokens and of accounts
	tally    int64
	accounts []int
	underWay map[string]int64 // the amounts of the messages in the outbox, by their ids
	ran      map[string]bool  // ids of the messages that have made tokens here
	frozen   string           // why a link is, if any
}

// checkSupply checks the masters of all ledgers together:
//
//   - Their balances, with the tokens that have left one ledger and not arrived in another, are those that
//     they began with.
//   - They have each account once, and no transfer has counted twice.
//   - No link is frozen, since nobody has dropped a block by force.
func (w *world) checkSupply() *violation {
	var sum, tally int64
	var accounts int
	ledgers := w.ledgers()
	for _, at := range ledgers {
		if err := w.inspect(at, func(r *repo.Repo) error { return w.readHolding(at, r) }); err != nil {
			return violationf("unreadable", "", "%s: %v", at.name, err)
		}
	}
	for _, at := range ledgers {
		h := w.holdings[at]
		if h.frozen != "" {
			return violationf("frozen", "! "+at.name+" link --offline | grep frozen", "a link of %s is frozen: %s", at.name, h.frozen)
		}
		sum, tally, accounts = sum+h.balances, tally+h.tally, accounts+len(h.accounts)
		for id, amount := range h.underWay {
			if !slices.ContainsFunc(ledgers, func(other *site) bool { return w.holdings[other].ran[id] }) {
				sum += amount
			}
		}
	}

	const evenBits = 0x5555555555555555
	switch want := len(ledgerNames) * accountsEach; {
	case accounts != want:
		return violationf("rows", "", "the ledgers have %d accounts, and began with %d", accounts, want)
	case sum != openingSupply:
		return violationf("supply", "", "the supply is %d, and was %d", sum, openingSupply)
	case tally&^evenBits != 0:
		return violationf("count", "", "a transfer has counted twice: the tallies add up to %#x", tally)
	}
	return nil
}

func (w *world) hasMessagesUnderWay() bool {
	return slices.ContainsFunc(w.ledgers(), func(s *site) bool { return w.holdings[s] != nil && len(w.holdings[s].underWay) > 0 })
}

// readHolding brings the holding of a ledger up to date.
func (w *world) readHolding(at *site, r *repo.Repo) error {
	head, err := r.Resolve(w.ctx, master)
	if was := w.holdings[at]; err != nil || was != nil && was.head == head.ID {
		return err
	}

	h := &ledgerSupply{head: head.ID, underWay: map[string]int64{}, ran: map[string]bool{}}
	ledger := &links.Client{API: r, Branch: master}
	for name, add := range map[string]func(link.Record) error{
		"balances": func(row link.Record) error {
			h.balances += int64(row.Number("balance"))
			return nil
		},
		accounts: func(row link.Record) error {
			h.balances += int64(row.Number("balance"))
			h.tally += int64(row.Number("tally"))
			h.accounts = append(h.accounts, int(row.Number("id")))
			return nil
		},
		message.Outbox: func(row link.Record) (err error) {
			h.underWay[row["id"].Text()], err = amountOf(row)
			return err
		},
		message.Inbox: func(row link.Record) error {
			h.ran[row["id"].Text()] = row["state"].Text() == message.Answered
			return nil
		},
		link.Table: func(row link.Record) error {
			h.frozen += row["frozen"].Text()
			return nil
		},
	} {
		rows, err := ledger.Records(w.ctx, name)
		for i := 0; i < len(rows) && err == nil; i++ {
			err = add(rows[i])
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	w.holdings[at] = h
	return nil
}

// amountOf returns the last argument of a message.
func amountOf(row link.Record) (int64, error) {
	list, err := row["arguments"].Append(nil)
	var amount uint64
	for argument := range value.Elements(list) {
		amount, _ = value.AsUint(argument)
	}
	return int64(amount), err
}

// status returns the status of the actor's repository.
func (a *actor) status() (status repo.Status) {
	a.check(a.inspect(a.site, func(r *repo.Repo) (err error) {
		status, err = r.Status(a.ctx)
		return err
	}))
	return status
}
