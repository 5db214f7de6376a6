package simulation

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"aergo/bridge/links"
	"aergo/contract/link"
	"aergo/contract/link/handover"
	"aergo/contract/link/message"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table/value"
)

// holding is a copy of the data on a ledger's branch master at one head, such as balances and messages. It
// has only the data that the simulation needs to check its invariants. It is immutable.
type holding struct {
	head   object.Hash
	frozen string // the reasons why links are frozen; empty if none is

	tokens   int64             // the sum of all coin balances
	balances map[string]int64  // by holder
	items    map[string]string // the holder of each item
	totals   tokenTotals

	accounts accountRows
	leaving  map[string]accountRows // rows of unconfirmed handovers, by the receiving ledger
	isFilled bool                   // the ledger has received the rows of a split

	outbox    []envelope
	undecided []string        // the links of the messages that wait for this hub's keepers
	ran       map[string]bool // the IDs of the messages whose functions have run here, or beyond this hub

	permits permitTable
	quotes  map[string]quotedTable // by source
}

// tokenTotals holds the token amounts that the templates coin and hub record.
type tokenTotals struct {
	supply, away int64 // the coin's total supply, and the amount in other ledgers
	prepaid      int64 // credits of senders, including locked fees
	owed         int64 // fee shares that have not been withdrawn
	forwarded    int64 // messages that have been answered through this hub
}

// accountRows holds the IDs and sums of some rows of the table accounts.
type accountRows struct {
	ids            []int
	balance, tally int64
}

func (a *accountRows) add(row link.Record) {
	a.ids = append(a.ids, int(row.Number("id")))
	a.balance += int64(row.Number("balance"))
	a.tally += int64(row.Number("tally"))
}

// envelope is a message in an outbox. It carries an amount or an item.
type envelope struct {
	id       string
	link     string // the next ledger on the message's route
	forwards string // for a hub, the ID of the message that this one forwards
	amount   int64
	item     string
}

func envelopeOf(row link.Record) envelope {
	e := envelope{id: row["id"].Text(), link: row["link"].Text(), forwards: row["forwards"].Text()}
	list, _ := row["arguments"].Append(nil) // a failure here shows up as a change of the supply
	if arguments := slices.Collect(value.Elements(list)); len(arguments) > 1 {
		amount, _ := value.AsUint(arguments[1])
		item, _ := value.AsText(arguments[1])
		e.amount, e.item = int64(amount), string(item)
	}
	return e
}

// itemsOf returns the sorted keys of h.items that belong to a person.
func (h *holding) itemsOf(person string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(h.items)), func(item string) bool { return h.items[item] != person })
}

// tableReader returns the rows of a table at some revision, or none if the table does not exist.
type tableReader func(table string) ([]link.Record, error)

// each reads each of the named tables, and passes its rows to the table's function.
func (read tableReader) each(tables map[string]func(link.Record)) error {
	for name, visit := range tables {
		rows, err := read(name)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		for _, row := range rows {
			visit(row)
		}
	}
	return nil
}

// storedTable is a table's name and a digest of its rows.
type storedTable struct {
	name   string
	digest [sha256.Size]byte
}

// readerAt returns a reader of the tables at a revision; an empty revision includes uncommitted changes. Most
// commands leave most tables unchanged, so the reader caches decoded tables by their digest.
func (w *world) readerAt(r *repo.Repo, revision string) tableReader {
	client := &links.Client{API: r, Branch: ref.Name(revision), Pending: revision == ""}
	stateAt := sync.OnceValues(func() (query.Snapshot, error) { return query.StateAt(w.ctx, r.Inside(), revision) })

	return func(table string) ([]link.Record, error) {
		state, err := stateAt()
		if err != nil {
			return nil, err
		}
		var stored []byte
		prefix := rowkey.TablePrefix(table)
		err = state.Tree.Range(w.ctx, prefix, rowkey.PrefixEnd(prefix), func(key, row []byte) error {
			stored = append(append(stored, key...), row...)
			return nil
		})
		if err != nil {
			return nil, err
		}

		id := storedTable{table, sha256.Sum256(stored)}
		rows, isKnown := w.decoded[id]
		if !isKnown {
			if rows, err = client.Records(w.ctx, table); err != nil {
				return nil, err
			}
			w.decoded[id] = rows
		}
		return rows, nil
	}
}

