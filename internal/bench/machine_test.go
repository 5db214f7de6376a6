package bench

import (
	"bufio"
	"fmt"
	"os"
	"runtime"
	"strings"
)

// loadAverage returns Linux's load average of the last minute.
func loadAverage() string { return strings.Fields(firstLine("/proc/loadavg"))[0] }

// describeMachine names the processors and the memory.
func describeMachine() string {
	model := "unknown processor"
	if f, err := os.Open("/proc/cpuinfo"); err == nil {
		defer f.Close()
		for s := bufio.NewScanner(f); s.Scan(); {
			if name, value, ok := strings.Cut(s.Text(), ":"); ok && strings.TrimSpace(name) == "model name" {
				model = strings.TrimSpace(value)
			}
		}
	}
	memory := strings.Join(strings.Fields(strings.TrimPrefix(firstLine("/proc/meminfo"), "MemTotal:")), " ")
	return fmt.Sprintf("%d processors (%s), %s of memory", runtime.NumCPU(), model, memory)
}

// firstLine returns the first line of a file, or "unknown".
func firstLine(path string) string {
	data, err := os.ReadFile(path)
	if err != nil {
		return "unknown"
	}
	line, _, _ := strings.Cut(string(data), "\n")
	return line
}
