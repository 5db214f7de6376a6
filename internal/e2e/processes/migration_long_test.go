//go:build long

package processes_test

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"aergo/internal/test/must"
)

var migratedRows = flag.Int("migratedrows", 1_000_000, "how many rows the table of TestLongMigrationOfLargeTableRunsAndMerges has")

const (
	convertPrices = "ALTER TABLE items ALTER price TYPE numeric(8,2) USING price / 100.0"
	fillTotals    = "ALTER TABLE items ADD total numeric; UPDATE items SET total = quantity * price"
	// countMigrated also counts the rows that have had both.
	countMigrated = "SELECT count(*), count(*) FILTER (WHERE price * 100 = id % 9000 + 100 AND total = quantity * price) FROM items"
	maxServerMiB  = 700
)

// A shop is a repository with a table of items.
type shop struct {
	program
	folder, temporary string
}

func newShop(t *testing.T, rows int) shop {
	s := shop{folder: t.TempDir(), temporary: t.TempDir()}
	home := t.TempDir()
	s.program = program{t, []string{"AERGO_HOME=" + home, "HOME=" + home, "AERGO_IDENTITY=ada", "TMPDIR=" + s.temporary}}
	file := []byte("id,quantity,price\n")
	for id := 1; id <= rows; id++ {
		file = fmt.Appendf(file, "%d,%d,%d\n", id, id%7, id%9000+100)
	}
	must.Do(t, os.WriteFile(filepath.Join(home, "items.csv"), file, 0o600))
	s.run(s.folder, "init")
	s.run(s.folder, "import", filepath.Join(home, "items.csv"), "--table", "items", "--key", "id")
	s.run(s.folder, "commit", "-m", "Items")
	return s
}

// query returns the last line of a query's result.
func (s shop) query(sql string) string {
	lines := strings.Split(strings.TrimSpace(s.run(s.folder, "sql", "--dialect", "postgres", sql)), "\n")
	return strings.Join(strings.Fields(lines[len(lines)-1]), " ")
}

// A port is a process of aergo sql --serve, with one client.
type port struct {
	t    *testing.T
	cmd  *exec.Cmd
	conn *pgconn.PgConn
}

func (s shop) serve() *port {
	p := &port{t: s.t, cmd: exec.CommandContext(s.t.Context(), "aergo", "sql", "--serve", "127.0.0.1:0")}
	p.cmd.Dir, p.cmd.Env = s.folder, s.env
	out, err := p.cmd.StdoutPipe()
	must.Do(s.t, err)
	must.Do(s.t, p.cmd.Start())
	address, err := bufio.NewReader(out).ReadString('\n')
	must.Do(s.t, err)
	p.conn, err = pgconn.Connect(s.t.Context(), strings.TrimSpace(address))
	must.Do(s.t, err)
	return p
}

func (p *port) execute(sql string) error { return p.conn.Exec(p.t.Context(), sql).Close() }

func (p *port) kill() {
	must.Do(p.t, p.cmd.Process.Kill())
	_ = p.cmd.Wait() // it reports the signal
}

// killDuring kills the server as soon as a statement has reached some point, or has ended. It returns the
// statement's error.
func (p *port) killDuring(sql string, isReached func() bool) error {
	ended := make(chan error, 1)
	go func() { ended <- p.execute(sql) }()
	for again := time.Tick(time.Millisecond); len(ended) == 0 && !isReached(); {
		<-again
	}
	p.kill()
	return <-ended
}

// hasFileIn reports whether the server has a file of a folder open.
func (p *port) hasFileIn(folder string) bool {
	open, err := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", p.cmd.Process.Pid))
	must.Do(p.t, err)
	for _, link := range open {
		if name, _ := os.Readlink(link); strings.HasPrefix(name, folder) { // it may have been closed
			return true
		}
	}
	return false
}

func (p *port) peakMiB() int {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.cmd.Process.Pid))
	must.Do(p.t, err)
	kB, err := strconv.Atoi(string(regexp.MustCompile(`VmHWM:\s*(\d+)`).FindSubmatch(status)[1]))
	must.Do(p.t, err)
	return kB >> 10
}

