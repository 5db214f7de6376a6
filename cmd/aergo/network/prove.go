package network

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/lightclient"
	"aergo/format"
	"aergo/repo"
	"aergo/repo/shape"
	rowkey "aergo/repo/state/key"
)

// ProvedJSON is a proof that was written.
type ProvedJSON struct {
	File  string `json:"file"`
	Bytes int    `json:"bytes"`
}

// Prove returns the command aergo prove.
func (a Commands) Prove() *cobra.Command {
	var output string
	c := &cobra.Command{
		Use:   "prove REV TABLE KEY -o FILE | prove REV TX -o FILE",
		Short: "Write a proof of a row or of a call's result",
		Long: `Write a file that proves a row's values at a revision, or that the row did not
exist. Anyone can check it with aergo verify-proof, without the repository.

Given a transaction instead of a row, it proves the result and events of a
contract call, as it last ran up to the revision. aergo events shows the IDs of
such transactions.

The proof rests on the owner's signature or, in a network, on the delegates'
certificate once they have issued it.

A proof contains parts of the stored data, so anyone who has it can also see
some neighbouring rows.`,
		Example:           "  aergo prove master accounts ada -o ada.proof\n  aergo prove master 3f2a9c1e.17 -o paid.proof\n  aergo verify-proof ada.proof",
		Args:              cli.ExpectArgs(2, 3),
		ValidArgsFunction: a.Complete(cli.RevisionNames, cli.TableNames),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			return a.prove(ctx, r, args[0], args[1:], output)
		}),
	}
	c.Flags().StringVarP(&output, "output", "o", "", "write to `FILE`; - is standard output")
	_ = c.MarkFlagRequired("output")
	return c
}

// prove writes the proof of a transaction, or of a row that is named by its table and key.
func (a Commands) prove(ctx context.Context, r repo.API, rev string, what []string, output string) (err error) {
	var proof []byte
	if len(what) == 1 {
		proof, err = r.ProveCall(ctx, rev, what[0])
	} else {
		proof, err = r.Prove(ctx, rev, what[0], what[1])
	}
	if err != nil {
		return cli.SuggestName(ctx, r, rev, cli.RevisionNames, err)
	}
	path, err := a.writeOutput(output, proof)
	if err != nil || path == "" {
		return err
	}
	return a.UI.Result(ProvedJSON{path, len(proof)}, "Wrote a proof of %s to %s, %s\n",
		ui.Clean(strings.Join(what, "/")), output, ui.Bytes(int64(len(proof))))
}

// writeOutput writes what others are to have to a file, whose path it returns, or to standard output.
func (a Commands) writeOutput(output string, data []byte) (path string, err error) {
	if output == "-" || output == "" {
		_, err := a.UI.Out.Write(data)
		return "", err
	}
	if path, err = a.Path(output); err != nil {
		return "", err
	}
	return path, cli.WriteFile(path, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
}

// VerifyProof returns the command aergo verify-proof.
func (a Commands) VerifyProof() *cobra.Command {
	var trusted trustFlags
	c := &cobra.Command{
		Use:   "verify-proof FILE",
		Short: "Check a proof written by aergo prove",
		Long: `Check a proof written by aergo prove, and show what it proves and who signed it.
This needs no repository and no network connection. Exit with 5 if the proof is
invalid.

Say whom you trust: the ledger's founder (--lineage), its owner (--key), or its
founding delegates (--delegates). The lineage is enough unless the founder
started a network together with others. Without such an option, the file names
its own signer, which you must compare with a value that you know.

It also checks evidence that delegates certified two different histories. A
clone saves such evidence in its evidence folder when a remote's history
contradicts what it fetched earlier.`,
		Example: "  aergo verify-proof ada.proof\n  aergo verify-proof ada.proof --lineage 3f2a...",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(_ *cobra.Command, args []string) error {
			trust, err := trusted.trust()
			if err != nil {
				return err
			}
			return a.verifyProof(args[0], trust)
		},
	}
	trusted.add(c, "trust the owner whose public key is `KEY`")
	return c
}

func (a Commands) verifyProof(file string, trust lightclient.Trust) error {
	data, err := a.ReadInput(file, lightclient.MaxProofBytes)
	if err != nil {
		return err
	}
	if lightclient.IsEvidence(data) {
		return a.verifyEvidence(file, data, trust)
	}
	p, err := lightclient.DecodeProof(data)
	if err != nil {
		return unreadableFileError(file, err)
	}
	given := !trust.IsZero()
	if !given {
		trust = p.Claim()
	}
	shown, err := p.Verify(trust)
	if err != nil {
		return err
	}
	if a.UI.JSON {
		return a.printProvenJSON(shown, trustShape(trust, given))
	}
	t := a.UI.Table(ui.Column{}, ui.Column{})
	switch {
	case shown.Call != nil:
		output := shape.OfCallOutput(shown.Call)
		t.Row("call", fmt.Sprintf("%s.%d", shown.Call.Batch, shown.Call.Index))
		t.Row("  answered", ui.Clean(string(output.Answer)))
		for _, e := range output.Events {
			t.Row("  emitted", ui.Clean(e.String()))
		}
	case !shown.Exists:
		t.Row("row", cli.RowName(shown.Table, shown.Key))
		t.Row("", "there was no such row")
	default:
		t.Row("row", cli.RowName(shown.Table, shown.Key))
	}
	for _, f := range shown.Fields {
		t.Row("  "+f.Name, cli.Plain(f.Enc))
	}
	at := fmt.Sprintf("%s, height %s", shown.Block, cli.Number(shown.Height))
	if shown.Branch != "" {
		at += ", " + string(shown.Branch)
	}
	t.Row("at block", at)
	t.Row("of", time.UnixMilli(int64(shown.TimeMillis)).UTC().Format(time.RFC3339))
	t.Row("lineage", shown.Lineage.String())
	if f := shown.Final; f != nil {
		t.Row("proven by", fmt.Sprintf("%d of %s, who certified it", f.Signers, cli.Count(len(f.Delegates), "delegate", "")))
	} else {
		t.Row("proven by", "the signature of "+cli.FormatIdentity(shown.Owner))
	}
	printTrust(t, trust, given)
	t.Close()
	a.noteTrust(given)
	return nil
}

func (a Commands) printProvenJSON(shown lightclient.ProofResult, trust TrustJSON) error {
	out := ProvenJSON{
		Trust: trust, Lineage: shown.Lineage, Table: shown.Table, Key: shape.Key(shown.Key), Exists: shown.Exists, Branch: string(shown.Branch),
		Block: shown.Block, Height: shown.Height, Time: time.UnixMilli(int64(shown.TimeMillis)).UTC(), Finality: finalShape(shown.Final),
	}
	if shown.Final == nil {
		out.Owner = &shape.Person{Name: shown.Owner.Name, Key: shape.PublicKey(shown.Owner)}
	}
	if shown.Call != nil {
		output := shape.OfCallOutput(shown.Call)
		out.Call = &output
	}
	if shown.Exists {
		tuple, err := rowkey.Encode(shown.Key...)
		if err != nil {
			return err
		}
		line, err := format.AppendRowJSON(nil, tuple, shown.Data)
		if err != nil {
			return err
		}
		var row struct {
			Fields json.RawMessage `json:"fields"`
		}
		if err := json.Unmarshal(line, &row); err != nil {
			return err
		}
		out.Fields = row.Fields
	}
	return a.UI.PrintJSON(out)
}
