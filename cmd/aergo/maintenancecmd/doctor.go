package maintenancecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5/memfs"
	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ledgers"
	"aergo/cmd/aergo/places"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/ops/admin"
	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/repo"
	"aergo/repo/durable"
)

// FindingJSON is the result of one check of doctor.
type FindingJSON struct {
	Check string `json:"check"`
	Sound bool   `json:"sound"`
	What  string `json:"what,omitempty"` // the problem
	Hint  string `json:"hint,omitempty"` // how to fix the problem

	Warnings []string `json:"warnings,omitempty"` // warnings about the origin, a network or a link
}

// Doctor returns the command aergo doctor.
func (a Commands) Doctor() *cobra.Command {
	return &cobra.Command{
		Use:   "doctor",
		Short: "Diagnose problems and suggest fixes",
		Long: `Check for problems that keep commands from working: your key, the repository's
folder and its permissions, the stored data, the origin, the links to other
ledgers and, on a node, the network. Nothing is changed. Exit with 1 if there is
a problem. A problem at the origin, a stuck link, and what a workbook shares
besides its tables are only warnings.`,
		Args: cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error { return a.doctor(c.Context()) },
	}
}

// check is one test of aergo doctor. run returns the problem as an error.
type check struct {
	name string
	run  func(context.Context) error
}

func (a Commands) doctor(ctx context.Context) error {
	failed := false
	report := func(f FindingJSON) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		failed = failed || !f.Sound
		return a.printFinding(f)
	}

	for _, c := range [...]check{{"your key", a.checkKey}, {"the folder", a.checkFolder}, {"the repository", a.checkRepository}} {
		if err := report(findingOf(ctx, c.name, c.run(ctx))); err != nil {
			return err
		}
	}
	if warning := a.SyncWarning("."); warning != "" {
		if err := report(FindingJSON{Check: "the disk", Sound: true, Warnings: []string{warning}}); err != nil {
			return err
		}
	}
	found := a.checkAccess(ctx)
	if f, isNode := a.checkNetwork(ctx); isNode {
		found = append(found, f)
	}
	for _, f := range slices.Concat(found, a.checkLinks(ctx), a.checkWorkbooks(ctx)) {
		if err := report(f); err != nil {
			return err
		}
	}

	if failed {
		return cli.ErrNo
	}
	return nil
}

// findingOf converts the result of a check to a finding. A nil err means that the check passed.
func findingOf(ctx context.Context, check string, err error) FindingJSON {
	if err == nil {
		return FindingJSON{Check: check, Sound: true}
	}

	v := cli.Classify(ctx, err)
	return FindingJSON{Check: check, What: v.Problem.Message, Hint: v.Problem.Hint}
}

func (a Commands) printFinding(f FindingJSON) error {
	lines := []string{"good   " + f.Check}
	if !f.Sound {
		lines[0] = "wrong  " + f.Check + ": " + f.What
	} else if len(f.Warnings) > 0 {
		lines[0] = "warn   " + f.Check
	}
	lines = append(lines, f.Warnings...)
	if f.Hint != "" {
		lines = append(lines, f.Hint)
	}
	return a.UI.Result(f, "%s\n", strings.Join(lines, "\n       "))
}

// checkNotReplaced fails if d has given the user a new key. The hint names the identity that has it.
func checkNotReplaced(ctx context.Context, r *plumbing.Repository, d *directory.Directory) error {
	k, _ := r.Opts.Keys.Public(ctx, r.Opts.Identity) // checkKey reports a failure
	record, _ := d.Record(k)
	who := d.Identity(record.Identity)
	if record.State == directory.Current || who == nil || d.KeyState(who.Key) != directory.Current {
		return nil
	}

	advice := "work where the new key is; if it is lost, an administrator runs aergo directory rotate " + who.Name + " --key KEY"
	if r.Capabilities().AwaitsFinality { // it is a node
		advice = "copy the new key to this computer and restart the daemon; if it is lost, an administrator runs aergo network replace"
	}
	if name, _, err := admin.FindKey(ctx, r, who.Key); err == nil {
		advice = "this computer has the new key: set AERGO_IDENTITY=" + name
	}
	return cli.WithHint(advice, fmt.Errorf("the key of %s has been replaced by %x", r.Opts.Identity, who.Key[:4]))
}

// warningOf is like findingOf, for a problem that does not make doctor fail.
func warningOf(ctx context.Context, check string, err error) FindingJSON {
	f := findingOf(ctx, check, err)
	if f.Sound {
		return f
	}
	return FindingJSON{Check: check, Sound: true, Hint: ui.Clean(f.Hint), Warnings: []string{ui.Clean(f.What)}}
}

// checkAccess warns if the user's key has been replaced, and of problems at the origin. A node goes on with a
// new key by itself, but the user's commands do not.
func (a Commands) checkAccess(ctx context.Context) (found []FindingJSON) {
	_ = a.WithFolder(ctx, func(r *repo.Repo) error { // the other checks report a repository that cannot be read
		in := r.Inside()
		if d, err := in.CurrentDirectory(ctx); err == nil {
			if err := checkNotReplaced(ctx, in, d); err != nil {
				found = append(found, warningOf(ctx, "your identity", err))
			}
		}
		if address := in.Config().Remotes[remote.DefaultName]; address != "" {
			found = append(found, checkOrigin(ctx, in, address, found == nil))
		}
		return nil
	})
	return found
}

