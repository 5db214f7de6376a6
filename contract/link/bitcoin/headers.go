package bitcoin

import (
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"slices"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/bitcoin/block"
	"aergo/contract/link/witness"
	"aergo/internal/lists"
)

// The tables in which links store Bitcoin's headers.
const (
	Headers   = "aergo.headers"   // headers of all forks, by link and hash
	Confirmed = "aergo.confirmed" // confirmed hashes by link and height, up to the link's height
)

// Part returns the built-in tables that links to Bitcoin use.
func Part() builtin.Part {
	return builtin.Part{Tables: []*lang.Table{
		{Name: Headers, Key: []string{"link", "hash"}, Columns: link.Columns(
			"link text", "hash text", "height integer", "work text", "period integer", "arrived integer", "header bytes",
		)},
		{Name: Confirmed, Key: []string{"link", "height"}, Columns: link.Columns("link text", "height integer", "hash text")},
	}}
}

// Bitcoin's rules for the time of a header.
const (
	medianWindow = 11          // the time must exceed the median of this many ancestors
	aheadSeconds = 2 * 60 * 60 // and may be at most this far ahead of the clock
)

const stepsRead = 20

// Entry is a row of aergo.headers.
type Entry struct {
	block.Header
	Height        uint64
	Sum           *big.Int // cumulative work since the start, including this header
	PeriodSeconds int64    // time of the first block of the difficulty period
	ArrivedMillis uint64   // time of the aergo block that stored the header
}

// EntryOf converts a row of aergo.headers to an Entry. It returns nil for a nil row.
func EntryOf(r link.Record) *Entry {
	if r == nil {
		return nil
	}
	e := &Entry{Height: r.Number("height"), Sum: new(big.Int), PeriodSeconds: int64(r.Number("period")), ArrivedMillis: r.Number("arrived")}
	copy(e.Header[:], r["header"].Text())
	e.Sum.SetString(r["work"].Text(), 16)
	return e
}

// Block converts the entry to a link.Block.
func (e *Entry) Block() link.Block {
	return link.Block{Height: e.Height, ID: e.Hash().Reversed(), TimeMillis: uint64(e.Time()) * 1000}
}

// IsOldEnough reports whether the link's delay has passed for the header e. Miners choose a header's time, so
// the delay must have passed both since that time and since the header arrived.
func (e *Entry) IsOldEnough(l *link.Link, nowMillis uint64) bool {
	return l.DelayMillis == 0 || max(e.ArrivedMillis, e.Block().TimeMillis)+l.DelayMillis <= nowMillis
}

// headerStore gives access to the headers of one link during a call.
type headerStore struct {
	call  *builtin.Call
	link  *link.Link
	trust *witness.Trust
	chain Chain
	rules block.Rules
}

func openHeaders(c *builtin.Call, l *link.Link) (h *headerStore, err error) {
	rules, ok := block.RulesOf(block.Hash(l.Lineage).Reversed())
	if !ok {
		return nil, lang.Refuse("the chain is neither Bitcoin nor its regtest")
	}
	h = &headerStore{call: c, link: l, rules: rules}
	h.trust, h.chain, err = ChainOf(l)
	return h, err
}

// entry returns the stored header with the given hash, or nil if there is none.
func (h *headerStore) entry(hash string) (*Entry, error) {
	if err := h.call.Pay(stepsRead); err != nil {
		return nil, err
	}
	r, err := link.Read(h.call, Headers, link.Text(h.link.Name), link.Text(hash))
	return EntryOf(r), err
}

func (h *headerStore) put(e *Entry) error {
	return link.Write(h.call, Headers, link.Text(h.link.Name), link.Text(e.Hash().String()), link.Number(e.Height), link.Text(e.Sum.Text(16)),
		lang.OfInt(e.PeriodSeconds), link.Number(e.ArrivedMillis), lang.OfBytes(string(e.Header[:])))
}

// ancestors returns the header with the given hash and its ancestors, newest first, down to height or to the
// link's first header.
func (h *headerStore) ancestors(hash string, height uint64) (line []*Entry, err error) {
	for {
		e, err := h.entry(hash)
		if err != nil || e == nil {
			return line, err
		}
		line, hash = append(line, e), e.Parent().String()
		if e.Height <= height {
			return line, nil
		}
	}
}

// isConfirmed reports whether e, which may be nil, is on the link's confirmed chain.
func (h *headerStore) isConfirmed(e *Entry) (bool, error) {
	if e == nil || e.Height > h.link.Height {
		return false, nil
	}
	r, err := link.Read(h.call, Confirmed, link.Text(h.link.Name), link.Number(e.Height))
	return r["hash"].Text() == e.Hash().String(), err
}

func (h *headerStore) setConfirmed(e *Entry) error {
	return link.Write(h.call, Confirmed, link.Text(h.link.Name), link.Number(e.Height), link.Text(e.Hash().String()))
}

// start stores the trusted first header, after deleting any headers that a removed link of the same name has
// left.
func (h *headerStore) start() error {
	raw, err := hex.DecodeString(h.chain.Start)
	if err != nil || len(raw) != block.HeaderBytes || h.rules.CheckWork(block.Header(raw)) != nil || h.chain.Height > math.MaxInt32 {
		return lang.Refuse("link %s names no header to start from", h.link.Name)
	}
	if h.rules.Adjusts && h.chain.Height%block.Period != 0 {
		return lang.Refuse("a link to Bitcoin starts at a multiple of %d, where the target changes", block.Period)
	}
	if err := link.DeleteAll(h.call, Headers, link.Text(h.link.Name)); err != nil {
		return err
	}

	e := &Entry{Header: block.Header(raw), Height: h.chain.Height}
	e.Sum, e.PeriodSeconds = e.Work(), e.Time()
	h.link.Block, h.chain.Tip = e.Block(), e.Hash().String()
	if err := h.put(e); err != nil {
		return err
	}
	return h.setConfirmed(e)
}

