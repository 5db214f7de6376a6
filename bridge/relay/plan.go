package relay

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/internal/hint"
	"aergo/repo"
)

// Reasons why a message is stuck, other than a refused call or a link that cannot be opened.
var (
	ErrTargetIdle = hint.With(errors.New("a message's deadline has passed, but the target ledger has no later commit to prove that"),
		"commit anything in the target ledger, then run aergo relay again")
	ErrNoLinkBack = hint.With(errors.New("the target does not accept messages from this ledger"),
		"ask the target's administrator to link back with aergo link add, or to run aergo link resume")
)

// plan holds the actions that a relay will take on a ledger's messages in one pass, one [step] for each
// message.
type plan struct {
	c       *links.Client
	lineage string
	links   map[string]*link.Link
	outbox  map[string][]message.Row // keyed by link name
	steps   []*step
	planned map[string]bool // IDs of the incoming messages that have a call
}

// step is the planned action for one message.
type step struct {
	Report
	call *links.Call // nil if there is nothing to submit
}

func newPlan(ctx context.Context, c *links.Client) (p *plan, err error) {
	p = &plan{c: c, links: map[string]*link.Link{}, outbox: map[string][]message.Row{}, planned: map[string]bool{}}
	if p.lineage, err = lineageOf(ctx, c); err != nil {
		return nil, err
	}
	all, err := c.Links(ctx)
	if err != nil {
		return nil, err
	}
	for _, l := range all {
		if !l.Lineage.IsZero() {
			p.links[l.Name] = l
		}
	}

	rows, err := c.Records(ctx, message.Outbox)
	for _, r := range rows {
		p.outbox[r["link"].Text()] = append(p.outbox[r["link"].Text()], message.Row(r))
	}
	return p, err
}

// linkNames returns the names of the links, including removed ones that still have messages under way.
func (p *plan) linkNames() []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(p.links)), maps.Keys(p.outbox)))))
}

// failLink replaces all steps that are planned for the named link with steps that only report an error, the
// argument why.
func (p *plan) failLink(name string, why error) {
	p.steps = slices.DeleteFunc(p.steps, func(s *step) bool { return s.Link == name })
	for _, row := range p.outbox[name] {
		p.steps = append(p.steps, &step{Report: Report{Link: name, Message: row, Trouble: why}})
	}
	if len(p.outbox[name]) == 0 && !errors.Is(why, errors.ErrUnsupported) && !errors.Is(why, links.ErrTooEarly) {
		p.steps = append(p.steps, &step{Report: Report{Link: name, Trouble: why}})
	}
}

// addLink plans the delivery to this ledger of the messages and outcomes that wait in the ledger behind the
// named link. Unless readOnly is set, it freezes the link if that other ledger contradicts itself.
func (p *plan) addLink(ctx context.Context, name string, readOnly bool) (err error) {
	l := p.links[name]
	if l == nil {
		return fmt.Errorf("%q: %w", name, links.ErrNoLink)
	}
	source, err := p.c.Open(ctx, l)
	if err != nil && !readOnly {
		err = p.c.Convict(ctx, err)
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, source.Close()) }()

	from, ok := source.(Reader)
	if !ok {
		return hint.With(fmt.Errorf("link %s: %w: this kind of link cannot carry messages", name, errors.ErrUnsupported),
			"aergo link lists the links; choose one that points to a repository")
	}
	if err := p.addOutgoing(ctx, l, from); err != nil {
		return err
	}
	return p.addArrivals(ctx, l, from)
}

// addOutgoing plans the delivery of the outcomes of the messages that this ledger has sent over l.
func (p *plan) addOutgoing(ctx context.Context, l *link.Link, from Reader) error {
	repeats, err := findRepeats(ctx, localRows(p.c), remoteRows(from), p.outbox[l.Name])
	if err != nil {
		return err
	}
	for _, row := range p.outbox[l.Name] {
		if orphan, ok := repeats[row.Text("id")]; ok {
			p.steps = append(p.steps, &step{Report: Report{Link: l.Name, Message: row, Repeats: orphan}})
		} else if err := p.addOutcome(ctx, l, from, row); err != nil {
			return err
		}
	}
	return nil
}