func (s shop) sizeBytes() (n int64) {
	must.Do(s.t, filepath.WalkDir(s.folder, func(_ string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = entry.Info()
		}
		if err == nil && !entry.IsDir() {
			n += info.Size()
		}
		if errors.Is(err, fs.ErrNotExist) { // the server has renamed it
			return nil
		}
		return err
	}))
	return n
}

func TestLongMigrationIsWholeOrAbsentAfterKill(t *testing.T) {
	const rows = 150_000
	s := newShop(t, rows)
	const sumUp = "SELECT count(*), sum(price), max(length(i::text)) FROM items i"
	before, want := s.query(sumUp), fmt.Sprint(rows, " ", rows)
	check := func(when string) (isMigrated bool) {
		t.Helper()
		isMigrated = s.query(sumUp) != before
		if isMigrated && s.query(countMigrated) != want {
			t.Fatalf("%s, the rows and the migrated ones are %s", when, s.query(countMigrated))
		}
		s.run(s.folder, "verify")
		s.run(s.folder, "fsck")
		left, err := os.ReadDir(s.temporary)
		must.Do(t, err)
		if len(left) > 0 {
			t.Errorf("%s, %s is left", when, left[0].Name())
		}
		return isMigrated
	}

	p, size := s.serve(), s.sizeBytes()
	must.Do(t, p.execute("BEGIN"))
	err := p.killDuring(convertPrices+"; "+fillTotals, func() bool { return p.hasFileIn(s.temporary) })
	if grown := s.sizeBytes() - size; check("after a kill during the statement") || err == nil || grown > 0 {
		t.Fatalf("the statement has ended with %v, and has left %d bytes", err, grown)
	}

	p = s.serve()
	must.Do(t, p.execute("BEGIN; "+convertPrices+"; "+fillTotals))
	size = s.sizeBytes()
	err = p.killDuring("COMMIT", func() bool { return s.sizeBytes() > size+(256<<10) })
	isMigrated := check("after a kill during COMMIT")
	t.Logf("COMMIT has ended with %v; migrated: %t", err, isMigrated)

	if !isMigrated && err != nil {
		p = s.serve()
		must.Do(t, p.execute("BEGIN; "+convertPrices+"; "+fillTotals+"; COMMIT"))
		p.kill()
	}
	if !check("after a kill that follows COMMIT") {
		t.Error("an acknowledged migration is lost")
	}
}

func TestLongMigrationOfLargeTableRunsAndMerges(t *testing.T) {
	rows := *migratedRows
	s := newShop(t, rows)
	s.run(s.folder, "checkout", "-b", "euros")
	p := s.serve()
	must.Do(t, p.execute("BEGIN; "+convertPrices+"; "+fillTotals+"; COMMIT"))
	if peak := p.peakMiB(); peak > maxServerMiB {
		t.Errorf("the server takes %d MiB, at most %d are to be", peak, maxServerMiB)
	}
	p.kill()
	s.run(s.folder, "commit", "-m", "Euros")
	if got := s.query("SELECT price FROM items WHERE id = 1000"); got != "11.00" {
		t.Errorf("1100 cents have become %s", got)
	}

	s.run(s.folder, "checkout", "master")
	s.query("INSERT INTO items VALUES (0, 2, 100); UPDATE items SET quantity = 9 WHERE id = 6; " +
		"UPDATE items SET price = 700 WHERE id = 5; DELETE FROM items WHERE id = 7")
	s.run(s.folder, "commit", "-m", "Late")
	s.run(s.folder, "branch", "late")
	for _, sides := range [][2]string{{"master", "euros"}, {"euros", "late"}} {
		s.run(s.folder, "checkout", sides[0])
		s.run(s.folder, "merge", sides[1])
		got := s.query(countMigrated) + "; " +
			s.query("SELECT string_agg(i::text, ' ' ORDER BY id) FROM items i WHERE id IN (0, 5, 6, 7)")
		if want := fmt.Sprint(rows, " ", rows-1, "; (0,2,1.00,2.00) (5,5,7.00,35.00) (6,9,1.06,9.54)"); got != want {
			t.Errorf("%s has %s, want %s", sides[0], got, want)
		}
	}
}
