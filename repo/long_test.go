//go:build long

package repo_test

import "testing"

// TestLongCrashes lets the disk fail at every write of every command.
func TestLongCrashes(t *testing.T) {
	*writesApart = 1
	t.Run("crash", TestCrashAtEveryOperation)
	t.Run("fault", TestFaultAtEveryOperation)
	t.Run("deepen", TestDeepenCrash)
}

// TestLongRandomWork takes more histories than TestRandomWork.
func TestLongRandomWork(t *testing.T) {
	*corpora = max(*corpora, 12)
	TestRandomWork(t)
}

// TestLongRandomHistoriesInPart takes more histories than TestRandomHistoriesInPart.
func TestLongRandomHistoriesInPart(t *testing.T) { historiesInPart(t, 3) }

// TestLongTeamsInPart takes more histories than TestTeamsInPart.
func TestLongTeamsInPart(t *testing.T) { teamsInPart(t, 8) }
