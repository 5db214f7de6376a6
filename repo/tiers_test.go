package repo_test

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotShort(
		TestCloneThatEndsAtARevision,
		TestConflictsAgreeWithTheBlock,
		TestCrashAtEveryOperation,
		TestCrashWhileValuesMove,
		TestRepairFetchesDamagedObjectsFromOrigin,
		TestDeepenCrash,
		TestFaultAtEveryOperation,
		TestFilteredClone,
		TestFlippedBytesAreRefused,
		TestHistoriesAgainstTheOracle,
		TestJoinPacks,
		TestNamesAreVerifiedAgainstCertifiedDirectory,
		TestRepairCorrectsFlippedBit,
		TestOracleExactlyOnce,
		TestOracleOnePolicy,
		TestOracleOrderOfDisjointBranches,
		TestOraclePickSomeAndMergeTheRest,
		TestOraclePullKeepsSignatures,
		TestRandomHistories,
		TestRandomWork,
		TestReceiptsAreKept,
		TestShallowMerges,
		TestStatesDoNotTravel,
		TestSubmissionsSurviveACrashAtEveryOperation,
		TestSubmissionsSurviveAFaultAtEveryOperation,
		TestSubmitOnTheNewestBlock,
		TestValuesInVolumeGiveSameResults,
		TestWhyWithAnIndexThatWasStopped,
	)
	m.Run()
}
