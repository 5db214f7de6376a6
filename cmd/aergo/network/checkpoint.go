package network

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/lightclient"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// CheckpointJSON is a checkpoint that was written.
type CheckpointJSON struct {
	Lineage object.Hash `json:"lineage"`
	Size    uint64      `json:"size"`
	Root    object.Hash `json:"root"`
	File    string      `json:"file,omitempty"`
	Note    string      `json:"note,omitempty"`
}

// CosignedJSON is a witness that has signed a checkpoint.
type CosignedJSON struct {
	Name string     `json:"name"`
	Time *time.Time `json:"time,omitempty"`
}

// CheckedJSON is a checkpoint that was verified.
type CheckedJSON struct {
	Trust     TrustJSON      `json:"trust"`
	Lineage   object.Hash    `json:"lineage"`
	Size      uint64         `json:"size"`
	Root      object.Hash    `json:"root"`
	Nodes     []string       `json:"nodes"`
	Finality  *FinalJSON     `json:"finality,omitempty"`
	Witnesses []CosignedJSON `json:"witnesses"`
	Unknown   int            `json:"unknown"`
	Since     *uint64        `json:"since,omitempty"`
}

// Checkpoint returns the command aergo checkpoint.
func (a Commands) Checkpoint() *cobra.Command {
	var output, since string
	var request bool
	c := &cobra.Command{
		Use:   "checkpoint",
		Short: "Write a signed checkpoint of the history",
		Long: `Write a signed summary of all final blocks of the repository's network, in the
checkpoint format of transparency logs (c2sp.org/tlog-checkpoint). Keep it to
detect later whether the history was changed, and compare it with other people's
to check that everyone sees the same history. Witnesses can countersign it.

With --since, the file also proves that the history extends an earlier
checkpoint. Only nodes of the network can write that proof. A witness accepts
such a file at add-checkpoint (c2sp.org/tlog-witness); use --request for a
witness that has not seen a checkpoint yet.

Without a network, the owner signs the heads of all branches and tags. The file
has a line with a proof for each. Delete the lines that you do not want to show;
the others still verify.`,
		Example: "  aergo checkpoint -o monday.checkpoint\n  aergo checkpoint --since monday.checkpoint -o tuesday.checkpoint\n  aergo checkpoint verify tuesday.checkpoint --against monday.checkpoint",
		Args:    cli.ExpectArgs(0, 0),
		RunE:    func(c *cobra.Command, _ []string) error { return a.checkpoint(c.Context(), output, since, request) },
	}
	c.Flags().StringVarP(&output, "output", "o", "", "write to `FILE` instead of standard output")
	c.Flags().StringVar(&since, "since", "", "prove that the history extends the checkpoint in `FILE`")
	c.Flags().BoolVar(&request, "request", false, "write a witness's first request")
	c.MarkFlagsMutuallyExclusive("since", "request")
	c.AddCommand(newCheckpointVerify(a), newCheckpointKey(a))
	return c
}

// VerifierKeyJSON is the public key with which witnesses verify a node's checkpoints.
type VerifierKeyJSON struct {
	Key string `json:"key"`
}

func newCheckpointKey(a Commands) *cobra.Command {
	return &cobra.Command{
		Use:   "key",
		Short: "Print the key with which witnesses verify your checkpoints",
		Long: `Print the key with which witnesses verify your checkpoints
(c2sp.org/signed-note). A witness replies to a checkpoint with signature lines.
Append them to the file, and check them with aergo checkpoint verify --witness.`,
		Example: "  aergo checkpoint key\n  cat answer >> tuesday.checkpoint",
		Args:    cli.ExpectArgs(0, 0),
		RunE:    a.InRepository(a.checkpointKey),
	}
}

func (a Commands) checkpointKey(ctx context.Context, r repo.API, _ []string) error {
	d, err := r.Directory(ctx)
	if err != nil {
		return err
	}
	own, err := a.ownKey(ctx, "")
	if err != nil {
		return err
	}
	text, err := lightclient.VerifierKey(d.Lineage, key.Public(own))
	if err != nil {
		return err
	}
	return a.UI.Result(VerifierKeyJSON{text}, "%s\n", text)
}

