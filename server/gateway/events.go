package gateway

import (
	"encoding/json"
	"errors"
	"strings"

	"aergo/format/oplines"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/table"
)

// eventsJSON is a page of events. A client misses no event if its next request sets the query parameter
// "after" to the place (position) of the last event.
type eventsJSON struct {
	Items []json.RawMessage `json:"items"`
	More  bool              `json:"more"`
}

// listEvents lists the events that contracts have emitted.
func (v *Visit) listEvents() (Answer, error) {
	l, err := v.newListPage()
	if err != nil {
		return Answer{}, err
	}
	a, at, err := v.beginAtRevision("rev")
	if err != nil {
		return a, err
	}
	err = v.repo.Events(v.ctx, repo.EventsRequest{At: at, After: v.query["after"], Contract: v.query["contract"], Event: v.query["event"]},
		func(e repo.TracedEvent) error {
			return l.add(encodeLine(shape.OfTracedEvent(e)), e.Place)
		})
	if err != nil && !errors.Is(err, errFull) {
		return Answer{}, err
	}
	out := eventsJSON{Items: append([]json.RawMessage{}, l.items...), More: l.full}
	a.Type, a.Body = jsonType, encode(out)
	return a, nil
}

// previewCall answers with the effects that a call would have. The call is given as a line for aergo apply.
func (v *Visit) previewCall() (Answer, error) {
	text := v.query["line"]
	var call *table.Call
	err := oplines.Read(strings.NewReader(text), nil, func(_ int, specs []table.Spec) error {
		if call != nil || len(specs) != 1 || specs[0].Call == nil {
			return UsageError("the parameter line must be one call: {\"call\":\"CONTRACT.FUNCTION\",\"args\":[...]}")
		}
		call = specs[0].Call
		return nil
	})
	if err != nil {
		return Answer{}, err
	}
	if call == nil {
		return Answer{}, UsageError("the parameter line must be one call: {\"call\":\"CONTRACT.FUNCTION\",\"args\":[...]}")
	}
	_, at, err := v.resolveAt("at")
	if err != nil {
		return Answer{}, err
	}
	done, err := v.repo.Call(v.ctx, repo.CallRequest{Call: *call, DryRun: true, At: at, Caller: &v.who.Key})
	return Answer{Type: jsonType, Body: encode(shape.OfCallResult(done))}, err
}