// resume keeps the link's height, but moves the link to the block that has this height on the Bitcoin chain
// with the most work. It refuses unless that block was already confirmed.
func (h *headerStore) resume() error {
	line, err := h.ancestors(h.chain.Tip, h.link.Height)
	if err != nil {
		return err
	}

	if len(line) > 0 && line[len(line)-1].Height == h.link.Height {
		e := line[len(line)-1]
		if is, err := h.isConfirmed(e); err != nil || is {
			h.link.Block = e.Block()
			return err
		}
	}
	return lang.Refuse("link %s must resume at a height before the chains forked, and not below %d", h.link.Name, h.chain.Height)
}

// add validates and stores concatenated headers, and moves the tip if their chain has more work. If two
// chains have equal work, the earlier one stays the tip.
func (h *headerStore) add(all []byte) error {
	if len(all)%block.HeaderBytes != 0 || len(all) > MaxHeaders*block.HeaderBytes {
		return lang.Refuse("a proof has up to %d headers of %d bytes", MaxHeaders, block.HeaderBytes)
	}
	if len(all) == 0 {
		return nil
	}

	first := block.Header(all)
	parent, err := h.entry(first.Parent().String())
	if err != nil {
		return err
	}
	if parent == nil {
		return lang.Refuse("link %s does not have the block before %s", h.link.Name, first.Hash())
	}
	recent, err := h.ancestors(parent.Hash().String(), parent.Height-min(parent.Height, medianWindow-1))
	if err != nil {
		return err
	}

	for raw := range slices.Chunk(all, block.HeaderBytes) {
		e, err := h.extend(recent, block.Header(raw))
		if err != nil {
			return err
		}
		recent = append([]*Entry{e}, recent[:min(len(recent), medianWindow-1)]...)
	}

	tip, err := h.entry(h.chain.Tip)
	if err == nil && recent[0].Sum.Cmp(tip.Sum) > 0 {
		h.chain.Tip = recent[0].Hash().String()
	}
	return err
}

// extend validates and stores the header next. recent holds its ancestors, parent first. A header that is
// already stored keeps its time of arrival.
func (h *headerStore) extend(recent []*Entry, next block.Header) (*Entry, error) {
	parent, now := recent[0], witness.NowMillis(h.call)
	e := &Entry{Header: next, Height: parent.Height + 1, PeriodSeconds: parent.PeriodSeconds, ArrivedMillis: now}
	if why := h.rejectReason(e, recent); why != "" {
		return nil, lang.Refuse("header %s is not valid: %s", next.Hash(), why)
	}
	if had, err := h.entry(next.Hash().String()); err != nil || had != nil {
		return had, err
	}

	e.Sum = new(big.Int).Add(parent.Sum, e.Work())
	if e.Height%block.Period == 0 {
		e.PeriodSeconds = e.Time()
	}
	return e, h.put(e)
}

// rejectReason returns why e cannot follow its ancestors in recent, or "" if it is valid.
func (h *headerStore) rejectReason(e *Entry, recent []*Entry) string {
	times := lists.Map(recent, func(before *Entry) int64 { return before.Time() })
	slices.Sort(times)

	switch parent, err := recent[0], h.rules.CheckWork(e.Header); {
	case err != nil:
		return err.Error()
	case e.Parent() != parent.Hash():
		return "it is not a child of the previous header"
	case e.Bits() != h.rules.NextBits(int64(e.Height), parent.Header, parent.PeriodSeconds):
		return "its target is not the expected one"
	case len(times) == medianWindow && e.Time() <= times[medianWindow/2]: // near the start the median is not known
		return "its time is not above the median of those before"
	case e.Time() > int64(e.ArrivedMillis/1000)+aheadSeconds:
		return "its time is more than two hours ahead"
	}
	return ""
}

// confirm marks as confirmed the blocks of the Bitcoin chain with the most work that have enough
// confirmations and are old enough. It returns [link.Facts] that name the last of these blocks. If that chain
// does not contain the block that the link has recorded, the result reports a contradiction.
func (h *headerStore) confirm() (*link.Facts, error) {
	l := h.link
	line, err := h.ancestors(h.chain.Tip, l.Height)
	if err != nil {
		return nil, err
	}

	f := &link.Facts{Block: l.Block, Table: outputsTable()}
	if line[len(line)-1].Block() != l.Block {
		f.Contradiction, err = h.describeFork(line[len(line)-1])
		return f, err
	}

	for i := len(line) - 2; i >= int(l.Depth) && line[i].IsOldEnough(l, h.signedMillis()); i-- {
		if err := h.setConfirmed(line[i]); err != nil {
			return nil, err
		}
		f.Block = line[i].Block()
	}
	return f, nil
}

// signedMillis returns when the call was signed, which is never later than its block.
func (h *headerStore) signedMillis() uint64 {
	signed, _ := h.call.SignedAt().Number().Int64()
	return uint64(signed)
}

// describeFork describes the height at which the chain of e has forked from the confirmed chain.
func (h *headerStore) describeFork(e *Entry) (string, error) {
	for {
		is, err := h.isConfirmed(e)
		if err != nil {
			return "", err
		}
		if is {
			return fmt.Sprintf("a heavier chain has replaced its confirmed blocks above height %d", e.Height), nil
		}
		if e, err = h.entry(e.Parent().String()); err != nil {
			return "", err
		}
	}
}