func (a Commands) checkpoint(ctx context.Context, output, since string, request bool) error {
	size := uint64(0)
	if since != "" {
		_, old, err := a.readCheckpoint(since)
		if err != nil {
			return err
		}
		size = old.Log.Size
	}
	return a.WithRepository(ctx, func(r repo.API) error {
		if err := tables.New(a.App).CheckOutput(ctx, r, output); err != nil {
			return err
		}
		data, err := r.Checkpoint(ctx, size)
		if err != nil {
			return err
		}
		if lightclient.IsRefsCheckpoint(data) {
			return a.writeRefsCheckpoint(data, output, request)
		}
		q, c, err := decodeCheckpoint("the checkpoint", data)
		if err != nil {
			return err
		}
		if request {
			data = q.ForWitness()
		}
		out := CheckpointJSON{Lineage: c.Lineage, Size: c.Log.Size, Root: c.Log.Root}
		return a.writeCheckpoint(out, data, output, cli.Count(c.Log.Size, "block", ""))
	})
}

// writeCheckpoint writes data, a checkpoint of what covered says, to the file output or to standard output.
func (a Commands) writeCheckpoint(out CheckpointJSON, data []byte, output, covered string) (err error) {
	if a.UI.JSON && output == "" {
		out.Note = string(data)
		return a.UI.PrintJSON(out)
	}
	if out.File, err = a.writeOutput(output, data); err != nil || out.File == "" {
		return err
	}
	return a.UI.Result(out, "Wrote a checkpoint of %s to %s\n", covered, output)
}

func (a Commands) readCheckpoint(file string) (*lightclient.Request, *lightclient.Checkpoint, error) {
	data, err := a.ReadInput(file, lightclient.MaxCheckpointBytes)
	if err != nil {
		return nil, nil, err
	}
	return decodeCheckpoint(file, data)
}

func decodeCheckpoint(file string, data []byte) (*lightclient.Request, *lightclient.Checkpoint, error) {
	if lightclient.IsRefsCheckpoint(data) {
		return nil, nil, noLogError()
	}
	q, err := lightclient.DecodeRequest(data)
	if err != nil {
		return nil, nil, unreadableFileError(file, err)
	}
	c, err := lightclient.ReadCheckpoint(q.Checkpoint)
	if err != nil {
		return nil, nil, unreadableFileError(file, err)
	}
	return q, c, nil
}

func newCheckpointVerify(a Commands) *cobra.Command {
	var trusted trustFlags
	var against string
	var witnesses []string
	c := &cobra.Command{
		Use:   "verify FILE",
		Short: "Check a checkpoint's signatures and consistency",
		Long: `Check which delegates, nodes and witnesses signed a checkpoint. This needs no
repository and no network connection.

With --against, also check that its history extends an earlier checkpoint. Two
checkpoints of the same size can always be compared. Otherwise, the later one
must have been written with --since the earlier one.

Exit with 5 if a signature is invalid, if the history was rolled back or split,
or if no option says whom you trust.`,
		Example: "  aergo checkpoint verify tuesday.checkpoint --against monday.checkpoint",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(_ *cobra.Command, args []string) error {
			trust, err := trusted.trust()
			if err != nil {
				return err
			}
			known := lightclient.KnownKeys{Trust: trust}
			for _, w := range witnesses {
				parsed, err := lightclient.ParseWitness(w)
				if err != nil {
					return cli.Usagef("give the key as the witness publishes it: NAME+ID+KEY", "%v", err)
				}
				known.Witnesses = append(known.Witnesses, parsed)
			}
			return a.verifyCheckpoint(args[0], against, known)
		},
	}
	trusted.add(c, "trust the node whose public key is `KEY`")
	c.Flags().StringVar(&against, "against", "", "check that the history extends the checkpoint in `FILE`")
	c.Flags().StringArrayVar(&witnesses, "witness", nil, "accept the witness with this `KEY` (repeatable)")
	return c
}

