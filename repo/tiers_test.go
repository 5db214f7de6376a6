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
		TestDeepenIsAtomicAcrossCrashes,
		TestFaultAtEveryOperation,
		TestFilteredCloneHoldsOnlyChosenTablesAndIsReadOnly,
		TestFlippedBytesAreRefused,
		TestHistoriesAgainstTheOracle,
		TestJoinPacksJoinsOnlyWhenThereAreEnoughPacks,
		TestNamesAreVerifiedAgainstCertifiedDirectory,
		TestRepairCorrectsFlippedBit,
		TestOracleExactlyOnce,
		TestOracleOnePolicy,
		TestOracleOrderOfDisjointBranches,
		TestOraclePickSomeAndMergeTheRest,
		TestOraclePullKeepsSignatures,
		TestRandomHistoriesVerifyAndIgnoreWorkerCount,
		TestRandomWorkLeavesAValidRepository,
		TestReceiptsAreKept,
		TestShallowCloneMergesAcrossItsBoundary,
		TestStatesDoNotTravel,
		TestSubmissionsSurviveACrashAtEveryOperation,
		TestSubmissionsSurviveAFaultAtEveryOperation,
		TestSubmitOnTheNewestBlock,
		TestValuesInVolumeGiveSameResults,
		TestWhyWithAnIndexThatWasStopped,
	)
	m.Run()
}
