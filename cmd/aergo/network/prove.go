package network

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/bridge/links"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/lightclient"
	"aergo/format"
	"aergo/internal/backoff"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// ProvedJSON is a proof that was written.
type ProvedJSON struct {
	File  string `json:"file"`
	Bytes int    `json:"bytes"`
	// Neighbours has the keys of the other rows that the proof shows, by their tables.
	Neighbours map[string][]json.RawMessage `json:"neighbours,omitempty"`
	Signatures int                          `json:"signatures,omitempty"` // signatures that the statement has
	Quorum     int                          `json:"quorum,omitempty"`     // signatures that it needs
}

// proveOptions holds the flags of aergo prove.
type proveOptions struct {
	repo.ProofRequest
	output, sign string
	since        uint64
}

// Prove returns the command aergo prove.
func (a Commands) Prove() *cobra.Command {
	var o proveOptions
	c := &cobra.Command{
		Use:   "prove REV TABLE [KEY] -o FILE | prove REV TX -o FILE",
		Short: "Write a proof of rows or of a call's result",
		Long: `Write a file that proves a row's values at a revision, or that the row did not
exist. With --all, --from or --to, it proves all rows of a table or of a range
of keys. Anyone can check it with aergo verify-proof, without the repository.

Given a transaction instead of a row, it proves the result and events of a
contract call, as it last ran up to the revision. aergo events shows the IDs of
such transactions.

The proof rests on the owner's signature or, in a network, on the delegates'
certificate. At a running node, prove waits for the certificate for 30 seconds,
or as long as --wait says.

A proof shows no other rows, because the owner signs the rows themselves. In a
network a quorum of the delegates must sign: the first with --statement, and
then one after the other with --sign. With --neighbours, any reader can make a
proof at once. It has parts of the stored data with other rows, which the
command names.`,
		Example: "  aergo prove master accounts ada -o ada.proof\n  aergo prove master barred --all -o barred.proof\n" +
			"  aergo prove master 3f2a9c1e.17 -o paid.proof\n  aergo verify-proof ada.proof --lineage 3f2a...",
		Args: func(c *cobra.Command, args []string) error {
			if o.sign != "" {
				return cli.ExpectArgs(0, 0)(c, args)
			}
			return cli.ExpectArgs(2, 3)(c, args)
		},
		ValidArgsFunction: a.Complete(cli.RevisionNames, cli.TableNames),
	}
	c.RunE = a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
		if c.Flags().Changed("since") {
			o.Since = &o.since
		}
		if err := tables.New(a.App).CheckOutput(ctx, r, o.output); err != nil {
			return err
		}
		proof, about, err := a.makeProof(ctx, r, o, args)
		if err != nil {
			return err
		}
		return a.writeProof(proof, about, o.output)
	})
	c.Flags().StringVarP(&o.output, "output", "o", "", "write to `FILE`; - is standard output")
	c.Flags().BoolVar(&o.IsRange, "all", false, "prove the whole table")
	c.Flags().StringVar(&o.First, "from", "", "prove all rows from `KEY` on, which may lack its last values")
	c.Flags().StringVar(&o.Last, "to", "", "prove all rows up to and including `KEY`")
	c.Flags().BoolVar(&o.IsStatement, "statement", false, "write a proof that other delegates still have to sign")
	c.Flags().BoolVar(&o.WithNeighbours, "neighbours", false, "sign nothing, and let the proof show neighbouring rows")
	c.Flags().StringVar(&o.sign, "sign", "", "check the statement in `FILE`, and add your signature as a delegate")
	c.Flags().Uint64Var(&o.since, "since", 0, "show a link at `HEIGHT` that the history continues from there")
	_ = c.MarkFlagRequired("output")
	for _, other := range []string{"all", "from", "to", "statement", "neighbours", "since"} {
		c.MarkFlagsMutuallyExclusive("sign", other)
	}
	c.MarkFlagsMutuallyExclusive("statement", "neighbours")
	return c
}

