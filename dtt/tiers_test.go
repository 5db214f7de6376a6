package dtt

import (
	"testing"

	"aergo/internal/test/tier"
)

func TestMain(m *testing.M) {
	tier.NotUnderRace(
		TestBuildShapes,
		TestBuildWork,
		TestCheckAgreesWithBruteForce,
		TestCheckOfCutsAgreesWithBruteForce,
		TestCheckpointLimits,
		TestConflictsAgainstOracle,
		TestTreeLimits,
	)
	m.Run()
}
