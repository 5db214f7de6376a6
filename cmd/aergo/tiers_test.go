package main

import "testing"

// slowTests are left out of go test -short.
var slowTests = []func(*testing.T){
	TestAgentExamples,
	TestContractExamples,
	TestDaemonsOfStore,
	TestDaemonsOfTwoStores,
	TestDatasetExamples,
	TestDemoForScripts,
	TestDemoPlaysToItsEnd,
	TestFromGitExamples,
	TestLedgersGuide,
	TestMachinesCommitTogether,
	TestMergeNamesCellsOnATerminal,
	TestMergingExamples,
	TestMessageExamples,
	TestProposalsGuide,
	TestResolverExamples,
	TestSQLExamples,
	TestSplittingExamples,
	TestStoriesServed,
	TestTemplateExamples,
	TestTextsNameCommands,
	TestThreeLedgersTrade,
	TestValuesInStore,
	TestVolumesInStore,
	TestWitnessExamples,
}
