package bench

import (
	"bufio"
	"fmt"
	"os"
	"runtime"
	"strings"
)

// MaxMiB is the most memory that any command should use, on tables of up to ten million rows.
const MaxMiB = 512

// LoadAverage returns the three load averages of Linux.
func LoadAverage() string {
	fields := strings.Fields(FirstLine("/proc/loadavg"))
	return strings.Join(fields[:min(3, len(fields))], " ")
}

// DescribeMachine names the processors and the memory.
func DescribeMachine() string {
	model := "unknown processor"
	if f, err := os.Open("/proc/cpuinfo"); err == nil {
		defer f.Close()
		for s := bufio.NewScanner(f); s.Scan(); {
			if name, value, ok := strings.Cut(s.Text(), ":"); ok && strings.TrimSpace(name) == "model name" {
				model = strings.TrimSpace(value)
			}
		}
	}
	memory := strings.Join(strings.Fields(strings.TrimPrefix(FirstLine("/proc/meminfo"), "MemTotal:")), " ")
	return fmt.Sprintf("%d processors (%s), %s of memory", runtime.NumCPU(), model, memory)
}

// FirstLine returns the first line of a file, or "unknown".
func FirstLine(path string) string {
	data, err := os.ReadFile(path)
	if err != nil {
		return "unknown"
	}
	line, _, _ := strings.Cut(string(data), "\n")
	return line
}
