package gateway

import (
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/repo/shape"
)

// submitEach submits the request's operations, batched with the same caller's other requests, and responds
// with a result for each line.
func (v *Visit) submitEach(name ref.Name, until repo.Until) (Answer, error) {
	ticket, err := v.g.opts.Lines.GatherLines(v.ctx, v.who, v.name, name, v.req.Body)
	if err != nil {
		return Answer{}, err
	}

	out, err := ticket.Wait(v.ctx, until)
	if err != nil && len(out) > 0 {
		err = errOnlyAccepted()
	}
	return Answer{Type: jsonType, Body: encode(shape.OfLines(out)), transient: true}, err
}
