// Command guards measures how many guards of a package its own tests protect:
//
//	go run ./.ci/guards ./merge ./branch
//
// A guard is a condition that makes a function refuse its input. The command removes one guard at a time, and
// lists the guards without which all tests of the package still pass.
//
// Each package is compiled once, with every guard behind a switch. A first run of each test records the
// guards that it triggers, and only those tests are run again without the guard.
package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

var (
	pattern = flag.String("run", ".", "use only the tests that match `REGEXP`")
	files   = flag.String("files", "*.go", "mutate only the files that match `GLOB`")
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	caught, total := 0, 0
	for _, dir := range flag.Args() {
		c, n, err := measure(dir)
		if err != nil {
			log.Fatalf("%s: %v", dir, err)
		}
		fmt.Printf("%s: %d of %d guards are tested\n", dir, c, n)
		caught += c
		total += n
	}
	fmt.Printf("total: %d of %d (%d%%)\n", caught, total, 100*caught/max(total, 1))
}

// measure prints the guards (conditions that refuse an input) in a package that no test protects. It returns
// the number of protected guards, and the number of all guards.
func measure(dir string) (caught, total int, err error) {
	work, err := os.MkdirTemp("", "guards")
	if err != nil {
		return 0, 0, err
	}
	defer func() { _ = os.RemoveAll(work) }()

	guards, overlay, err := instrument(dir, *files, work)
	if err != nil || len(guards) == 0 {
		return 0, 0, err
	}
	s := suite{dir: dir, binary: filepath.Join(work, "test"), log: filepath.Join(work, "log")}
	if out, err := exec.Command("go", "test", "-c", "-vet=off", "-overlay", overlay, "-o", s.binary, dir).CombinedOutput(); err != nil {
		return 0, 0, fmt.Errorf("%w: %s", err, out)
	}
	triggers, err := s.findTriggers()
	if err != nil {
		return 0, 0, err
	}

	for id, position := range guards {
		switch {
		case len(triggers[id]) == 0:
			fmt.Printf("%s: no test triggers the guard\n", position)
		case !slices.ContainsFunc(triggers[id], func(t test) bool { return s.failsWithout(t, id) }):
			fmt.Printf("%s: no test fails without the guard\n", position)
		default:
			caught++
		}
	}
	return caught, len(guards), nil
}

// suite is the instrumented test program of a package.
type suite struct{ dir, binary, log string }

type test struct {
	name string
	took time.Duration
}

// findTriggers returns, by the number of each guard (a check in the code under test), the tests that trigger
// that guard, fastest first.
func (s suite) findTriggers() (map[int][]test, error) {
	if _, err := os.Stat(s.binary); err != nil {
		return nil, nil // the package has no tests
	}
	list := exec.Command(s.binary, "-test.list", *pattern)
	list.Dir = s.dir
	names, err := list.Output()
	if err != nil {
		return nil, err
	}

	triggers := map[int][]test{}
	for _, name := range strings.Fields(string(names)) {
		if strings.HasPrefix(name, "Benchmark") {
			continue
		}
		if err := os.WriteFile(s.log, nil, 0o600); err != nil {
			return nil, err
		}
		start := time.Now()
		if out, err := s.run(name, 10*time.Minute, "GUARD_LOG="+s.log); err != nil {
			return nil, fmt.Errorf("%s fails with all guards in place: %w\n%s", name, err, out)
		}
		t := test{name, time.Since(start)}

		ids, err := os.ReadFile(s.log)
		if err != nil {
			return nil, err
		}
		for _, word := range strings.Fields(string(ids)) {
			id, _ := strconv.Atoi(word) // guardSwitch writes only numbers
			triggers[id] = append(triggers[id], t)
		}
	}
	for _, tests := range triggers {
		slices.SortFunc(tests, func(a, b test) int { return cmp.Compare(a.took, b.took) })
	}
	return triggers, nil
}

// failsWithout reports whether a test fails, or hangs, once the given guard is disabled. A guard is a
// condition that makes a function refuse its input.
func (s suite) failsWithout(t test, guard int) bool {
	_, err := s.run(t.name, 10*time.Second+5*t.took, "GUARD_OFF="+strconv.Itoa(guard))
	return err != nil
}

func (s suite) run(name string, limit time.Duration, env string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, s.binary, "-test.short", "-test.failfast", "-test.run", "^"+name+"$")
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), env)
	return cmd.CombinedOutput()
}
