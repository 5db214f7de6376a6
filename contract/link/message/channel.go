package message

import (
	"aergo/contract/lang"
	"aergo/contract/link"
)

// channel returns the named link if it can carry messages, with its row of Channels, which may not be stored
// yet.
//
// Contracts identify other ledgers by the names of links. So a name that has carried messages never refers to
// another ledger, and a ledger has only one such name; otherwise a relay could deliver a message under a name
// that the receiving function refuses.
//
// The first link that carries a message for a ledger therefore claims that ledger's lineage permanently. A
// non-administrator who may manage links can add a link with any lineage and any trusted signers, so such a
// link carries nothing until an administrator has approved it.
func (c call) channel(name string) (*link.Link, Row, error) { return c.openChannel(name, false) }

// openChannel returns the named link and its row in the table Channels, as the method channel does. If
// approves is set, it also accepts a link that a non-administrator has added and that is not approved yet.
func (c call) openChannel(name string, approves bool) (*link.Link, Row, error) {
	l, err := link.Get(c, name)
	switch {
	case err != nil:
		return nil, nil, err
	case l.Frozen != "":
		return nil, nil, lang.Refuse("link %s %s: %s", name, link.IsFrozen, l.Frozen)
	case l.Lineage.IsZero():
		return nil, nil, lang.Refuse("link %s has no lineage, so it cannot carry messages", name)
	}

	lineage := link.Hex(l.Lineage)
	row, err := c.get(Channels, text(name))
	if row != nil && row.Text("lineage") != lineage.Text() {
		err = lang.Refuse("the name %s has carried the messages of another ledger: link this one under a new name", name)
	}
	if row != nil || err != nil {
		return l, row, err
	}

	if l.ByKeeper && !approves {
		return nil, nil, lang.Refuse("link %s was added by a keeper and %s", name, link.NotApproved)
	}

	all, err := link.ReadAll(c, Channels)
	for _, other := range all {
		if other["lineage"].Text() == lineage.Text() {
			return nil, nil, lang.Refuse("the messages of that ledger already use link %s", other["link"].Text())
		}
	}
	return l, Row{"link": text(name), "lineage": lineage, "sent": integer(0), "under_way": integer(0)}, err
}

// setRelay records whether daemons relay the messages of a link automatically. An administrator's call also
// approves the link.
func (c call) setRelay(args Row) (string, error) {
	if _, err := link.GetManaged(c.Call, args.Text("link")); err != nil {
		return "", err
	}
	_, row, err := c.openChannel(args.Text("link"), c.Administers())
	if err != nil {
		return "", err
	}
	return args.Text("link"), c.put(Channels, row.with(Row{"relayed": lang.OfBool(args["always"].IsTrue())}))
}
