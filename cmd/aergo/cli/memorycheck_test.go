package cli

import (
	"math"
	"os"
	"path/filepath"
	"testing"

	"aergo/internal/problem"
	"aergo/internal/test/must"
)

func TestMemoryCeilingIsTheLeastLimit(t *testing.T) {
	const mib, mapped = 1 << 20, 300 << 20
	const status = "VmSize: 1536000 kB\nRssAnon: 204800 kB\n" // 1500 and 200 MiB
	const plenty, none = "MemAvailable: 10240000 kB\n", math.MaxInt64
	for name, c := range map[string]struct {
		files       map[string]string
		limit, want int64
	}{
		"no files": {nil, none, math.MaxInt64},
		"machine":  {map[string]string{"proc/meminfo": "MemAvailable: 102400 kB\n"}, none, (200 + 100 - 16) * mib},
		"cgroup":   {map[string]string{"proc/meminfo": plenty}, 500 * mib, (500 - 16) * mib},
		"ulimit": {
			map[string]string{"proc/meminfo": plenty, "proc/self/limits": "Max address space 2097152000 unlimited bytes\n"},
			none, mapped + 500*mib - reservedBytes,
		},
	} {
		root := t.TempDir()
		write := func(file, text string) {
			must.Do(t, os.MkdirAll(filepath.Dir(filepath.Join(root, file)), 0o755))
			must.Do(t, os.WriteFile(filepath.Join(root, file), []byte(text), 0o644))
		}
		write("proc/self/status", status)
		for file, text := range c.files {
			write(file, text)
		}
		if got := memoryCeiling(root+"/", c.limit, mapped); got != c.want {
			t.Errorf("%s: the ceiling is %d bytes, want %d", name, got, c.want)
		}
	}
}

func TestAHeapCloseToItsCeilingEndsWithExit8(t *testing.T) {
	must.Do(t, checkRoom(400<<20, 500<<20))
	must.Do(t, checkRoom(64<<30, math.MaxInt64))

	v := Classify(t.Context(), checkRoom(401<<20, 500<<20))
	if v.Exit != problem.ExitStorage || v.Problem.Code != "memory" {
		t.Errorf("the command ends with %+v", v)
	}
}