// updateHolding refreshes w.holdings[at], the simulation's copy of the contents of a ledger's branch master,
// if the head of that branch has moved.
func (w *world) updateHolding(at *site, r *repo.Repo) error {
	head, err := r.Resolve(w.ctx, master)
	if was := w.holdings[at]; err != nil || was != nil && was.head == head.ID {
		return err
	}

	h := &holding{
		head: head.ID, items: map[string]string{}, leaving: map[string]accountRows{}, ran: map[string]bool{},
		quotes: map[string]quotedTable{}, balances: map[string]int64{},
	}
	read := w.readerAt(r, head.ID.String())
	var sent []handover.Handover
	err = read.each(map[string]func(link.Record){
		accounts:   h.accounts.add,
		link.Table: func(row link.Record) { h.frozen += row["frozen"].Text() },
		handover.Table: func(row link.Record) {
			rows := handover.Of(row)
			h.isFilled = h.isFilled || rows.State == handover.Received
			if rows.State == handover.Sent {
				sent = append(sent, rows)
			}
		},
	})
	for _, rows := range sent {
		err = errors.Join(err, w.readLeaving(h, r, rows))
	}

	if slices.Contains(ledgerNames, at.name) {
		err = errors.Join(err, h.readAssets(read), h.readPermits(read, at.name))
		w.permitsAt[ledgerBlock{at.name, h.head}] = h.permits
	}
	w.holdings[at] = h
	return err
}

// readLeaving reads the rows that a split is moving to another ledger, and whose arrival has not been
// confirmed. It reads them at the last block that has them.
func (w *world) readLeaving(h *holding, r *repo.Repo, rows handover.Handover) error {
	s := w.splits[slices.IndexFunc(w.splits, func(s tableSplit) bool { return s.part == rows.Link })]
	var leaving accountRows
	err := w.readerAt(r, rows.Block.String()).each(map[string]func(link.Record){accounts: func(row link.Record) {
		if id := int(row.Number("id")); s.from <= id && id < s.to {
			leaving.add(row)
		}
	}})
	h.leaving[s.part] = leaving
	return err
}

// readAssets reads the token balances, the assets of the contract items, and the messages that carry both
// between ledgers.
func (h *holding) readAssets(read tableReader) error {
	sum := func(total *int64, column string) func(link.Record) {
		return func(row link.Record) { *total += int64(row.Number(column)) }
	}
	return read.each(map[string]func(link.Record){
		"coin_about":  sum(&h.totals.supply, "supply"),
		"coin_peers":  sum(&h.totals.away, "away"),
		"hub_credits": sum(&h.totals.prepaid, "credit"),
		"hub_open":    sum(&h.totals.prepaid, "locked"),
		"hub_debts":   sum(&h.totals.owed, "due"),
		"coin_balances": func(row link.Record) {
			h.tokens += int64(row.Number("balance"))
			h.balances[row["holder"].Text()] = int64(row.Number("balance"))
		},
		"items_items": func(row link.Record) {
			if holder := row["holder"].Text(); holder != "" {
				h.items[row["id"].Text()] = holder
			}
		},
		message.Outbox: func(row link.Record) { h.outbox = append(h.outbox, envelopeOf(row)) },
		message.Inbox: func(row link.Record) {
			switch row["state"].Text() {
			case message.Received:
				h.undecided = append(h.undecided, row["link"].Text())
			case message.Answered:
				h.ran[row["id"].Text()] = true
				if row["route"].Text() != "" {
					h.totals.forwarded++
				}
			}
		},
	})
}

// readPermits reads the rows of a ledger's own test table "permits", and the rows that the ledger has quoted
// from that table of the other ledgers.
func (h *holding) readPermits(read tableReader, ledger string) (err error) {
	for _, source := range otherLedgers(ledger) {
		if h.quotes[source], err = readQuotes(read, source); err != nil {
			return err
		}
	}
	return read.each(map[string]func(link.Record){
		"permits": func(row link.Record) { h.permits[row.Number("id")] = int64(row.Number("worth")) },
	})
}
