// Command tests runs go test with its arguments and reports progress. It prints each package's result line as
// soon as the package ends, rather than in alphabetical order, the full output of failed tests, and the names
// of the running packages when nothing has ended for a while.
//
// With -budget=DURATION as its first argument it also tunes go test for speed (see quick.go), and ends with
// the slowest packages and the time used. Exceeding the budget is not a failure, because the time depends on
// the machine and its load.
//
// With -long or -long=without-rounds as its first argument it runs the long tier of the module in the current
// folder (see long.go).
package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"time"
)

// quiet is how long go test may be silent before the running packages are listed.
const quiet = 15 * time.Second

// event is a line of the output of go test -json; see go doc test2json.
type event struct {
	Action  string
	Package string
	Test    string
	Output  string
	Elapsed float64
}

// report collects the events of one run of go test.
type report struct {
	out     io.Writer
	began   time.Time
	running map[string][]event // the output of each running package, without that of passed tests
	done    int
	failed  []string
	times   []event // the last event of each package whose result was not cached
	cached  int
}

func main() {
	status, err := run(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "tests:", err)
	}
	os.Exit(status)
}

func run(args []string) (int, error) {
	allowed, args, err := parseBudget(args)
	if err != nil {
		return 2, err
	}
	var settings []string
	if len(args) > 0 && longModes[args[0]] != nil {
		selection, err := longArgs(".", longModes[args[0]])
		if err != nil {
			return 2, err
		}
		settings, args = []string{"AERGO_TIER=long"}, append(args[1:], selection...)
	}
	if allowed > 0 {
		fmt.Printf("Running the tests. The budget is %s on two cores; the first run takes some minutes more, to compile.\n",
			time.Duration(allowed))
		settings = quickSettings(os.Getenv, memoryFolder())
		args = append(quickFlags(runtime.GOMAXPROCS(0)), args...)
	}
	fmt.Println(strings.Join(slices.Concat(settings, []string{"go", "test"}, args), " "))
	cmd := exec.Command(cmp.Or(os.Getenv("GO"), "go"), append([]string{"test", "-json"}, args...)...)
	cmd.Env, cmd.Stderr = append(os.Environ(), settings...), os.Stderr
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return 1, err
	}
	if err := cmd.Start(); err != nil {
		return 1, err
	}
	r := &report{out: os.Stdout, began: time.Now(), running: map[string][]event{}}
	r.follow(lines(stdout))
	err = cmd.Wait()
	r.end()
	if allowed > 0 && cmd.ProcessState != nil {
		fmt.Print(allowed.verdict(r, r.took(), cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime()))
	}
	if cmd.ProcessState != nil && cmd.ProcessState.Exited() {
		return cmd.ProcessState.ExitCode(), nil // go test has printed the reason
	}
	return 1, err
}

// lines returns a channel of the lines of a reader.
func lines(from io.Reader) <-chan []byte {
	c := make(chan []byte)
	go func() {
		defer close(c)
		for r := bufio.NewReader(from); ; {
			line, err := r.ReadBytes('\n')
			if len(line) > 0 {
				c <- line
			}
			if err != nil {
				return
			}
		}
	}()
	return c
}

func (r *report) follow(lines <-chan []byte) {
	for {
		select {
		case line, ok := <-lines:
			if !ok {
				return
			}
			var e event
			if json.Unmarshal(line, &e) != nil { // a message of the go command itself
				fmt.Fprintf(r.out, "%s", line)
				continue
			}
			r.record(e)
		case <-time.After(quiet):
			r.printRunning()
		}
	}
}

// record records an event, and prints the result of a package that has ended.
func (r *report) record(e event) {
	switch {
	case e.Action == "build-output":
		fmt.Fprint(r.out, e.Output)
	case e.Package == "" || e.Action == "build-fail":
	case e.Action == "start":
		r.running[e.Package] = []event{}
	case e.Action == "output":
		r.running[e.Package] = append(r.running[e.Package], e)
	case e.Test != "" && (e.Action == "pass" || e.Action == "skip"):
		r.running[e.Package] = slices.DeleteFunc(r.running[e.Package], func(o event) bool { return o.Test == e.Test })
	case e.Test == "" && slices.Contains([]string{"pass", "fail", "skip"}, e.Action):
		r.finish(e)
	}
}

func (r *report) finish(e event) {
	output := r.running[e.Package]
	delete(r.running, e.Package)
	if e.Action != "skip" { // the package has tests
		r.done++
		if slices.ContainsFunc(output, func(o event) bool { return strings.Contains(o.Output, "\t(cached)") }) {
			r.cached++
		} else {
			r.times = append(r.times, e)
		}
	}
	if e.Action == "fail" {
		r.failed = append(r.failed, e.Package)
		for _, o := range output {
			fmt.Fprint(r.out, o.Output)
		}
		return
	}
	for _, o := range output { // the result line
		if strings.HasPrefix(o.Output, "ok  \t") {
			fmt.Fprint(r.out, o.Output)
		}
	}
}

// printRunning lists the packages that are running.
func (r *report) printRunning() {
	var names []string
	for name := range r.running {
		names = append(names, name)
	}
	slices.Sort(names)
	doing := "building"
	if len(names) > 0 {
		doing = "running " + strings.Join(names, ", ")
	}
	fmt.Fprintf(r.out, "...  \t%s after %s, %d packages are done\n", doing, r.took(), r.done)
}

func (r *report) took() time.Duration { return time.Since(r.began).Round(time.Second) }

func (r *report) end() {
	if len(r.failed) > 0 {
		fmt.Fprintf(r.out, "FAIL: %s\n", strings.Join(r.failed, ", "))
	}
	fmt.Fprintf(r.out, "%d packages in %s\n", r.done, r.took())
}
