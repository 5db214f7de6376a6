package network

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/lightclient"
	"aergo/repo/object"
	"aergo/repo/shape"
)

// CheckedRefsJSON describes a verified checkpoint of branches and tags, signed by the repository's owner.
type CheckedRefsJSON struct {
	Trust   TrustJSON       `json:"trust"`
	Lineage object.Hash     `json:"lineage"`
	Size    uint64          `json:"size"`
	Root    object.Hash     `json:"root"`
	Time    time.Time       `json:"time"`
	Refs    []ProvenRefJSON `json:"refs"`
}

// ProvenRefJSON is a branch or a tag in an owner's checkpoint.
type ProvenRefJSON struct {
	Name  string       `json:"name"`
	Block object.Hash  `json:"block"`
	Root  *object.Hash `json:"root"` // null for a tag
}

func noLogError() error {
	return cli.Usagef("run aergo checkpoint without --since and --request, and aergo checkpoint verify without --against and --witness",
		"a checkpoint of branches and tags has no log to compare or to witness; only a network's has")
}

func (a Commands) writeRefsCheckpoint(data []byte, output string, isRequest bool) error {
	if isRequest {
		return noLogError()
	}
	c, err := lightclient.ReadRefs(data)
	if err != nil {
		return err
	}

	out := CheckpointJSON{Lineage: c.Lineage, Size: c.Size, Root: c.Tree}
	return a.writeCheckpoint(out, data, output, cli.Count(c.Size, "branch or tag", "branches and tags"))
}

func (a Commands) verifyRefsCheckpoint(file string, data []byte, trust lightclient.Trust) error {
	c, err := lightclient.ReadRefs(data)
	if errors.Is(err, object.ErrMalformed) {
		return unreadableFileError(file, err)
	}
	if err != nil {
		return err
	}
	given := !trust.IsZero()
	if !given {
		trust = lightclient.Trust{Lineage: c.Lineage, Owner: c.Signer}
	}
	if err := c.Verify(trust); err != nil {
		return err
	}

	trust.Delegates = object.Hash{} // the check did not use the delegates
	out := CheckedRefsJSON{
		Trust: trustShape(trust, given), Lineage: c.Lineage, Size: c.Size, Root: c.Tree,
		Time: time.UnixMilli(int64(min(c.TimeMillis, 1<<47))).UTC(), Refs: []ProvenRefJSON{},
	}
	for _, r := range c.Refs {
		out.Refs = append(out.Refs, ProvenRefJSON{string(r.Name), r.Block, shape.Optional(r.Root)})
	}
	if a.UI.JSON {
		return cmp.Or(a.UI.PrintJSON(out), checkTrust(given))
	}

	t := a.UI.Table(ui.Column{}, ui.Column{})
	for _, r := range out.Refs {
		if r.Root == nil {
			t.Row("tag", fmt.Sprintf("%s at %s", ui.Clean(r.Name), r.Block))
		} else {
			t.Row("branch", fmt.Sprintf("%s at %s, from %s", ui.Clean(r.Name), r.Block, r.Root.Short()))
		}
	}
	t.Row("shown", cli.Number(uint64(len(c.Refs)))+" of "+cli.Number(c.Size))
	t.Row("signed at", out.Time.Format(time.RFC3339))
	t.Row("lineage", c.Lineage.String())
	printTrust(t, trust, given)
	t.Close()
	return checkTrust(given)
}
