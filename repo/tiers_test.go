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
		TestDamageComesBackFromTheOrigin,
		TestDeepenCrash,
		TestFaultAtEveryOperation,
		TestFilteredClone,
		TestFlippedBytesAreRefused,
		TestHistoriesAgainstTheOracle,
		TestJoinPacks,
		TestNamesAreHeldToWhatIsFinal,
		TestOneChangedBitIsSetRight,
		TestOracleExactlyOnce,
		TestOracleOnePolicy,
		TestOracleOrderOfDisjointBranches,
		TestOraclePickSomeAndMergeTheRest,
		TestOraclePullSignsNothingAnew,
		TestRandomHistories,
		TestRandomWork,
		TestReceiptsAreKept,
		TestShallowMerges,
		TestStatesDoNotTravel,
		TestSubmissionsSurviveACrashAtEveryOperation,
		TestSubmissionsSurviveAFaultAtEveryOperation,
		TestSubmitOnTheNewestBlock,
		TestValuesAnswerWhereverTheyLie,
		TestWhyWithAnIndexThatWasStopped,
	)
	m.Run()
}
