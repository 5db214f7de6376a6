//go:build node

package programs_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
)

// TestWasmAgreesWithNativeRunOnRandomPrograms runs random programs natively and as WebAssembly under Node.js.
// The states, steps and messages must be the same.
func TestWasmAgreesWithNativeRunOnRandomPrograms(t *testing.T) {
	const count = 400
	binary := filepath.Join(t.TempDir(), "programs.wasm")
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet=off", "-o", binary, ".")
	build.Env = append(os.Environ(), "GOOS=js", "GOARCH=wasm")
	if said, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, said)
	}

	root, err := exec.CommandContext(t.Context(), "go", "env", "GOROOT").Output()
	must.Do(t, err)
	runner := filepath.Join(strings.TrimSpace(string(root)), "lib", "wasm", "go_js_wasm_exec")
	run := exec.CommandContext(t.Context(), "bash", runner, binary, "-test.v", "-test.run=Deterministic", fmt.Sprint("-programs=", count))
	run.Env = []string{"PATH=" + os.Getenv("PATH"), fmt.Sprint("AERGO_SEED=", random.Seed(t))} // Wasm limits the environment's size
	said, err := run.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, said)
	}

	for _, line := range transcripts(t, count) {
		if !bytes.Contains(said, []byte(line)) {
			t.Fatalf("%s here, and to something else as WebAssembly", line)
		}
	}
}
