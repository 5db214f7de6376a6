//go:build long || disk || proxies || netns || clients

package processes_test

import (
	"log"
	"os"
	"testing"

	"aergo/internal/test/benchrun"
)

// builtVariable is set once aergo is on the PATH, for tests that start this program again.
const builtVariable = "AERGO_TEST_BUILT"

func TestMain(m *testing.M) {
	if os.Getenv(builtVariable) == "" {
		folder, err := os.MkdirTemp("", "aergo-program-")
		if err != nil {
			log.Fatal(err)
		}
		defer os.RemoveAll(folder)
		if _, err := benchrun.Build(folder); err != nil {
			log.Panic(err)
		}
		os.Setenv("PATH", folder+string(os.PathListSeparator)+os.Getenv("PATH"))
		os.Setenv(builtVariable, "1")
	}
	m.Run()
}
