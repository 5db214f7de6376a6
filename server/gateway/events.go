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

// eventsJSON is a list of events. A client that asks again with the last event's place as after misses none.
type eventsJSON struct {
	Items []json.RawMessage `json:"items"`
	More  bool              `json:"more"`
}

// events lists the events that contracts have emitted.
func (v *visit) events() (answer, error) {
	l, err := v.page()
	if err != nil {
		return answer{}, err
	}
	a, at, err := v.about("rev")
	if err != nil {
		return a, err
	}
	err = v.repo.Events(v.ctx, repo.EventsRequest{At: at, After: v.query["after"], Contract: v.query["contract"], Event: v.query["event"]}, func(e repo.TracedEvent) error {
		return l.add(line(shape.OfTracedEvent(e)), e.Place)
	})
	if err != nil && !errors.Is(err, errFull) {
		return answer{}, err
	}
	out := eventsJSON{Items: append([]json.RawMessage{}, l.items...), More: l.full}
	a.contentType, a.body = jsonType, encode(out)
	return a, nil
}

// preview tells what a call would do, as a line for aergo apply says it.
func (v *visit) preview() (answer, error) {
	text := v.query["line"]
	var call *table.Call
	err := oplines.Read(strings.NewReader(text), nil, func(_ int, specs []table.Spec) error {
		if call != nil || len(specs) != 1 || specs[0].Call == nil {
			return usage("line is one call: {\"call\":\"CONTRACT.FUNCTION\",\"args\":[...]}")
		}
		call = specs[0].Call
		return nil
	})
	if err != nil {
		return answer{}, err
	}
	if call == nil {
		return answer{}, usage("line is one call: {\"call\":\"CONTRACT.FUNCTION\",\"args\":[...]}")
	}
	_, at, err := v.at("at")
	if err != nil {
		return answer{}, err
	}
	done, err := v.repo.Call(v.ctx, repo.CallRequest{Call: *call, DryRun: true, At: at, Caller: &v.who.Key})
	return answer{contentType: jsonType, body: encode(shape.OfCalled(done))}, err
}