// addArrivals plans the delivery of the messages that the linked ledger has for this ledger.
func (p *plan) addArrivals(ctx context.Context, l *link.Link, from Reader) error {
	incoming, err := readRows(ctx, from, message.Outbox)
	if err != nil {
		return err
	}
	incoming = slices.DeleteFunc(incoming, func(row message.Row) bool { return row.Text("target") != p.lineage })
	repeats, err := findRepeats(ctx, remoteRows(from), localRows(p.c), incoming)
	if err != nil {
		return err
	}
	for _, row := range incoming {
		if orphan, ok := repeats[row.Text("id")]; ok {
			p.steps = append(p.steps, &step{Report: Report{Link: l.Name, Message: row, IsIncoming: true, Repeats: orphan}})
		} else if err := p.addMessage(ctx, l, from, row); err != nil {
			return err
		}
	}
	return nil
}

// readRows returns the rows of another ledger's table whose keys begin with the values in key.
func readRows(ctx context.Context, from Reader, table string, key ...lang.Value) (all []message.Row, err error) {
	err = from.Records(ctx, table, key, func(r link.Record) error {
		// A ledger that follows the rules cannot have more messages in flight.
		all = append(all, message.Row(r))
		if len(all) > link.MaxLinks*message.MaxUnderWay {
			return hint.With(fmt.Errorf("%s of the other ledger: %w", table, repo.ErrTooLarge),
				"it holds more links or messages than are allowed; ask that ledger's operator to run aergo verify")
		}
		return nil
	})
	return all, err
}

// addOutcome plans the delivery of the outcome of one message that this ledger has sent.
func (p *plan) addOutcome(ctx context.Context, l *link.Link, from Reader, row message.Row) error {
	s := &step{Report: Report{Link: l.Name, Message: row}}
	p.steps = append(p.steps, s)
	found, err := readRows(ctx, from, message.Inbox, row["id"])
	if err != nil {
		return err
	}

	e := message.EnvelopeOf(row)
	if len(found) == 0 && (e.IsOver(from.Block()) || p.c.NowMillis() > uint64(e.LastTime)) {
		if unsafe, err := p.followsDropped(ctx, from); err != nil || unsafe {
			s.Trouble = ErrFollowsDropped
			return err
		}
	}

	switch {
	case len(found) > 0 && found[0].Text("state") == message.Received:
		s.Waits = "the hub to decide"
		return nil
	case len(found) > 0 && found[0].Text("state") == message.Forwarded:
		s.Waits = "the hub to get its outcome"
		return nil
	case len(found) == 0 && !e.IsOver(from.Block()):
		return p.explainUndelivered(ctx, from, s, e.LastTime)
	}

	proof, err := from.Prove(ctx, message.Inbox, []lang.Value{row["id"]})
	if ledger, ok := from.(*links.Ledger); ok && errors.Is(err, repo.ErrNoTable) { // the target has never had a link
		proof, err = ledger.ProveAbsence(ctx, message.Inbox)
	}
	s.call = &links.Call{Function: message.Settle, Args: []lang.Value{row["link"], row["number"], row["id"], lang.OfBytes(string(proof))}}
	return err
}

// explainUndelivered records in s why the target does not have a message yet. lastTime is the message's
// deadline.
func (p *plan) explainUndelivered(ctx context.Context, from Reader, s *step, lastTime int64) error {
	if p.c.NowMillis() > uint64(lastTime) {
		s.Trouble = ErrTargetIdle
		return nil
	}

	targetLinks, err := readRows(ctx, from, link.Table)
	switch at := slices.IndexFunc(targetLinks, func(r message.Row) bool { return r.Text("lineage") == p.lineage }); {
	case at < 0:
		s.Trouble = hint.With(fmt.Errorf("%w: it has no link back to this ledger", ErrNoLinkBack),
			"send its administrator the output of aergo link ticket, for aergo link add NAME TICKET")
	case targetLinks[at].Text("frozen") != "":
		s.Trouble = hint.With(fmt.Errorf("%w: its link %.32q is frozen", ErrNoLinkBack, targetLinks[at].Text("name")),
			fmt.Sprintf("ask the target's administrator to run aergo link resume %.32q", targetLinks[at].Text("name")))
	default:
		s.Waits = waitsForRelay + s.Link
	}
	return err
}

