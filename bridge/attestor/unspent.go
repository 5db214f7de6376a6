package attestor

import (
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/bridge/bitcoinnode"
	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/bitcoin"
	"aergo/contract/link/witness"
)

// maxListedOutputs bounds the outputs that a row lists. Anyone can send dust to a script, and that must not
// keep its balance from being stated.
const maxListedOutputs = 2000

// observeUnspent returns the bodies of statements about the unspent outputs of some scripts, as of a block.
func (c *bitcoinChain) observeUnspent(ctx context.Context, at link.Block, scripts []string) ([][]byte, error) {
	found, err := c.node.Unspent(ctx, at, scripts)
	if err != nil {
		return nil, err
	}

	var rows []link.Row
	for _, script := range slices.Sorted(maps.Keys(found)) {
		var satoshis int64
		var outputs []lang.Value
		for _, name := range slices.Sorted(maps.Keys(found[script])) {
			satoshis, outputs = satoshis+found[script][name], append(outputs, lang.OfText(name))
		}

		row := link.Record{
			"script": link.Text(script), "satoshis": lang.OfInt(satoshis), "count": lang.OfInt(int64(len(outputs))),
			"height": link.Number(at.Height),
		}
		if len(outputs) <= maxListedOutputs {
			if row["outputs"], err = lang.OfList(outputs); err != nil {
				return nil, err
			}
		}
		rows = append(rows, link.Row{Key: []lang.Value{row["script"]}, Values: row})
	}
	return c.observeRows(at, bitcoin.UnspentTable(), rows, false)
}

// verifyUnspent checks a statement about unspent Bitcoin outputs, by scanning for these outputs again. If the
// Bitcoin node cannot scan now, the witness abstains, and continues its work on block headers.
func (c *bitcoinChain) verifyUnspent(ctx context.Context, o *witness.Observation, body []byte) (witness.VoteKind, error) {
	if o.Rows == nil || len(o.Rows.Rows) == 0 {
		return witness.No, nil
	}
	var scripts []string
	for _, row := range o.Rows.Rows {
		if !bitcoinnode.IsScript(row.Key[0].Text()) {
			return witness.No, nil
		}
		scripts = append(scripts, row.Key[0].Text())
	}
	e, err := c.node.Entry(ctx, o.ID.String())
	if err != nil || e == nil {
		return witness.No, err
	}

	seen, err := c.observeUnspent(ctx, e.Block(), scripts)
	switch {
	case errors.Is(err, links.ErrUntrusted):
		return witness.No, nil
	case errors.Is(err, links.ErrTooEarly), errors.Is(err, bitcoinnode.ErrNode):
		c.note("cannot check unspent outputs now: %v", err)
		return "", nil
	}
	return voteFor(body, seen), err
}

// newUnspent returns the bodies of witness statements that list the unspent Bitcoin outputs of the scripts or
// addresses in targets. It skips a script if its outputs at the link's current block are already quoted, or
// already in a proposed statement. If targets is empty, it returns statements for all scripts that have been
// quoted before.
func (c *bitcoinChain) newUnspent(ctx context.Context, targets []string) ([][]byte, error) {
	wanted := map[string]bool{}
	for _, word := range targets {
		script, err := c.node.Script(ctx, word)
		if err != nil {
			return nil, err
		}
		wanted[script] = true
	}
	quotes, err := c.client.Quotes(ctx, c.link.Name)
	if err != nil {
		return nil, err
	}

	for _, q := range quotes {
		switch {
		case q.Table != bitcoin.Unspent:
		case q.ID == c.link.ID && !q.Dropped:
			delete(wanted, q.Key.Text())
		case len(targets) == 0:
			wanted[q.Key.Text()] = true
		}
	}
	for _, report := range c.reports { // skip proposed scripts, since a scan takes minutes
		if o, err := witness.DecodeObservation(report.Body); err == nil && o.Rows != nil && o.ID == c.link.ID && c.hasVotedYes(report) {
			for _, row := range o.Rows.Rows {
				delete(wanted, row.Key[0].Text())
			}
		}
	}
	if len(wanted) == 0 {
		return nil, nil
	}
	return c.observeUnspent(ctx, c.link.Block, slices.Collect(maps.Keys(wanted)))
}

// hasVotedYes reports whether the witness has voted for a statement, and the statement is not rejected.
func (r *round) hasVotedYes(report *Report) bool {
	return report.State != witness.Rejected && slices.Contains(report.Signers(witness.Yes), r.key.Public())
}
