package gateway

import (
	"errors"
	"strconv"

	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
	"aergo/server/gateway/callform"
	"aergo/server/gateway/cells"
)

// The number of events that a contract's page shows, and the number of blocks that it searches for them.
const (
	latestEvents = 10
	latestBlocks = 20
)

type contractView struct {
	repo.Contract
	Offers shape.Interface // zero for a resolver
	Forms  []callform.Form
	Source []callform.SourceLine
	Events eventsView
	At     string
}

type contractsView struct {
	Items    []contractView
	At, Next string
}

func (v *Visit) contractsPage() (Answer, error) {
	_, at, err := v.resolveAt("at")
	if err != nil {
		return Answer{}, err
	}

	m := contractsView{At: v.query["at"]}
	err = v.repo.Contracts(v.ctx, at, func(c repo.Contract) error {
		switch {
		case c.Name <= v.query["after"]:
		case len(m.Items) == v.g.opts.limits.overview:
			m.Next = m.Items[len(m.Items)-1].Name
			return errFull
		default:
			offers, _ := shape.OfInterface(c) // a resolver has no interface
			m.Items = append(m.Items, contractView{Contract: c, Offers: offers})
		}
		return nil
	})
	if err != nil && !errors.Is(err, errFull) {
		return Answer{}, err
	}
	return v.render(Answer{}, "contracts", pageFrame{Title: "Contracts", At: m.At, Main: m})
}

func (v *Visit) contractPage() (Answer, error) {
	name := v.query["name"]
	id, at, err := v.resolveAt("at")
	if err != nil {
		return Answer{}, err
	}
	_, mayCall := v.branchToCall(v.query["at"])
	a := Answer{transient: true} // a form that calls has a single-use ID
	if !mayCall {
		if a, err = v.beginPage(); err != nil {
			return a, err
		}
	}
	c, err := v.repo.Contract(v.ctx, name, at)
	if err != nil {
		return Answer{}, err
	}

	m := contractView{Contract: c, Source: callform.Source(name, []byte(c.Text())), At: v.query["at"]}
	m.Offers, _ = shape.OfInterface(c)
	if len(m.Offers.Events) > 0 { // a resolver has no interface
		m.Events, err = v.newestEvents(callform.Request{
			Contract: m.Offers, From: callform.Position{Block: id}, Events: latestEvents, Blocks: latestBlocks,
		})
		if err != nil {
			return Answer{}, err
		}
	}
	m.Forms = lists.Map(m.Offers.Functions, func(f shape.Function) callform.Form { return formOf(name, f, mayCall) })
	return v.render(a, "contract", pageFrame{Title: "Contract " + cells.Line(name), At: m.At, Page: "contracts", Main: m})
}

func formOf(contract string, f shape.Function, mayCall bool) callform.Form {
	out := callform.NewForm(contract, f)
	out.MayCall = mayCall && !f.OnlyAnswers
	return out
}

type eventsView struct {
	callform.Page
	Contract, At, Cursor string
}

func (v *Visit) eventsPage() (Answer, error) {
	name := v.query["contract"]
	id, at, err := v.resolveAt("at")
	if err != nil {
		return Answer{}, err
	}

	req := callform.Request{Events: v.g.opts.limits.events, Blocks: v.g.opts.limits.eventBlocks}
	if req.Contract, err = v.interfaceOf(name, at); err != nil {
		return Answer{}, err
	}
	if req.From, err = v.eventsFrom(id); err != nil {
		return Answer{}, err
	}
	m, err := v.newestEvents(req)
	if err != nil {
		return Answer{}, err
	}
	return v.render(Answer{}, "events", pageFrame{Title: "Events of " + cells.Line(name), At: m.At, Page: "contracts", Main: m})
}

// eventsFrom returns the position in a contract's events at which a page of events starts, as the request's
// pagination cursor gives it. Without a cursor, it returns the position after the last event of the block
// head.
func (v *Visit) eventsFrom(head object.Hash) (callform.Position, error) {
	c, hasCursor, err := v.readCursor(1)
	if err != nil || !hasCursor {
		return callform.Position{Block: head}, err
	}
	b, err := v.Block(c.Blocks[0])
	if err != nil {
		return callform.Position{}, err
	}
	left, err := parseOffset(c.Place)
	return callform.Position{Block: b.ID, Left: left}, err
}

func (v *Visit) newestEvents(req callform.Request) (eventsView, error) {
	page, err := callform.NewestEvents(v.ctx, v.repo, req)
	m := eventsView{Page: page, Contract: req.Contract.Name, At: v.query["at"]}
	if next := page.Next; next != nil {
		m.Cursor = cursor{[]string{next.Block.String()}, strconv.Itoa(next.Left)}.String()
	}
	return m, err
}
