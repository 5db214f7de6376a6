//go:build long

package bridge_test

import "testing"

func TestMoreDeathsAtEachChangeOfAFile(t *testing.T) { testDeaths(t, 1, "ledgers") }