func (a Commands) verifyCheckpoint(file, against string, known lightclient.KnownKeys) error {
	data, err := a.ReadInput(file, lightclient.MaxProofBytes)
	if err != nil {
		return err
	}
	if lightclient.IsRefsCheckpoint(data) && against == "" && len(known.Witnesses) == 0 {
		return a.verifyRefsCheckpoint(file, data, known.Trust)
	}
	q, claim, err := decodeCheckpoint(file, data)
	if err != nil {
		return err
	}
	trust := known.Trust
	given := !trust.IsZero() || len(known.Witnesses) > 0
	if !given {
		trust = claim.Claim
		known.Trust = trust
	}
	// Here --key is a node's key. The node signs only for itself, not for a network that it may have founded.
	if !known.Trust.Owner.IsZero() {
		known.Nodes = []key.Public{known.Trust.Owner}
		known.Trust.Owner = key.Public{}
	}
	c, err := lightclient.OpenCheckpoint(q.Checkpoint, known)
	if err != nil {
		return err
	}
	out := CheckedJSON{
		Trust: trustShape(trust, given), Lineage: c.Lineage, Size: c.Log.Size, Root: c.Log.Root,
		Nodes: lists.Map(c.Nodes, key.Public.String), Finality: finalShape(c.Final), Witnesses: []CosignedJSON{}, Unknown: c.Unknown,
	}
	if against != "" {
		if out.Since, err = a.checkConsistency(q, c, against, known); err != nil {
			return err
		}
	}
	for _, w := range c.Witnesses {
		signed := CosignedJSON{Name: w.Name}
		if w.TimeSeconds > 0 {
			signed.Time = new(time.Unix(int64(min(w.TimeSeconds, 1<<40)), 0).UTC())
		}
		out.Witnesses = append(out.Witnesses, signed)
	}
	isTrusted := given || against != "" // the same signer has made the user's earlier checkpoint
	if a.UI.JSON {
		return cmp.Or(a.UI.PrintJSON(out), checkTrust(isTrusted))
	}
	a.printChecked(out, trust)
	return checkTrust(isTrusted)
}

// checkConsistency checks that the checkpoint c extends the earlier checkpoint that against names. It returns
// the number of blocks that the earlier checkpoint covers.
func (a Commands) checkConsistency(
	q *lightclient.Request, c *lightclient.Checkpoint, against string, known lightclient.KnownKeys,
) (*uint64, error) {
	earlier, _, err := a.readCheckpoint(against)
	if err != nil {
		return nil, err
	}
	old, err := lightclient.OpenCheckpoint(earlier.Checkpoint, known)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", ui.Clean(against), err)
	}
	if old.Lineage != c.Lineage {
		return nil, cli.Usagef("give --against a checkpoint that aergo checkpoint wrote for the same repository",
			"%s belongs to another ledger: its repository ID is %s, not %s", ui.Clean(against), old.Lineage.Short(), c.Lineage.Short())
	}
	if q.Size != old.Log.Size && old.Log.Size < c.Log.Size {
		return nil, cli.Usagef("ask a node for one: aergo checkpoint --since "+ui.Clean(against)+" -o FILE",
			"cannot compare the checkpoints: the later one has no proof that it extends the earlier one")
	}
	return &old.Log.Size, q.After(old.Log, c.Log)
}

func (a Commands) printChecked(c CheckedJSON, trust lightclient.Trust) {
	t := a.UI.Table(ui.Column{}, ui.Column{})
	t.Row("lineage", c.Lineage.String())
	t.Row("blocks", cli.Number(c.Size))
	t.Row("root", c.Root.String())
	if f := c.Finality; f != nil {
		t.Row("signed by", fmt.Sprintf("%d of %s", f.Signers, cli.Count(f.Delegates, "delegate", "")))
	}
	for _, k := range c.Nodes {
		t.Row("signed by", "node "+k)
	}
	for _, w := range c.Witnesses {
		at := ""
		if w.Time != nil {
			at = ", " + w.Time.Format(time.RFC3339)
		}
		t.Row("signed by", "witness "+w.Name+at)
	}
	if c.Since != nil {
		t.Row("follows", "a checkpoint of "+cli.Count(*c.Since, "block", ""))
	}
	if !trust.IsZero() {
		printTrust(t, trust, c.Trust.Given)
	}
	t.Close()
}
