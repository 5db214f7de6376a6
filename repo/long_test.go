//go:build long

package repo_test

import "testing"

// TestMoreRandomWork takes more histories than TestRandomWork.
func TestMoreRandomWork(t *testing.T) { randomWork(t, max(corpora.For(t), 12)) }

// TestMoreRandomHistoriesInPart takes more histories than TestLongRandomHistoriesInPart.
func TestMoreRandomHistoriesInPart(t *testing.T) { historiesInPart(t, 3) }

// TestMoreTeamsInPart takes more histories than TestLongTeamsInPart.
func TestMoreTeamsInPart(t *testing.T) { teamsInPart(t, 8) }

// Shallow clones of histories with open cells, waiting transactions, crosswise merges and replays verify and
// go on, or say that they lack history. What they make holds for those who have all of it.
func TestLongTeamsInPart(t *testing.T) { teamsInPart(t, 1) }

// Whatever the history and the depth: what a shallow clone has is executed from its boundary,
// nothing that it needs is missing, and it follows its remote and grows to all of it.
func TestLongRandomHistoriesInPart(t *testing.T) { historiesInPart(t, 1) }
