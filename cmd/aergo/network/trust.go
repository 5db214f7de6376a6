package network

import (
	"cmp"
	"encoding/json"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/lightclient"
	"aergo/internal/problem"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/shape"
)

// trustFlags are the options that choose the trusted signers when a file is verified.
type trustFlags struct{ delegates, lineage, key string }

func (f *trustFlags) add(c *cobra.Command, key string) {
	c.Flags().StringVar(&f.lineage, "lineage", "", "trust the founder of the ledger with the lineage `HASH`")
	c.Flags().StringVar(&f.delegates, "delegates", "", "trust the founding delegates with this `HASH`")
	c.Flags().StringVar(&f.key, "key", "", key)
}

// trust returns the Trust that the options specify, or the zero Trust if none is set.
func (f *trustFlags) trust() (t lightclient.Trust, err error) {
	read := func(typed string, to *object.Hash) {
		if typed == "" || err != nil {
			return
		}
		if *to, err = object.ParseHash(typed); err != nil {
			err = cli.Usagef("copy the whole hash, which has 64 hex digits", "%v", err)
		}
	}
	read(f.lineage, &t.Lineage)
	read(f.delegates, &t.Delegates)
	if f.key != "" && err == nil {
		if t.Owner, err = key.ParsePublic(f.key); err != nil {
			err = cli.Usagef("aergo directory key prints the key of the person who runs it", "%v", err)
		}
	}
	return t, err
}

// TrustJSON identifies the signers on which a result relies. Given is true if the command line named them,
// and false if the file itself did.
type TrustJSON struct {
	Given     bool         `json:"given"`
	Lineage   *object.Hash `json:"lineage,omitempty"`
	Delegates *object.Hash `json:"delegates,omitempty"`
	Key       string       `json:"key,omitempty"`
}

func trustShape(t lightclient.Trust, given bool) TrustJSON {
	out := TrustJSON{Given: given, Lineage: shape.Optional(t.Lineage), Delegates: shape.Optional(t.Delegates)}
	if !t.Owner.IsZero() {
		out.Key = t.Owner.String()
	}
	return out
}

// printTrust adds a row to t that names the signers on which the result relies.
func printTrust(t *ui.Table, trust lightclient.Trust, given bool) {
	of := " (named by the file itself)"
	if given {
		of = ""
	}
	switch {
	case !trust.Delegates.IsZero():
		t.Row("trusting", "the founding delegates "+trust.Delegates.String()+of)
	case !trust.Owner.IsZero():
		t.Row("trusting", "the key "+trust.Owner.String()+of)
	default:
		t.Row("trusting", "the founder of lineage "+trust.Lineage.String()+of)
	}
}

// checkTrust fails unless the user has named a trusted signer. It follows the output, which shows the signer
// that the file names.
func checkTrust(given bool) error {
	if given {
		return nil
	}
	return problem.Explain(lightclient.ErrUnproven, "nothing is proven: the file names its own signer, so anyone could have made it",
		"ask the ledger's owner for the hash or key to trust, and pass it as --delegates, --key or --lineage")
}

// FinalJSON is a block that delegates have certified as final.
type FinalJSON struct {
	Block     object.Hash `json:"block"`
	Height    uint64      `json:"height"`
	Delegates int         `json:"delegates"`
	Signers   int         `json:"signers"`
}

func finalShape(f *lightclient.Final) *FinalJSON {
	if f == nil {
		return nil
	}
	return &FinalJSON{f.ID, f.Height, len(f.Delegates), f.Signers}
}

// unreadableFileError is the error for a file that cannot be read.
func unreadableFileError(file string, err error) error {
	return cli.WithHint("ask for "+ui.Clean(file)+" again: it was damaged in transit, or is a different kind of file", err)
}

// ProvenJSON is the JSON form of the facts that a valid proof establishes.
type ProvenJSON struct {
	Trust      TrustJSON         `json:"trust"`
	Lineage    object.Hash       `json:"lineage"`
	Table      string            `json:"table"`
	Key        json.RawMessage   `json:"key"`
	Exists     bool              `json:"exists"`
	Fields     json.RawMessage   `json:"fields,omitempty"`
	Call       *shape.CallOutput `json:"call,omitempty"`       // in place of a row
	Range      *RangeJSON        `json:"range,omitempty"`      // in place of a row
	Signatures int               `json:"signatures,omitempty"` // the number of signatures on a statement
	Branch     string            `json:"branch,omitempty"`
	Block      object.Hash       `json:"block"`
	Height     uint64            `json:"height"`
	Time       time.Time         `json:"time"`
	Owner      *shape.Person     `json:"owner,omitempty"`
	Finality   *FinalJSON        `json:"finality,omitempty"`
	Next       *NextBlockJSON    `json:"next,omitempty"`
}

// NextBlockJSON is the block that was made on a proven block.
type NextBlockJSON struct {
	Block    object.Hash  `json:"block"`
	Producer shape.Person `json:"producer"`
}

// EvidenceJSON is two blocks that contradict each other.
type EvidenceJSON struct {
	Trust   TrustJSON   `json:"trust"`
	Lineage object.Hash `json:"lineage"`
	Split   []FinalJSON `json:"split"`
}

// verifyEvidence verifies evidence that delegates certified two conflicting blocks, and prints the blocks.
func (a Commands) verifyEvidence(file string, data []byte, trust lightclient.Trust) error {
	e, err := lightclient.DecodeEvidence(data)
	if err != nil {
		return unreadableFileError(file, err)
	}
	given := !trust.IsZero()
	if !given {
		trust = e.Old.Claim()
	}
	one, other, err := e.Verify(trust)
	if err != nil {
		return err
	}
	if a.UI.JSON {
		out := EvidenceJSON{trustShape(trust, given), one.Lineage, []FinalJSON{*finalShape(&one), *finalShape(&other)}}
		return cmp.Or(a.UI.PrintJSON(out), checkTrust(given))
	}
	t := a.UI.Table(ui.Column{}, ui.Column{})
	t.Row("split", "delegates have certified two histories, of which at most one is true")
	for _, f := range []lightclient.Final{one, other} {
		t.Row("block", fmt.Sprintf("%s, height %s, by %d of %s",
			f.ID, cli.Number(f.Height), f.Signers, cli.Count(len(f.Delegates), "delegate", "")))
	}
	t.Row("lineage", one.Lineage.String())
	printTrust(t, trust, given)
	t.Close()
	return checkTrust(given)
}
