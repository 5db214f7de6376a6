//go:build long

package repo_test

import "testing"

// TestMoreRandomWorkLeavesAValidRepository is TestRandomWorkLeavesAValidRepository with more histories.
func TestMoreRandomWorkLeavesAValidRepository(t *testing.T) { randomWork(t, max(corpora.For(t), 12)) }

// TestMoreRandomHistoriesInPart is TestLongRandomHistoriesInPart with more histories.
func TestMoreRandomHistoriesInPart(t *testing.T) { checkPartialCloneHistories(t, 3) }

// TestMoreTeamsInPart is TestLongTeamsInPart with more histories.
func TestMoreTeamsInPart(t *testing.T) { checkShallowTeams(t, 8) }

// Shallow clones of histories with conflicts, waiting transactions, criss-cross merges and replays must
// verify, and each operation must either work or report missing history. The blocks that they make must be
// valid in a full clone.
func TestLongTeamsInPart(t *testing.T) { checkShallowTeams(t, 1) }

// For any history and depth, a shallow clone executes its blocks from its boundary, has every object that it
// needs, follows its remote, and can be deepened to the full history.
func TestLongRandomHistoriesInPart(t *testing.T) { checkPartialCloneHistories(t, 1) }
