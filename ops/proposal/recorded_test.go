package proposal_test

import (
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/proposal"
	"aergo/table"
)

func TestOnlyAFreshActAloneIsReadAsAnEvent(t *testing.T) {
	o := newOffice(t)
	ctx := t.Context()
	o.do("dan", proposal.Comment, o.propose("bob", "nut", 2).Number)
	l, err := o.home.Inside().Ledger(ctx)
	must.Do(t, err)

	type specs = []table.Spec
	sign := func(e *proposal.Event, text string) {
		e.Text = text
		e.Sign(l.Directory.Lineage, repotest.Key("dan"))
	}
	for _, c := range []struct {
		name   string
		change func(e *proposal.Event, record func() specs) []specs
	}{
		{"recorded before", func(_ *proposal.Event, record func() specs) []specs { return []specs{record()} }},
		{"not signed", func(e *proposal.Event, record func() specs) []specs { e.Text = "forged"; return []specs{record()} }},
		{"not marked as seen", func(e *proposal.Event, record func() specs) []specs { sign(e, "a"); return []specs{record()[:1]} }},
		{"without an event", func(e *proposal.Event, record func() specs) []specs { sign(e, "b"); return []specs{record()[1:]} }},
		{"in two parts", func(e *proposal.Event, record func() specs) []specs {
			sign(e, "c")
			return []specs{record()[:1], record()[1:]}
		}},
		{"good", func(e *proposal.Event, record func() specs) []specs { sign(e, "good"); return []specs{record()} }},
		{"padded", func(e *proposal.Event, record func() specs) []specs {
			e.Name = strings.Repeat("n", 5000)
			sign(e, "d")
			return []specs{record()}
		}},
		{"old", func(e *proposal.Event, record func() specs) []specs {
			e.Name, e.TimeMillis = "dan", 1
			sign(e, "e")
			return []specs{record()}
		}},
	} {
		must.Do(t, proposal.RecordAgain(ctx, o.home.Inside(), 1, c.change))
		head, err := o.home.Resolve(ctx, string(proposal.Branch))
		must.Do(t, err)
		block, err := l.Block(ctx, head.ID)
		must.Do(t, err)
		if e, err := proposal.ReadEvent(ctx, l, block); err != nil || (e != nil) != (c.name == "good") {
			t.Errorf("%s: %+v, %v", c.name, e, err)
		}
	}
}
