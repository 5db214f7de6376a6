package bench

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"aergo/internal/test/must"
)

// matrixDay is a day of Ada and Ben, who share a table through a hub that a daemon later serves.
type matrixDay struct {
	feature
	b                     *testing.B
	program, folder, file string
	rows                  int

	jobs []string // in their order
	took map[string]time.Duration

	daemon struct {
		Gateway, Postgres string
		token             string
		pid               int
	}
}

const groupedOrders = "SELECT city, count(*), sum(total) FROM orders GROUP BY city"

func measureMatrixDay(b *testing.B, program string, f feature, rows int) *matrixDay {
	d := &matrixDay{feature: f, b: b, program: program, folder: b.TempDir(), rows: rows, took: map[string]time.Duration{}}
	d.useTerminal()
	defer d.startDaemon()()
	d.useHTTP()
	d.usePages()
	d.usePostgres()
	return d
}

func (d *matrixDay) record(job string, took time.Duration) {
	d.jobs, d.took[job] = append(d.jobs, job), took
}

func (d *matrixDay) command(clone string, args ...string) *exec.Cmd {
	cmd := exec.Command(d.program, args...)
	cmd.Dir = filepath.Join(d.folder, clone)
	cmd.Env = append(os.Environ(), "AERGO_HOME="+filepath.Join(d.folder, "home"), "AERGO_IDENTITY=ada")
	return cmd
}

