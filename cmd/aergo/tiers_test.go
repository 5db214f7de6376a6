package main

import "testing"

// shortStories are the stories of go test -short: a quick one for each of the main groups of commands.
var shortStories = []string{"main_job", "rows", "schema", "log", "undo", "merge_settles", "remotes", "sql_indexes", "help"}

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
