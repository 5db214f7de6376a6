package link

import (
	"aergo/consensus/lightclient"
	"aergo/contract/lang"
)

// EventsTable is the virtual table through which calls in another ledger are quoted, as LINK.aergo.events. A
// call has one row for each event, numbered from 1, and a row 0 whose args hold the call's result.
const EventsTable = "aergo.events"

func eventsTable() *lang.Table {
	return &lang.Table{Name: EventsTable, Key: []string{"tx", "number"}, Columns: Columns(
		"tx text", "number integer", "contract text", "event text", "args list",
	)}
}

func transactionOf(call *lightclient.VerifiedCall) string {
	return call.Batch.String() + "." + Number(call.Index).Plain()
}

// eventRows returns the result and events of a call as rows.
func eventRows(call *lightclient.VerifiedCall) (rows []Row, err error) {
	tx := lang.OfText(transactionOf(call))
	add := func(contract, event string, encoded ...[]byte) error {
		values := make([]lang.Value, len(encoded))
		for i, enc := range encoded {
			if values[i], err = lang.OfAny(enc); err != nil {
				return err
			}
			values[i] = QuotedValue(values[i])
		}

		args, err := lang.OfList(values)
		number := lang.OfInt(int64(len(rows)))
		rows = append(rows, Row{
			Key:    []lang.Value{tx, number},
			Values: Record{"tx": tx, "number": number, "contract": Text(contract), "event": Text(event), "args": args},
		})
		return err
	}

	if err := add("", "", call.Answer); err != nil {
		return nil, err
	}
	for _, e := range call.Events {
		if err := add(e.Contract, e.Name, e.Values...); err != nil {
			return nil, err
		}
	}
	return rows, nil
}
