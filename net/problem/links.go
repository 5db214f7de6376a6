package problem

import (
	"aergo/repo/links"
	"aergo/repo/links/relay"
	"aergo/repo/split"
)

// linkKinds are problems with links to other ledgers.
func linkKinds() []Kind {
	return []Kind{
		{ID: "links.no-link", Sentinel: links.ErrNoLink, Exit: ExitNotFound, Code: "no-link", Hint: "aergo link lists them; aergo link add NAME ADDRESS adds one"},
		{ID: "links.frozen", Sentinel: links.ErrFrozen, Exit: ExitIntegrity, Code: "frozen", Hint: "an administrator resumes it with aergo link resume"},
		{ID: "links.contradicted", Sentinel: links.ErrContradicted, Exit: ExitIntegrity, Code: "contradicted", Hint: "an administrator freezes the link with aergo link follow, or resumes it with aergo link resume"},
		{ID: "links.untrusted", Sentinel: links.ErrUntrusted, Exit: ExitIntegrity, Code: "untrusted", Hint: "ask the operator of the other ledger; aergo link resume with --key or --delegates trusts others"},
		{ID: "links.dropped", Sentinel: links.ErrDropped, Exit: ExitNo, Code: "dropped", Hint: "name a lower one: aergo link resume NAME --height HEIGHT"},
		{ID: "links.too-early", Sentinel: links.ErrTooEarly, Exit: ExitBusy, Code: "too-early", Hint: "try again later; aergo link shows what the link is waiting for"},
		{ID: "links.too-large", Sentinel: links.ErrTooLarge, Exit: ExitNo, Code: "too-large", Hint: "a proof has the rows beside its own, too: ask the other ledger to keep large values in files"},
		{ID: "split.refused", Sentinel: split.ErrSplit, Exit: ExitNo, Code: "refused", Hint: "aergo split --help says what it takes"},
		{ID: "links.no-key", Sentinel: links.ErrNoKey, Exit: ExitNo, Code: "unkeyed", Hint: "the other ledger makes its tables with a key: aergo import FILE --key COLUMN, or CREATE TABLE in aergo sql"},
		{ID: "links.select", Sentinel: links.ErrSelect, Exit: ExitUsage, Code: "usage", Hint: `as in aergo quote acme "SELECT id FROM orders WHERE state = 'open'"`},
		{ID: "links.no-address", Sentinel: links.ErrNoAddress, Exit: ExitNotFound, Code: "no-address", Hint: "hand in a proof with aergo quote LINK --proof FILE, or say where it is: aergo link set NAME --address ADDRESS"},
		{ID: "relay.stuck", Sentinel: relay.ErrStuck, Exit: ExitNo, Code: "stuck", Hint: "the lines above say why; aergo link shows how the links stand"},
	}
}
