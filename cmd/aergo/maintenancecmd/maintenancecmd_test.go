package maintenancecmd

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/internal/problem"
	"aergo/internal/test/terminal"
	"aergo/ops/blobstore"
	"aergo/ops/maintenance"
	"aergo/repo"
	"aergo/repo/ref"
)

// fakeAPI returns the results that a test has stored in its fields.
type fakeAPI struct {
	terminal.API
	report   repo.FsckReport
	verified repo.VerifyResult
	upgraded repo.UpgradeResult
	volumes  []blobstore.Volume
}

func (d fakeAPI) Fsck(context.Context) (repo.FsckReport, error) { return d.report, nil }

func (d fakeAPI) Volumes(context.Context) ([]blobstore.Volume, error) { return d.volumes, nil }

func (d fakeAPI) Verify(context.Context, repo.VerifyRequest) (repo.VerifyResult, error) {
	return d.verified, nil
}

func (d fakeAPI) Upgrade(_ context.Context, req repo.UpgradeRequest) (repo.UpgradeResult, error) {
	d.upgraded.DryRun = req.DryRun
	return d.upgraded, nil
}

func newTerminal(t *testing.T, d repo.API) *terminal.Terminal {
	return terminal.New(t, d, func(app *cli.App) []*cobra.Command {
		a := New(app)
		return []*cobra.Command{a.Verify(), a.Fsck(), a.Erase(), a.Upgrade(), a.Backup(), a.Store()}
	})
}

func TestUsageErrorsNeedNoRepository(t *testing.T) {
	newTerminal(t, nil).Refuses(map[string]string{
		"verify v1 --all":           "--all takes no revision",
		"fsck --from other":         "aergo fsck --repair --from other",
		"erase t a":                 "--reason is missing",
		"backup b/ --keep -1":       "--keep must not be negative",
		"backup file --keep 3":      "--keep needs a folder",
		"backup .aergo/packs/saved": "would be lost with it",
		"store values elsewhere":    "neither volumes nor rows",
	})
}

func TestFsckFailsOnDamageInBothForms(t *testing.T) {
	report := repo.FsckReport{Packs: 1, Objects: 1200, Bytes: 2500, Refs: 2, Operations: 1}
	newTerminal(t, fakeAPI{report: report}).Prints("No damage: 1,200 objects in 1 pack, 2.5 kB; 2 refs, 1 operation\n", "fsck")

	report.Problems = []maintenance.Problem{{File: "packs/1", Offset: 7, What: "bad hash"}, {File: "HEAD", Offset: -1, What: "gone"}}
	m := newTerminal(t, fakeAPI{report: report})
	m.Ends(problem.ExitIntegrity, "packs/1       7  bad hash\nHEAD             gone\nChecked: ", "fsck")
	m.Ends(problem.ExitIntegrity, `{"file":"packs/1","offset":7,"what":"bad hash"}`, "fsck --json")
}

func TestVerifyClaimsNoMoreThanItDid(t *testing.T) {
	for want, verified := range map[string]repo.VerifyResult{
		"Verified 2 commits: 1 change replayed, 3 signatures checked\n": {
			Blocks: 2, Transactions: 1, Signatures: 3,
		},
		"Verified 4 commits by proof: nothing replayed, 4 signatures checked; 9 commits before the shallow boundary checked by header only\n": {
			Proved: 4, Signatures: 4, Beyond: 9,
		},
	} {
		newTerminal(t, fakeAPI{verified: verified}).Prints(want, "verify")
	}
}

func TestUpgradeSaysWhatHappened(t *testing.T) {
	m := newTerminal(t, fakeAPI{upgraded: repo.UpgradeResult{From: 1, To: 2, Branches: []ref.Name{"a", "b", "c", "d", "e", "f", "g"}}})
	m.Ends(problem.ExitDone, "empty commit on a, b, c, d, e and 2 more\n", "upgrade")
	m.Ends(problem.ExitDone, "nothing was changed", "upgrade --dry-run")

	newTerminal(t, fakeAPI{upgraded: repo.UpgradeResult{From: 2, To: 2}}).Prints("This repository already uses edition 2\n", "upgrade")

	m = newTerminal(t, fakeAPI{upgraded: repo.UpgradeResult{From: 1, To: 2, Network: true, Voter: "ada", Missing: []string{"ben", "cyd"}}})
	m.Ends(problem.ExitDone, "too: ben, cyd\n", "upgrade")
}

func TestStoreVolumesReportsMissingAndIncompleteVolumes(t *testing.T) {
	all := []blobstore.Volume{{Place: "own", There: true, Objects: 3}, {Place: "/b", There: true, Objects: 1, Lacking: 2}, {Place: "/c"}}
	newTerminal(t, fakeAPI{volumes: all}).Prints(`PLACE  OBJECTS  SIZE  STATE
own          3   0 B  complete
/b           1   0 B  lacks 2 objects
/c           0   0 B  missing
`, "store volumes")

	if err := volumeFault(all); !errors.Is(err, blobstore.ErrVolume) || !strings.Contains(err.Error(), "/c is missing") {
		t.Errorf("a lost volume comes before an incomplete one: %v", err)
	}
	if volumeFault(all[:2]) == nil || volumeFault(all[:1]) != nil {
		t.Error("only an incomplete volume is a fault")
	}
}
