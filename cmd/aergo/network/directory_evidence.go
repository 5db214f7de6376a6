package network

import (
	"context"
	"encoding/hex"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/object"
)

// ContradictionJSON is the evidence against a delegate: two conflicting headers that it signed.
type ContradictionJSON struct {
	Name    string             `json:"name"`
	Key     string             `json:"key"`
	Headers []SealedHeaderJSON `json:"headers"`
}

// SealedHeaderJSON is a block header with its seal.
type SealedHeaderJSON struct {
	ID     object.Hash `json:"id"`
	Height uint64      `json:"height"`
	Slot   uint64      `json:"slot"`
	Header string      `json:"header"` // the bytes that are hashed, in hex
	Seal   string      `json:"seal"`
}

func newDirectoryEvidence(a Commands) *cobra.Command {
	return &cobra.Command{
		Use: "evidence", Short: "List the delegates that signed conflicting blocks",
		Long: `List the delegates that signed two blocks where an honest delegate signs only
one. They produce no more blocks, and their stake is locked. --json includes the
headers and signatures, with which anyone can check the evidence.`,
		Args: cli.ExpectArgs(0, 0),
		RunE: a.InRepository(a.showEvidence),
	}
}

func (a Commands) showEvidence(ctx context.Context, r repo.API, _ []string) error {
	all, err := r.Evidence(ctx)
	if err != nil {
		return err
	}
	if len(all) == 0 && !a.UI.JSON {
		a.UI.Note("no delegate is known to have signed conflicting blocks")
	}
	t := a.UI.Table(ui.Column{Title: "NAME"}, ui.Column{Title: "KEY"}, ui.Column{Title: "IN SLOT"},
		ui.Column{Title: "BLOCK"}, ui.Column{Title: "AND IN SLOT"}, ui.Column{Title: "BLOCK"})
	for _, c := range all {
		t.Item(contradictionOf(c), ui.Clean(c.Name), hex.EncodeToString(c.Key[:4]), cli.Number(c.Headers[0].Slot),
			c.Headers[0].ID.Short(), cli.Number(c.Headers[1].Slot), c.Headers[1].ID.Short())
	}
	t.Close()
	return nil
}

func contradictionOf(c repo.Contradiction) ContradictionJSON {
	out := ContradictionJSON{Name: c.Name, Key: hex.EncodeToString(c.Key[:])}
	for _, h := range c.Headers {
		out.Headers = append(out.Headers, SealedHeaderJSON{h.ID, h.Height, h.Slot, hex.EncodeToString(h.Raw), hex.EncodeToString(h.Seal)})
	}
	return out
}
