//go:build long

package repo_test

import "testing"

// TestMoreRandomWork takes more histories than TestRandomWork.
func TestMoreRandomWork(t *testing.T) { randomWork(t, max(corpora.For(t), 12)) }

// TestMoreRandomHistoriesInPart takes more histories than TestRandomHistoriesInPart.
func TestMoreRandomHistoriesInPart(t *testing.T) { historiesInPart(t, 3) }

// TestMoreTeamsInPart takes more histories than TestTeamsInPart.
func TestMoreTeamsInPart(t *testing.T) { teamsInPart(t, 8) }