// makeProof returns the proof that the arguments ask for, and a description of its subject.
func (a Commands) makeProof(ctx context.Context, r repo.API, o proveOptions, args []string) (proof []byte, about string, err error) {
	if o.sign != "" {
		if proof, err = a.ReadInput(o.sign, lightclient.MaxProofBytes); err != nil {
			return nil, "", err
		}
		p, err := lightclient.DecodeProof(proof)
		if err != nil {
			return nil, "", unreadableFileError(o.sign, err)
		}
		proof, err = r.SignProof(ctx, proof)
		return proof, "rows of " + p.Table, err
	}

	req := o.ProofRequest
	req.Rev, req.IsRange = args[0], req.IsRange || req.First+req.Last != ""
	switch {
	case req.IsRange && len(args) == 3:
		return nil, "", cli.Usagef("usage: aergo prove REV TABLE --from KEY --to KEY -o FILE", "--all, --from and --to take no other key")
	case req.IsRange:
		req.Table = args[1]
	case len(args) == 3:
		req.Table, req.Key = args[1], args[2]
	case req.IsStatement:
		return nil, "", cli.Usagef("name a row, or add --all", "--statement is for rows, not for a call")
	default:
		req.Tx = args[1]
	}

	if proof, err = a.proveOnceCertified(ctx, r, req); err != nil {
		return nil, "", cli.SuggestName(ctx, r, req.Rev, cli.RevisionNames, err)
	}
	return proof, strings.Join(args[1:], "/"), nil
}

// certificateWait is how long prove waits for the delegates' certificate, unless --wait gives a limit.
const certificateWait = 30 * time.Second

// proveOnceCertified makes a proof. The delegates certify a block a moment after it is final, so at a running
// node it waits for their certificate.
func (a Commands) proveOnceCertified(ctx context.Context, r repo.API, req repo.ProofRequest) ([]byte, error) {
	proof, err := r.MakeProof(ctx, req)
	if !errors.Is(err, repo.ErrNoFinality) {
		return proof, err
	}
	if n, failed := r.Network(ctx); failed != nil || !n.Running {
		return nil, err
	}

	// Resolve the revision once, and wait for that block. The head of a busy branch is always newer than the
	// last block that has a certificate.
	b, failed := r.Resolve(ctx, req.Rev)
	if failed != nil {
		return nil, failed
	}
	req.Rev = b.ID.String()

	limit := certificateWait
	if a.Wait >= 0 {
		limit = a.Wait
	}
	defer a.UI.Waiting("waiting for the delegates' certificate")()
	for end := time.Now().Add(limit); errors.Is(err, repo.ErrNoFinality) && time.Now().Before(end); {
		if err := backoff.Sleep(ctx, pollEvery); err != nil {
			return nil, err
		}
		proof, err = r.MakeProof(ctx, req)
	}
	return proof, err
}

// writeProof writes a proof, with notes on the neighbouring rows that it reveals and on missing signatures.
func (a Commands) writeProof(proof []byte, about, output string) error {
	p, err := lightclient.DecodeProof(proof)
	if err != nil {
		return err
	}
	out := ProvedJSON{Bytes: len(proof)}
	if out.File, err = a.writeOutput(output, proof); err != nil {
		return err
	}

	out.Neighbours = a.noteNeighbours(p.Neighbours())
	if p.Statement != nil {
		out.Signatures, out.Quorum = len(p.Statement.Signed), p.Signers().Quorum
	}
	if out.Signatures < out.Quorum {
		a.UI.Note("the statement has %d of the %d signatures that it needs; the next delegate runs aergo prove --sign FILE -o FILE",
			out.Signatures, out.Quorum)
	}
	if out.File == "" {
		return nil
	}
	return a.UI.Result(out, "Wrote a proof of %s to %s, %s\n", ui.Clean(about), output, ui.Bytes(int64(len(proof))))
}

// maxNamedKeys is the maximum number of keys that a note lists for one table.
const maxNamedKeys = 5

