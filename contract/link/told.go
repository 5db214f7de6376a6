package link

import (
	"aergo/consensus/lightclient"
	"aergo/contract/engine"
)

// EventsTable is the table as which calls of another ledger are quoted: LINK.aergo.events. A call has a row
// for each event, numbered from 1, and the row 0, whose args are its answer.
const EventsTable = "aergo.events"

func eventsTable() *engine.Table {
	return &engine.Table{Name: EventsTable, Key: []string{"tx", "number"}, Columns: Columns(
		"tx text", "number integer", "contract text", "event text", "args list",
	)}
}

// rowsOf returns what a call has told as rows.
func rowsOf(call *lightclient.ShownCall) (rows []Row, err error) {
	tx := engine.OfText(call.Batch.String() + "." + Number(call.Index).Plain())
	add := func(contract, event string, encoded ...[]byte) error {
		values := make([]engine.Value, len(encoded))
		for i, enc := range encoded {
			if values[i], err = engine.OfAny(enc); err != nil {
				return err
			}
			values[i] = Named(values[i])
		}

		args, err := engine.OfList(values)
		number := engine.OfInt(int64(len(rows)))
		rows = append(rows, Row{
			Key: []engine.Value{tx, number}, Values: Record{"tx": tx, "number": number, "contract": Text(contract), "event": Text(event), "args": args},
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