// aergo runs a command in a clone, and returns its processor time.
func (d *matrixDay) aergo(clone string, args ...string) time.Duration {
	cmd := d.command(clone, args...)
	if out, err := cmd.CombinedOutput(); err != nil {
		d.b.Fatalf("%s: aergo %q: %v\n%.2000s", d.name, args, err, out)
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}

// editNote changes a person's note in the working file of their clone.
func (d *matrixDay) editNote(clone string) {
	path, note := filepath.Join(d.folder, clone, d.file), []byte("note of "+clone)
	data, err := os.ReadFile(path)
	must.Do(d.b, err)
	if edited := []byte(string(note) + " x"); d.isWorkbook {
		data = replaceInZip(d.b, data, note, edited)
	} else {
		data = bytes.Replace(data, note, edited, 1)
	}
	must.Do(d.b, os.WriteFile(path, data, 0o666))
}

// leaveConflicts merges two branches that have changed a tenth of the rows differently.
func (d *matrixDay) leaveConflicts() {
	d.aergo("ada", "branch", "side")
	for _, branch := range []string{"side", "master"} {
		d.aergo("ada", "checkout", branch)
		d.aergo("ada", "sql", "--row-by-row", fmt.Sprintf("UPDATE orders SET city = '%s' WHERE id %% 10 = 0", branch))
		d.aergo("ada", "commit", "-m", "Move orders")
	}
	d.aergo("ada", "merge", "side")
}

func (d *matrixDay) useTerminal() {
	job := func(name, clone string, args ...string) { d.record("terminal: "+name, d.aergo(clone, args...)) }
	d.aergo("", append([]string{"init", "ada"}, d.init...)...)
	var data []byte
	if d.isWorkbook {
		d.file, data = "orders.xlsx", encodeOrdersXLSX(d.b, makeOrders(d.rows), d.isComputed)
	} else {
		d.file, data = "orders.csv", encodeOrdersCSV(d.b, makeOrders(d.rows))
	}
	must.Do(d.b, os.WriteFile(filepath.Join(d.folder, "ada", d.file), data, 0o666))
	job("add the file", "ada", "add", d.file, "--key", cmp.Or(d.key, "id"))
	d.aergo("ada", "commit", "-m", "Add the orders")
	if d.prepare != nil {
		d.prepare(d)
	}
	d.aergo("ada", "share", "../root/hub")
	job("clone", "", "clone", "root/hub", "ben")

	job("status", "ada", "status")
	d.editNote("ada")
	job("diff of a cell", "ada", "diff")
	job("commit a cell", "ada", "commit", "-a", "-m", "Edit a note")
	job("push a cell", "ada", "push")
	d.editNote("ben")
	d.aergo("ben", "commit", "-a", "-m", "Edit another note")
	job("pull and merge a cell", "ben", "pull")
	d.aergo("ben", "push")
	job("pull a cell", "ada", "pull")
	job("update a row", "ada", "sql", "UPDATE orders SET city = 'Lima' WHERE id = 7")
	job("undo", "ada", "undo")
	job("group", "ada", "sql", groupedOrders)
	job("log", "ada", "log")
	job("export", "ada", "export", "orders", "-o", "../exported.csv")
}

func (d *matrixDay) startDaemon() (stop func()) {
	token, err := d.command("", "daemon", "token", "ada", "--root", "root").Output()
	must.Do(d.b, err)
	const free = "127.0.0.1:0"
	cmd := d.command("", "daemon", "--json", "--root", "root", "--listen", free, "--gateway", free, "--postgres", free)
	out, err := cmd.StdoutPipe()
	must.Do(d.b, err)
	must.Do(d.b, cmd.Start())
	d.daemon.token, d.daemon.pid = strings.TrimSpace(string(token)), cmd.Process.Pid
	must.Do(d.b, json.NewDecoder(out).Decode(&d.daemon))
	return func() {
		must.Do(d.b, cmd.Process.Signal(syscall.SIGTERM))
		must.Do(d.b, cmd.Wait())
	}
}

// served records the daemon's processor time during fn. The kernel counts it in nanoseconds for each thread.
func (d *matrixDay) served(job string, fn func()) {
	busy := func() (sum time.Duration) {
		threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", d.daemon.pid))
		must.Do(d.b, err)
		for _, path := range threads {
			var ran time.Duration
			_, err := fmt.Sscan(firstLine(path), &ran)
			must.Do(d.b, err)
			sum += ran
		}
		return sum
	}
	before := busy()
	fn()
	d.record(job, busy()-before)
}

const hubAPI, hubPages = "/api/v1/repositories/hub/-/", "/r/hub/-/"

// request sends a GET, or with a body a POST, and returns the answer.
func (d *matrixDay) request(job, path string, body []byte) (answer []byte) {
	method, kind := http.MethodGet, "application/octet-stream"
	if body != nil {
		method = http.MethodPost
	}
	if json.Valid(body) {
		kind = "application/json"
	}
	r, err := http.NewRequestWithContext(d.b.Context(), method, d.daemon.Gateway+path, bytes.NewReader(body))
	must.Do(d.b, err)
	r.Header.Set("Authorization", "Bearer "+d.daemon.token)
	r.Header.Set("Content-Type", kind)
	d.served(job, func() {
		got, err := http.DefaultClient.Do(r)
		must.Do(d.b, err)
		defer got.Body.Close()
		answer, err = io.ReadAll(got.Body)
		must.Do(d.b, err)
		if got.StatusCode != http.StatusOK {
			d.b.Errorf("%s: %s: %s\n%.300s", d.name, job, got.Status, answer)
		}
	})
	return answer
}

func (d *matrixDay) useHTTP() {
	d.request("HTTP: first rows", hubAPI+"rows?table=orders", nil)
	d.request("HTTP: group", hubAPI+"query?sql="+url.QueryEscape(groupedOrders), nil)
	d.request("HTTP: diff of a commit", hubAPI+"diff?from=master~1&to=master", nil)
	file := d.request("HTTP: download", hubAPI+"table-file?table=orders", nil)
	d.request("HTTP: preview an upload", hubAPI+"table-file?table=orders&base=none&name="+d.file, file)
}

// usePages sends the requests of the pages' scripts too.
func (d *matrixDay) usePages() {
	d.request("page: overview", strings.TrimSuffix(hubPages, "/-/"), nil)
	d.request("page: history", hubPages+"history", nil)
	var window struct{ Rows []struct{ ID string } }
	must.Do(d.b, json.Unmarshal(d.request("page: open the table", hubAPI+"sheet?table=orders&formatted=true", nil), &window))
	d.request("page: sort", hubAPI+"sheet?table=orders&sort=customer", nil)
	d.request("page: search", hubAPI+"sheet?table=orders&search=Oslo", nil)
	edit := fmt.Appendf(nil, `{"edits":[{"do":"set","row":%q,"column":"quantity","text":"500"}]}`, window.Rows[0].ID)
	d.request("page: edit a cell", hubAPI+"draft?table=orders", edit)
	d.request("page: show the edit", hubAPI+"sheet?table=orders&formatted=true", nil)
	d.request("page: commit a cell", hubAPI+"draft-commit", []byte(`{"message":"Order more"}`))
}

func (d *matrixDay) usePostgres() {
	at, ctx := strings.TrimPrefix(d.daemon.Postgres, "postgres://"), d.b.Context()
	conn, err := pgx.Connect(ctx, fmt.Sprintf("postgres://ada:%s@%s/hub?sslmode=disable", url.QueryEscape(d.daemon.token), at))
	must.Do(d.b, err)
	defer conn.Close(ctx)
	for _, job := range [][2]string{
		{"read a row", "SELECT * FROM orders WHERE id = 11"},
		{"group", groupedOrders},
		{"update a row", "UPDATE orders SET quantity = 3 WHERE id = 11"},
		{"insert a row", "INSERT INTO orders (id, code, customer, quantity) VALUES (0, 'new', 'Ito', 1)"},
		{"delete a row", "DELETE FROM orders WHERE id = 13"},
		{"update a tenth", "UPDATE orders SET quantity = quantity + 1 WHERE id % 10 = 1"},
	} {
		d.served("Postgres: "+job[0], func() {
			if tag, err := conn.Exec(ctx, job[1]); err != nil || tag.RowsAffected() == 0 {
				d.b.Errorf("%s: %s: %v, %v", d.name, job[1], tag, err)
			}
		})
	}
}