// noteNeighbours prints a note about the other entries that a proof reveals, given their state keys. It
// returns the keys of the revealed rows, by table.
func (a Commands) noteNeighbours(stateKeys [][]byte) map[string][]json.RawMessage {
	keys, names := map[string][]json.RawMessage{}, map[string][]string{}
	var schemas, shown []string
	records := 0
	for _, k := range stateKeys {
		kind, table, tuple, err := rowkey.Split(k)
		comps, malformed := rowkey.Decode(tuple)
		switch {
		case err == nil && kind == rowkey.KindSchema:
			schemas = append(schemas, table)
		case err != nil || malformed != nil || kind != rowkey.KindRow:
			records++
		default:
			keys[table] = append(keys[table], shape.Key(comps))
			names[table] = append(names[table], cli.RowName(table, comps))
		}
	}

	for _, table := range slices.Sorted(maps.Keys(names)) {
		some := strings.Join(names[table][:min(len(names[table]), maxNamedKeys)], ", ")
		if more := len(names[table]) - maxNamedKeys; more > 0 {
			some += fmt.Sprintf(" and %d more of that table", more)
		}
		shown = append(shown, some)
	}
	if len(schemas) > 0 {
		shown = append(shown, "the columns of "+strings.Join(schemas, ", "))
	}
	if records > 0 {
		shown = append(shown, cli.Count(records, "record", "")+" of rules or merges")
	}
	if len(shown) > 0 {
		a.UI.Note("the proof also shows %s", strings.Join(shown, "; "))
	}
	return keys
}

// writeOutput writes data to the file output and returns its absolute path. If output is "" or "-", it writes
// to standard output and returns "".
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
started a network together with others. Without such an option, it shows what
the file claims, and exits with 5: anyone can make a file that names its signer.

