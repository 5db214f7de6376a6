package main

import "testing"

// shortStories are the stories of go test -short: a quick one for each of the main groups of commands.
var shortStories = []string{"main_job", "rows", "schema", "log", "undo", "merge_settles", "remotes", "sql_indexes", "help"}

// slowTests are left out of go test -short.
var slowTests = []func(*testing.T){
	TestDaemonsOfStore,
	TestDaemonsOfTwoStores,
	TestDemoForScripts,
	TestDemoNetworkFinalizesCommitWithOneDelegateStopped,
	TestDemoPlaysToItsEnd,
	TestFromGitExamples,
	TestGitDriverMergesText,
	TestGitDriverMergesWorkbooks,
	TestGitRemoteSyncsAndErasesWithoutChangingGitBranches,
	TestGitRemoteTakesConcurrentPushers,
	TestMachinesCommitTogether,
	TestMergeNamesCellsOnATerminal,
	TestMergingExamplesMatchProgramOutput,
	TestSameResultsAsGit,
	TestStoriesServed,
	TestTextsNameCommands,
	TestThreeLedgersTrade,
	TestValuesInStore,
	TestVolumesInStore,
	TestWitnessExamplesMatchProgramOutput,
	TestWitnessesCarryMessagesAndStateUnspentOutputs,
}
