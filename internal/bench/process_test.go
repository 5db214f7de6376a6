package bench

import (
	"bytes"
	"crypto/sha256"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"
)

// cost is the time and memory that a process has used.
type cost struct {
	wall, cpu time.Duration
	rssBytes  int64 // peak resident set
}

// plus returns the cost of running two processes one after the other.
func (c cost) plus(next cost) cost {
	return cost{
		wall: c.wall + next.wall, cpu: c.cpu + next.cpu, rssBytes: max(c.rssBytes, next.rssBytes),
	}
}

// median returns the median of each field separately. For an even number of costs it takes the lower middle
// value.
func median(costs []cost) cost {
	at := func(figure func(cost) int64) int64 {
		var all []int64
		for _, c := range costs {
			all = append(all, figure(c))
		}
		slices.Sort(all)
		return all[(len(all)-1)/2]
	}
	return cost{
		wall:     time.Duration(at(func(c cost) int64 { return int64(c.wall) })),
		cpu:      time.Duration(at(func(c cost) int64 { return int64(c.cpu) })),
		rssBytes: at(func(c cost) int64 { return c.rssBytes }),
	}
}

// tool is a program whose processes are measured.
type tool struct {
	name       string
	binary     string
	env        []string
	versionArg string // empty for --version
	verbs
}

// run runs a command of a tool, discards its output, and returns its cost. The peak resident set is the
// kernel's figure, which is never below the size of the benchmark itself when it started the process.
func (w *benchEnv) run(t tool, folder string, args ...string) cost {
	return w.runUpTo(t, 0, folder, args...)
}

// runUpTo is like run, but accepts any exit code up to worst.
func (w *benchEnv) runUpTo(t tool, worst int, folder string, args ...string) cost {
	cmd := exec.Command(t.binary, args...)
	cmd.Dir, cmd.Env = folder, t.env
	var said bytes.Buffer
	cmd.Stderr = &said
	start := time.Now()
	err := cmd.Run()
	wall := time.Since(start)
	if cmd.ProcessState == nil || cmd.ProcessState.ExitCode() < 0 || cmd.ProcessState.ExitCode() > worst {
		w.b.Fatalf("%s %q: %v\n%s", t.name, args, err, said.Bytes())
	}
	c := cost{wall: wall, cpu: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()}
	if usage, ok := cmd.ProcessState.SysUsage().(*syscall.Rusage); ok {
		c.rssBytes = int64(usage.Maxrss) << 10 //nolint:unconvert // Maxrss has 32 bits on some processors
	}
	return c
}

const (
	maxRuns   = 5
	repeatFor = 3 * time.Second
)

// runs yields the numbers of a job's runs. Slow jobs get fewer, so that the whole page takes minutes.
func runs(yield func(int) bool) {
	began := time.Now()
	for run := range maxRuns {
		if !yield(run) || time.Since(began) > repeatFor {
			return
		}
	}
}

// repeat measures a command several times. args receives the number of each run.
func (w *benchEnv) repeat(t tool, folder string, args func(run int) []string) []cost {
	var took []cost
	for i := range runs {
		took = append(took, w.run(t, folder, args(i)...))
	}
	return took
}

// numberedArgs returns a function for repeat that appends the run's number to the last argument, for commands
// that need a new name each time.
func numberedArgs(args ...string) func(run int) []string {
	return func(run int) []string {
		all := slices.Clone(args)
		all[len(all)-1] += strconv.Itoa(run)
		return all
	}
}

// fixedArgs returns a function for repeat that gives every run the same arguments.
func fixedArgs(args ...string) func(run int) []string {
	return func(int) []string { return args }
}

func (w *benchEnv) makeFolder(path string) string {
	if err := os.MkdirAll(path, 0o755); err != nil {
		w.b.Fatal(err)
	}
	return path
}

// newFolder creates an empty folder and returns its path.
func (w *benchEnv) newFolder() string {
	w.copies++
	return w.makeFolder(filepath.Join(w.folder, "copy"+strconv.Itoa(w.copies)))
}

func (w *benchEnv) remove(path string) {
	if err := os.RemoveAll(path); err != nil {
		w.b.Fatal(err)
	}
}

// copyFolder copies a folder, so that each run starts from the same state. It flushes the copy to disk,
// because a measured command that syncs a few bytes would otherwise wait for all of it.
func (w *benchEnv) copyFolder(folder string) string {
	to := w.newFolder()
	if err := os.CopyFS(to, os.DirFS(folder)); err != nil {
		w.b.Fatal(err)
	}
	syscall.Sync()
	return to
}

func (w *benchEnv) write(path string, fill func(f *os.File) error) {
	f, err := os.Create(path)
	if err != nil {
		w.b.Fatal(err)
	}
	if err := fill(f); err != nil {
		w.b.Fatal(err)
	}
	if err := f.Close(); err != nil {
		w.b.Fatal(err)
	}
}

func (w *benchEnv) copyFile(to, from string) {
	in, err := os.Open(from)
	if err != nil {
		w.b.Fatal(err)
	}
	defer in.Close()
	w.write(to, func(f *os.File) error {
		_, err := io.Copy(f, in)
		return err
	})
}

func (w *benchEnv) digest(path string) [sha256.Size]byte {
	f, err := os.Open(path)
	if err != nil {
		w.b.Fatal(err)
	}
	defer f.Close()
	hash := sha256.New()
	if _, err := io.Copy(hash, f); err != nil {
		w.b.Fatal(err)
	}
	return [sha256.Size]byte(hash.Sum(nil))
}

// diskUsage returns the total size in bytes of the files in a folder, or the size of a single file.
func (w *benchEnv) diskUsage(folder string) int64 {
	var sum int64
	err := filepath.WalkDir(folder, func(_ string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		sum += info.Size()
		return nil
	})
	if err != nil {
		w.b.Fatal(err)
	}
	return sum
}