// checkOrigin warns if the origin cannot be reached, has lost rights or, with checksKey, no longer accepts
// the user's key. None of these keeps a clone from working.
func checkOrigin(ctx context.Context, r *plumbing.Repository, address string, checksKey bool) FindingJSON {
	const name = "the origin"

	d, err := remote.OpenDirectory(ctx, memfs.New(), r.Opts, address)
	if err != nil {
		return warningOf(ctx, name, places.HintMoved(remote.DefaultName, err))
	}
	rights, err := d.CheckRights(ctx, r, remote.DefaultName)
	if user, failed := r.Signer(ctx, r.Opts.Identity); failed == nil && err == nil && checksKey { // checkKey reports the failure
		err = cmp.Or(checkNotReplaced(ctx, r, d.Newest), remote.CheckKeyIsCurrent(d.Newest, user.Identity.Key))
	}

	f := warningOf(ctx, name, errors.Join(err, d.Close()))
	for _, text := range rights.Lines(string(remote.DefaultName)) {
		for line := range strings.SplitSeq(text, "\n") {
			f.Warnings, f.Hint = append(f.Warnings, ui.Clean(line)), remote.HintLostRights
		}
	}
	return f
}

// checkNetwork reports on the health of the network, if the repository belongs to a network's node.
func (a Commands) checkNetwork(ctx context.Context) (f FindingJSON, isNode bool) {
	const name = "the network"

	path, err := a.Find()
	user, userErr := a.SilentUser()
	if err = cmp.Or(err, userErr); err == nil {
		var c plumbing.Config
		_, c, err = plumbing.Unlock(durable.Disk(path), user.Keys())
		isNode = c.Network
	}
	if err != nil || !isNode {
		return f, false // the other checks have reported the error
	}

	var n repo.NetworkInfo
	err = a.WithRepository(ctx, func(r repo.API) (err error) {
		n, err = r.Network(ctx)
		return err
	})
	if err != nil {
		return findingOf(ctx, name, err), true
	}

	v := admin.HealthOf(n)
	f = FindingJSON{Check: name, Sound: v.Green(), Hint: v.Hint}
	if !f.Sound {
		f.What = v.Summary
	} else if f.What = v.OwnFault(n.Self); f.What != "" {
		f.Sound = false
	}
	for _, w := range v.Warnings {
		if w.Text != f.What {
			f.Warnings = append(f.Warnings, w.Text)
		}
	}
	return f, true
}

// checkLinks returns the verdict on each link to another ledger. A stuck link is only a warning: commands
// work without it, and its cause often lies in the other ledger.
func (a Commands) checkLinks(ctx context.Context) (found []FindingJSON) {
	all, _ := ledgers.New(a.App).CheckLinks(ctx) // the other checks report a repository that cannot be read
	for _, l := range all {
		f := FindingJSON{Check: "the link " + l.Name, Sound: true, Hint: ui.Clean(l.Fix)}
		if l.Why != "" {
			f.Warnings = []string{"it is stuck: " + ui.Clean(l.Why)}
		}
		found = append(found, f)
	}
	return found
}

func (a Commands) checkKey(ctx context.Context) error {
	opts, done, err := a.Options("")
	if err != nil {
		return err
	}
	defer done()
	_, err = opts.Keys.Load(ctx, opts.Identity)
	return err
}

// checkFolder finds the repository's folder, and tests that a temporary file can be written there.
func (a Commands) checkFolder(context.Context) error {
	path, err := a.Find()
	if err != nil {
		return err
	}
	f, err := os.CreateTemp(path, ".doctor-")
	if err != nil {
		return err
	}
	_, err = f.Write(make([]byte, 64<<10))
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close(), os.Remove(f.Name()))
}

// checkRepository runs fsck and returns its first problem as an error. If there is none, it checks for
// missing or incomplete volumes.
func (a Commands) checkRepository(ctx context.Context) error {
	return a.WithFolder(ctx, func(r *repo.Repo) error {
		f, err := a.fsckWithCopies(ctx, r)
		if err != nil {
			return err
		}
		for _, line := range describeForeign(f) {
			a.UI.Note("%s", line)
		}
		if len(f.Problems) == 0 {
			all, err := r.Volumes(ctx)
			return errors.Join(err, volumeFault(all))
		}
		p := f.Problems[0]
		more := ""
		if n := len(f.Problems) - 1; n > 0 {
			more = fmt.Sprintf(", and %s", cli.Count(n, "other problem", ""))
		}
		return cli.WithHint("aergo fsck --repair", fmt.Errorf("%s: %s%s", filepath.Join(cli.RepositoryFolder, p.File), p.What, more))
	})
}

// volumeFault returns an error, with a hint, for the first missing volume or, if none is missing, for the
// first incomplete one.
func volumeFault(all []blobstore.Volume) error {
	for _, v := range all {
		if !v.There {
			return cli.WithHint("reconnect it, or rebuild it in an empty folder: aergo store repair "+v.Place,
				fmt.Errorf("%w: %s is missing", blobstore.ErrVolume, v.Place))
		}
	}
	for _, v := range all {
		if v.Lacking > 0 {
			return cli.WithHint("aergo store repair "+v.Place,
				fmt.Errorf("%w: %s lacks %s", blobstore.ErrVolume, v.Place, cli.Count(v.Lacking, "object", "")))
		}
	}
	return nil
}
