package message

import (
	"aergo/contract/engine"
	"aergo/contract/link"
)

// channel returns a link that can carry messages, with its row of Channels, which may not be stored yet.
//
// Contracts know other ledgers by the names of links. So a name that has carried messages never stands for another
// ledger, and a ledger has one such name: else a relay could choose the one that a function refuses.
func (c call) channel(name string) (*link.Link, Row, error) {
	l, err := link.Get(c, name)
	switch {
	case err != nil:
		return nil, nil, err
	case l.Frozen != "":
		return nil, nil, engine.Refuse("link %s %s: %s", name, link.IsFrozen, l.Frozen)
	case l.Lineage.IsZero():
		return nil, nil, engine.Refuse("link %s names no lineage, to which a message could be addressed", name)
	}

	lineage := link.Hex(l.Lineage)
	row, err := c.get(Channels, text(name))
	if row != nil && row.Text("lineage") != lineage.Text() {
		err = engine.Refuse("the name %s has carried the messages of another ledger: link this one under a new name", name)
	}
	if row != nil || err != nil {
		return l, row, err
	}

	all, err := link.ReadAll(c, Channels)
	for _, other := range all {
		if other["lineage"].Text() == lineage.Text() {
			return nil, nil, engine.Refuse("the messages of that ledger go by the name %s", other["link"].Text())
		}
	}
	return l, Row{"link": text(name), "lineage": lineage, "sent": integer(0), "under_way": integer(0)}, err
}

// relay notes whether daemons relay for a link by themselves.
func (c call) relay(args Row) (string, error) {
	if _, err := link.Kept(c.Call, args.Text("link")); err != nil {
		return "", err
	}
	_, row, err := c.channel(args.Text("link"))
	if err != nil {
		return "", err
	}
	return args.Text("link"), c.put(Channels, row.with(Row{"relayed": engine.OfBool(args["always"].IsTrue())}))
}