It also checks evidence that delegates certified two different histories. A
clone saves such evidence in its evidence folder when a remote's history
contradicts what it fetched earlier.`,
		Example: "  aergo verify-proof ada.proof --lineage 3f2a...",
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
	a.noteSplits(p, shown)
	if a.UI.JSON {
		return cmp.Or(a.printProvenJSON(shown, trustShape(trust, given)), checkTrust(given))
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
	case shown.Range != nil:
		t.Row("range", formatRange(shown.Table, *shown.Range)+": "+cli.Count(len(shown.Rows), "row", ""))
		for _, row := range shown.Rows {
			t.Row("row", cli.RowName(shown.Table, row.Key))
			for _, f := range table.FieldList(row.Data) {
				t.Row("  "+f.Name, cli.Plain(f.Enc))
			}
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
	if next := shown.Next; next != nil {
		t.Row("next block", fmt.Sprintf("%s, made by %s", object.Sum(next.Encode()), cli.FormatIdentity(next.Producer)))
	}
	t.Row("lineage", shown.Lineage.String())
	if f := shown.Final; f != nil {
		t.Row("proven by", fmt.Sprintf("%d of %s, who certified it", f.Signers, cli.Count(len(f.Delegates), "delegate", "")))
	} else {
		t.Row("proven by", "the signature of "+cli.FormatIdentity(shown.Owner))
	}
	if shown.Signers > 0 {
		t.Row("rows", "are a statement with "+cli.Count(shown.Signers, "signature", ""))
	}
	printTrust(t, trust, given)
	t.Close()
	return checkTrust(given)
}

// noteSplits says which ledgers may have the rows that a proof shows to be absent.
func (a Commands) noteSplits(p *lightclient.Proof, shown lightclient.ProofResult) {
	if shown.Exists || shown.Call != nil {
		return
	}
	for _, s := range links.SplitsIn(p) {
		a.UI.Note("%s, so the proof does not show whether such rows exist", ui.Clean(s.Describe(p.Table)))
	}
}

// RangeJSON is a proven range of keys with all its rows. A bound may have only the first values of a key.
type RangeJSON struct {
	After  json.RawMessage `json:"after,omitempty"`
	From   json.RawMessage `json:"from,omitempty"`
	To     json.RawMessage `json:"to,omitempty"`
	Before json.RawMessage `json:"before,omitempty"`
	Rows   []RangeRowJSON  `json:"rows"`
}

// RangeRowJSON is a row of a proven range.
type RangeRowJSON struct {
	Key    json.RawMessage `json:"key"`
	Fields json.RawMessage `json:"fields"`
}

// boundShape decodes one end of a key range. If the bound lies just before all keys with some prefix, the
// first result is that prefix. If the bound lies just after these keys, the second result is that prefix.
// Both results are nil for an unbounded end.
func boundShape(bound []byte, isEnd bool) (before, after json.RawMessage) {
	if len(bound) == 0 || isEnd && string(bound) == "\xff" {
		return nil, nil
	}
	if comps, err := rowkey.Decode(bound); err == nil {
		return shape.Key(comps), nil
	}
	if comps, err := rowkey.Decode(bound[:len(bound)-1]); err == nil && len(comps) > 0 && bound[len(bound)-1] == 0xff {
		return nil, shape.Key(comps)
	}
	return fmt.Appendf(nil, `{"encoded":"%x"}`, bound), nil // aergo prove writes no such bound
}

func rangeShape(r lightclient.KeyRange) *RangeJSON {
	out := &RangeJSON{Rows: []RangeRowJSON{}}
	out.From, out.After = boundShape(r.From, false)
	out.Before, out.To = boundShape(r.To, true)
	return out
}

func formatRange(tableName string, r lightclient.KeyRange) string {
	text, bounds := "all of "+tableName, rangeShape(r)
	for i, bound := range []json.RawMessage{bounds.From, bounds.After, bounds.To, bounds.Before} {
		if bound != nil {
			text += []string{" from ", " after ", " to ", " before "}[i] + string(bound)
		}
	}
	return ui.Clean(text)
}

func (a Commands) printProvenJSON(shown lightclient.ProofResult, trust TrustJSON) (err error) {
	out := ProvenJSON{
		Trust: trust, Lineage: shown.Lineage, Table: shown.Table, Key: shape.Key(shown.Key), Exists: shown.Exists, Branch: string(shown.Branch),
		Block: shown.Block, Height: shown.Height, Time: time.UnixMilli(int64(shown.TimeMillis)).UTC(), Finality: finalShape(shown.Final),
		Signatures: shown.Signers,
	}
	if shown.Final == nil {
		out.Owner = &shape.Person{Name: shown.Owner.Name, Key: shape.PublicKey(shown.Owner)}
	}
	if next := shown.Next; next != nil {
		producer := shape.Person{Name: next.Producer.Name, Key: shape.PublicKey(next.Producer)}
		out.Next = &NextBlockJSON{Block: object.Sum(next.Encode()), Producer: producer}
	}
	if shown.Call != nil {
		out.Call = new(shape.OfCallOutput(shown.Call))
	}
	if shown.Exists {
		if out.Fields, err = fieldsShape(shown.Key, shown.Data); err != nil {
			return err
		}
	}
	if shown.Range != nil {
		out.Range = rangeShape(*shown.Range)
	}
	for _, row := range shown.Rows {
		fields, err := fieldsShape(row.Key, row.Data)
		if err != nil {
			return err
		}
		out.Range.Rows = append(out.Range.Rows, RangeRowJSON{Key: shape.Key(row.Key), Fields: fields})
	}
	return a.UI.PrintJSON(out)
}

// fieldsShape returns the fields of a row as a JSON object.
func fieldsShape(key []rowkey.Component, data []byte) (json.RawMessage, error) {
	tuple, err := rowkey.Encode(key...)
	if err != nil {
		return nil, err
	}
	line, err := format.AppendRowJSON(nil, tuple, data)
	if err != nil {
		return nil, err
	}
	var row struct {
		Fields json.RawMessage `json:"fields"`
	}
	err = json.Unmarshal(line, &row)
	return row.Fields, err
}