// addMessage plans the delivery of one message from another ledger's outbox.
func (p *plan) addMessage(ctx context.Context, l *link.Link, from Reader, row message.Row) error {
	e := message.EnvelopeOf(row)
	e.Source = l.Lineage.String()
	id, err := e.ID()
	if err != nil {
		return err
	}
	here, err := p.c.Record(ctx, message.Inbox, lang.OfText(id))
	if err != nil {
		return err
	}
	if here != nil {
		return p.addHeld(ctx, l, &e, message.Row(here))
	}

	if err := p.addPredecessors(ctx, l, from, row); err != nil {
		return err
	}
	proof, err := from.Prove(ctx, message.Outbox, []lang.Value{row["link"], row["number"]})
	if err != nil {
		return err
	}
	call := links.CallOf(message.Deliver, l.Name, proof)
	row["id"] = lang.OfText(id)
	p.addIncoming(l, row, &call)
	return nil
}

func (p *plan) addIncoming(l *link.Link, row message.Row, call *links.Call) {
	p.steps = append(p.steps, &step{Report: Report{Link: l.Name, Message: row, IsIncoming: true}, call: call})
	p.planned[row.Text("id")] = call != nil
}

// addHeld handles a message that this ledger, as a hub, has received but not yet decided on. If the message's
// deadline has passed, it plans the call that records the message as expired. Otherwise it reports the
// message as waiting.
func (p *plan) addHeld(ctx context.Context, l *link.Link, e *message.Envelope, inboxRow message.Row) error {
	if inboxRow.Text("state") != message.Received {
		return nil
	}
	head, err := p.c.API.Resolve(ctx, p.c.Revision())
	if err != nil {
		return err
	}

	if !e.IsLate(int64(head.Height)+1, int64(p.c.NowMillis())) {
		p.steps = append(p.steps, &step{Report: Report{Link: l.Name, Message: inboxRow, IsIncoming: true, Waits: "the hub to decide"}})
		return nil
	}
	call, err := expireCall(e)
	p.addIncoming(l, inboxRow, call)
	return err
}

// addPredecessors plans the expiry of the missing predecessors of an ordered message. Such a predecessor
// timed out at the sender, and so was removed from the sender's outbox without ever arriving here.
func (p *plan) addPredecessors(ctx context.Context, l *link.Link, from Reader, row message.Row) error {
	after := row.Text("after")
	if after == "" || p.planned[after] {
		return nil
	}
	if here, err := p.c.Record(ctx, message.Inbox, row["after"]); here != nil || err != nil {
		return err
	}

	for n := row.Int("number") - 1; n > max(row.Int("number")-maxLookBack, 0); n-- {
		found, err := readRows(ctx, from, message.Sent, row["link"], lang.OfInt(n))
		if err != nil {
			return err
		}
		if len(found) == 0 || found[0].Text("id") != after {
			continue
		}

		if err := p.addPredecessors(ctx, l, from, found[0]); err != nil {
			return err
		}
		e := message.EnvelopeOf(found[0])
		call, err := expireCall(&e)
		p.addIncoming(l, found[0], call)
		return err
	}
	return nil
}

// maxLookBack limits how far back the relay searches for the message that an ordered message must follow. A
// message whose predecessor is further back times out.
const maxLookBack = 100 * message.MaxUnderWay

// expireCall returns the call that records a message as having missed its deadline.
func expireCall(e *message.Envelope) (*links.Call, error) {
	list, err := e.Encode()
	return &links.Call{Function: message.Expire, Args: []lang.Value{list}}, err
}

// reports returns a [Report] for each step of the relay's plan. Each message that was carried is first
// reloaded from the ledger.
func (p *plan) reports(ctx context.Context) (all []Report, err error) {
	for _, s := range p.steps {
		var after link.Record
		switch {
		case s.IsCarried && s.IsIncoming:
			after, err = p.c.Record(ctx, message.Inbox, s.Message["id"])
		case s.IsCarried:
			after, err = p.c.Record(ctx, message.Sent, s.Message["link"], s.Message["number"])
		}
		if err != nil {
			return nil, err
		}

		if after != nil {
			s.Message = message.Row(after)
		}
		all = append(all, s.Report)
	}
	return all, nil
}
