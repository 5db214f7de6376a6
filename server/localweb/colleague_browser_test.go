//go:build browser && unix

package localweb

import (
	"bufio"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/creack/pty"

	"aergo/internal/test/must"
	"aergo/internal/test/office"
)

// jargon matches what no page of the week may show: an operation, a column of aergo's own, a key or a whole
// hash.
var jargon = regexp.MustCompile(`\b(incr|put|del) \S+/|\blayout\b|[0-9a-f]{32}|12D3Koo|aergo schema|\bu--\w|\d{7}-[a-z2-7]{6}\b( [^(]|[^ ]|$)`)

// startAtTerminal runs the one command of a computer, in an empty folder, and returns the link that it
// prints.
func startAtTerminal(t *testing.T, program, person string, args ...string) string {
	t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Dir = filepath.Join(t.TempDir(), "shop")
	must.Do(t, os.Mkdir(cmd.Dir, 0o777))
	cmd.Env = append(os.Environ(), "AERGO_HOME="+t.TempDir(), "AERGO_IDENTITY="+person, "NO_COLOR=1")
	terminal, err := pty.Start(cmd)
	must.Do(t, err)
	t.Cleanup(func() {
		must.Do(t, cmd.Process.Signal(os.Interrupt))
		must.Do(t, cmd.Wait())
		terminal.Close()
	})

	link := regexp.MustCompile(`http://\S+/(join#|open/)\S+`)
	for lines := bufio.NewScanner(terminal); lines.Scan(); {
		if found := link.FindString(lines.Text()); found != "" {
			go io.Copy(io.Discard, terminal)
			return found
		}
	}
	t.Fatal("the command has printed no link")
	return ""
}

// editInLibreOffice carries out commands of office.Edit, and has LibreOffice calculate and save the workbook.
func editInLibreOffice(t *testing.T, path string, commands ...string) {
	t.Helper()
	must.Do(t, office.Edit(path, commands...))
	folder := t.TempDir()
	cmd := exec.Command("soffice", "-env:UserInstallation=file://"+folder, "--headless", "--convert-to", "xlsx", "--outdir", folder, path)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("LibreOffice: %v\n%s", err, out)
	}
	must.Do(t, os.Rename(filepath.Join(folder, filepath.Base(path)), path))
}

// colleague is a person's browser on a host with the repository shop.
type colleague struct {
	*sheetDriver
	week *week
}

// openLink opens an invitation, whose page at once loads another, and waits for an element of the second.
func (c *colleague) openLink(link, selector string) {
	c.t.Helper()
	c.do(chromedp.Evaluate[chromedp.Void](fmt.Sprintf("void setTimeout(() => location.assign(%q))", link)))
	c.do(chromedp.WaitVisible(chromedp.CSS(selector)))
	c.wait(`document.readyState === "complete"`)
}

// goToHost follows links to one of the host's own pages.
func (c *colleague) goToHost(path string) {
	c.t.Helper()
	c.activate(`header a[href="/"]`)
	if path != "/" {
		c.activate(fmt.Sprintf("header a[href=%q]", path))
	}
}

func (c *colleague) goHome() {
	c.t.Helper()
	c.openRepository("shop")
}

func (c *colleague) openProducts() {
	c.t.Helper()
	c.goHome()
	c.activate(`.tables a[href*="table=Products"]`)
	c.waitForCursor(0, 0)
}

func (c *colleague) openTableMenu(item string) {
	c.t.Helper()
	c.click(".table-menu summary")
	c.activate(".table-menu " + item)
}

// commit commits the sheet's edits with the suggested message.
func (c *colleague) commit() {
	c.t.Helper()
	c.click("#review")
	c.waitFor(`$("#commit-message").value !== ""`, "true")
	c.click("#commit")
	c.waitFor(`!$("#pending").open`, "true")
}

func (c *colleague) shownLink() string { return c.evaluate(`document.querySelector("#link").value`) }

func (c *colleague) chooseFile(path string) {
	c.t.Helper()
	c.evaluate(`delete document.querySelector("#upload").dataset.state, ""`)
	c.do(chromedp.SetUploadFiles(chromedp.CSS("#file"), []string{path}))
	c.waitForPreview()
}

func (c *colleague) tick(label string) {
	c.t.Helper()
	c.do(chromedp.Click(chromedp.CSS(fmt.Sprintf("[aria-label=%q]", label))))
	c.waitForPreview()
}

func (c *colleague) waitForPreview() {
	c.t.Helper()
	c.wait(`document.querySelector("#upload").dataset.state === "ready"`)
}

// downloadTable saves what the open sheet's Download link gives, and returns the file's path.
func (c *colleague) downloadTable(name string) string {
	c.t.Helper()
	return c.downloadLink(`a[href*="/download"]`, name)
}

// downloadLink is like downloadTable for the first link of the Table menu that matches a selector.
func (c *colleague) downloadLink(selector, name string) string {
	c.t.Helper()
	data, err := base64.StdEncoding.DecodeString(c.await(`fetch(document.querySelector('.table-menu ` + selector + `').href)
		.then((answer) => answer.arrayBuffer()).then((data) => btoa(Array.from(new Uint8Array(data), (byte) => String.fromCharCode(byte)).join("")))`))
	must.Do(c.t, err)
	path := filepath.Join(c.t.TempDir(), name)
	must.Do(c.t, os.WriteFile(path, data, 0o666))
	return path
}
