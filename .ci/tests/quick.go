package main

import "strconv"

// quickFlags returns the flags of go test that save time on a machine with the given number of cores. None
// affects compilation, so the build cache is shared with go build and go run.
func quickFlags(cores int) []string {
	return []string{
		"-vet=off", // make lint runs go vet
		// Run more packages than there are cores: network and lock tests often wait, and linking uses only
		// one core.
		"-p", strconv.Itoa(cores + 2),
	}
}

// quickSettings returns the variables that save time, except those that the user has set. They are the same
// in each run, because go test caches a result only for the values that its tests have seen.
func quickSettings(getenv func(string) string, inMemory string) []string {
	var settings []string
	if getenv("GOGC") == "" && getenv("GOMEMLIMIT") == "" {
		// Tests and the linker are short-lived, so collecting their garbage is mostly wasted work. GOMEMLIMIT
		// keeps the few large processes from growing fivefold, as GOGC=400 alone would allow.
		settings = append(settings, "GOGC=400", "GOMEMLIMIT=1GiB")
	}
	if getenv("TMPDIR") == "" && inMemory != "" {
		// Keep temporary files in memory, because every command waits for fsync several times. No coverage is
		// lost: crash recovery is tested on a simulated disk, and "make long" uses the real disk.
		settings = append(settings, "TMPDIR="+inMemory)
	}
	return settings
}
