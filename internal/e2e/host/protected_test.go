package host_test

import (
	"flag"
	"os"
	"os/exec"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/tier"
)

// neverProtected lists the tests that cannot run with master protected, by their reason.
var neverProtected = map[string][]func(*testing.T){
	"they protect master themselves": {
		TestAHostKeepsTheBranchesThatOthersNeed,
		TestAProposalFromOpeningToMerge,
		TestAProtectedBranchRefusesAnAtomicSubmissionForGood,
		TestCommentsAreRemovedByTheirAuthorOrAnAdministrator,
		TestEveryLinkOfAHostLeadsOn,
		TestTheFormShowsThePresentRuleAndDropsNoneUnseen,
	},
	"they check what uploads, merges and sheets do to master at once, which protection forbids": {
		TestAColleaguesDownloadIsNoOwnCopy,
		TestAResolutionNamesItsAuthor,
		TestOneDownloadIsUploadedByTwo,
		TestPageResolvesManyConflictsAfterPreview,
		TestReadersChangeNothingInTheWorkspace,
		TestSheetRoutesEnforcePermissions,
		TestUploadIsBoundedByItsCells,
	},
	"their repositories do not come from hosttest's Init": {
		TestBranchChangesEmitEvents,
		TestDaemonsRelayMessageAndAnswerBetweenNetworks,
		TestEventsNameCommitsAsTheLogDoes,
		TestRepositoriesOfEdition1TakeNoPeople,
	},
}

// TestProtected runs the other tests again with master protected, which must lead to no dead end. They run in
// a process of their own, so that a new test takes part without being named. To repeat one of them:
//
//	AERGO_PROTECTED=1 go test ./internal/e2e/host -run NAME
func TestProtected(t *testing.T) {
	t.Parallel()
	if tier.IsProtected() {
		return // this is the second run
	}

	var leftOut []func(*testing.T)
	for _, tests := range neverProtected {
		leftOut = append(leftOut, tests...)
	}
	self, err := os.Executable()
	must.Do(t, err)
	args := []string{"-test.skip=" + tier.Pattern(leftOut)}
	for _, name := range []string{"test.short", "test.timeout"} {
		args = append(args, "-"+name+"="+flag.Lookup(name).Value.String())
	}

	again := exec.CommandContext(t.Context(), self, args...)
	again.Env = append(os.Environ(), "AERGO_PROTECTED=1")
	if out, err := again.CombinedOutput(); err != nil {
		t.Errorf("with AERGO_PROTECTED=1: %v\n%s", err, out)
	}
}
