// Package benchrun has what the benchmarks share with the tests that start the built program.
package benchrun

import (
	"fmt"
	"os/exec"
	"path/filepath"
)

// Build compiles aergo into a folder, and returns the program's path.
func Build(folder string) (string, error) {
	program := filepath.Join(folder, "aergo")
	if out, err := exec.Command("go", "build", "-o", program, "aergo/cmd/aergo").CombinedOutput(); err != nil {
		return "", fmt.Errorf("build: %w\n%s", err, out)
	}
	return program, nil
}
