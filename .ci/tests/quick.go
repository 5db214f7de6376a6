package main

import "strconv"

// quickFlags returns the flags of go test that save time on a machine with so many cores. None changes what
// is compiled, so the build cache is shared with go build and go run.
func quickFlags(cores int) []string {
	return []string{
		"-vet=off", // make lint does that
		// Tests of networks and locks wait, and a package that is being linked uses one core at most.
		"-p", strconv.Itoa(cores + 2),
	}
}

// quickSettings returns the variables that save time, except those that the user has set. They are the same
// in each run, because go test caches a result only for the values that its tests have seen.
func quickSettings(getenv func(string) string, inMemory string) []string {
	var settings []string
	if getenv("GOGC") == "" && getenv("GOMEMLIMIT") == "" {
		// Tests and the linker are short-lived, so that collecting their garbage is mostly wasted. The limit
		// keeps the few large ones from growing fivefold.
		settings = append(settings, "GOGC=400", "GOMEMLIMIT=1GiB")
	}
	if getenv("TMPDIR") == "" && inMemory != "" {
		// Every command waits for fsync several times. What a crash leaves is tested on a simulated disk,
		// and make long works on the real one.
		settings = append(settings, "TMPDIR="+inMemory)
	}
	return settings
}
