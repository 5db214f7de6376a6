package localweb

import (
	"cmp"
	"context"
	"encoding/json"
	"html"
	"mime"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/local"
	"aergo/repo/object"
	"aergo/server/workspace"
	"aergo/worktree"
)

// member is a person with a clone on disk, for which aergo web runs.
type member struct {
	t      *testing.T
	user   local.User
	folder string
	server *Server
	client *http.Client
	host   string
}

// newTeam returns Ann and Ben, who have cloned an empty repository in a shared folder. Ann has a guest.
func newTeam(t *testing.T) (ann, ben *member) {
	t.Helper()
	root := t.TempDir()
	newMember := func(name string) *member {
		user := local.User{Home: filepath.Join(root, name), Identity: name}
		return &member{t: t, user: user, folder: filepath.Join(root, name, "shop")}
	}
	ann, ben = newMember("ann"), newMember("ben")

	hub, err := local.Init(t.Context(), filepath.Join(root, "hub"), ann.user)
	must.Do(t, err)
	key, err := ben.user.Key(t.Context())
	must.Do(t, err)
	added := repotest.Added("ben")
	added.Add.Key = key.Public()
	_, err = hub.ChangeDirectory(t.Context(),
		repo.DirectoryChange{Changes: []directory.Change{added, repotest.Granted("ben", "*", directory.Write)}})
	must.Do(t, err)
	must.Do(t, hub.Close())

	for _, m := range []*member{ann, ben} {
		r, _, err := local.Clone(t.Context(), m.folder, m.user, repo.CloneRequest{From: filepath.Join(root, "hub")})
		must.Do(t, err)
		must.Do(t, r.Close())
		m.serve()
	}
	return ann, ben
}

func (m *member) edit(ctx context.Context, identity, command string, fn func(repo.API) error) error {
	user := m.user
	user.Identity = identity
	user.Verb, user.Whole = cmp.Or(command, "web"), command != ""
	r, err := local.Open(ctx, m.folder, user)
	if err != nil {
		return err
	}
	defer r.Close()
	return fn(r)
}

// useRepo calls fn with the member's repository, as a command in a terminal would.
func (m *member) useRepo(fn func(r repo.API) error) {
	m.t.Helper()
	must.Do(m.t, m.edit(m.t.Context(), m.user.Identity, "", fn))
}

func (m *member) serve() { m.listen(m.options()) }

func (m *member) options() Options {
	own := filepath.Join(m.folder, ".aergo")
	key, err := m.user.Key(m.t.Context())
	must.Do(m.t, err)
	return Options{
		Name: "shop", Owner: object.Identity{Key: key.Public(), Name: m.user.Identity}, Edit: m.edit,
		Guests: []string{"Gus"}, GuestsAt: "127.0.0.1",
		Open: func(context.Context) (*repo.Repo, error) {
			return repo.OpenDamaged(durable.Disk(own), m.user.Options(own))
		},
		Clone: workspace.Clone{
			Folder: own, Describe: func(context.Context, repo.API, []worktree.StageResult) string { return "Update" },
		},
		Committed: func(ctx context.Context, r repo.API) {
			if files, err := worktree.Open(r, own, "test"); err == nil {
				defer files.Close()
				_, _ = files.Update(ctx, worktree.Cause{}) // the tests check the files
			}
		},
	}
}

func (m *member) listen(opts Options) {
	server, err := Listen(m.t.Context(), opts)
	must.Do(m.t, err)
	m.server, m.host = server, server.host()

	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(ctx) }()
	m.t.Cleanup(func() {
		stop()
		<-ended
	})
}

func (m *member) signIn(address string) *member {
	m.t.Helper()
	at, err := url.Parse(address)
	must.Do(m.t, err)
	m.client, m.host = newCookieClient(m.t), at.Host
	m.send(http.MethodGet, at.Path, "")
	return m
}

func (m *member) send(method, path, body string, header ...string) (int, string) {
	m.t.Helper()
	req, err := http.NewRequestWithContext(m.t.Context(), method, "http://"+m.host+path, strings.NewReader(body))
	must.Do(m.t, err)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if len(header) > 0 {
		req.Header.Set(header[0], header[1])
	}
	status, text := doRequest(m.t, m.client, req)
	return status, html.UnescapeString(text)
}

// page posts form to a page, or gets the page if form is empty. It checks the response's status, checks that
// it contains all of wants, and returns its text.
func (m *member) page(page, form string, status int, wants ...string) string {
	m.t.Helper()
	method := http.MethodPost
	if form == "" {
		method = http.MethodGet
	}
	got, text := m.send(method, "/r/shop/-/"+page, form)
	_, main, _ := strings.Cut(text, "</header>")
	if got != status {
		m.t.Fatalf("%s %s: status %d, want %d\n%s", page, form, got, status, cmp.Or(main, text))
	}
	for _, want := range wants {
		if !strings.Contains(text, want) {
			m.t.Fatalf("%s %s: no %q in\n%s", page, form, want, cmp.Or(main, text))
		}
	}
	return text
}

const uploadRoute = "/api/v1/repositories/shop/-/table-file?"

// upload previews a file and then commits it. It returns the preview's response if that fails, and otherwise
// the commit's.
func (m *member) upload(query, content string) (int, string) {
	m.t.Helper()
	status, text := m.send(http.MethodPost, uploadRoute+query, content)
	if status != http.StatusOK {
		return status, text
	}
	var preview struct{ Head string }
	must.Do(m.t, json.Unmarshal([]byte(text), &preview))
	return m.send(http.MethodPost, uploadRoute+query+"&head="+preview.Head, content)
}

// mustUpload shares a workbook whole, unless the query says otherwise.
func (m *member) mustUpload(query, content string) {
	m.t.Helper()
	if !strings.Contains(query, "share=") {
		query += "&share=workbook"
	}
	if status, text := m.upload(query, content); status != http.StatusOK {
		m.t.Fatalf("upload %s: %d %s", query, status, text)
	}
}

func (m *member) sync(wants ...string) {
	m.t.Helper()
	m.page("sync", "do=sync&branch=master", http.StatusOK, wants...)
}

func (m *member) wantFile(name, want string) {
	m.t.Helper()
	got, err := os.ReadFile(filepath.Join(m.folder, name))
	if err != nil || string(got) != want {
		m.t.Fatalf("%s is %q, %v; want %q", name, got, err, want)
	}
}

func (m *member) save(name, content string) {
	m.t.Helper()
	must.Do(m.t, os.WriteFile(filepath.Join(m.folder, name), []byte(content), 0o600))
}

// shownConflict returns the URL-encoded form field that identifies the first conflict on the conflicts page.
func (m *member) shownConflict(wants ...string) string {
	m.t.Helper()
	id := regexp.MustCompile(`name="conflict" value="([^"]+)"`).FindStringSubmatch(m.page("conflicts", "", http.StatusOK, wants...))
	return "conflict=" + id[1]
}

const stockFile = "id;name;price\n2;Pen;20\n1;Ink;50\n"

func teamWithStock(t *testing.T) (ann, ben *member) {
	t.Helper()
	ann, ben = newTeam(t)
	ann.signIn(ann.server.URL()).mustUpload("name=stock.csv", stockFile)
	ann.page("sync", "", http.StatusOK, "1 commit ahead")
	ann.sync("Pushed")
	ben.signIn(ben.server.URL()).sync("Pulled", "Updated stock.csv")
	return ann, ben
}

func TestUploadsKeepOthersChanges(t *testing.T) {
	t.Parallel()
	ann, ben := teamWithStock(t)
	ben.wantFile("stock.csv", stockFile)
	if got := ann.page("download?table=stock", "", http.StatusOK); got != stockFile {
		t.Fatalf("the download is %q", got)
	}

	ben.save("stock.csv", strings.Replace(stockFile, "50", "55", 1))
	if status, text := ben.upload("name=stock.csv", stockFile); status != http.StatusConflict || !strings.Contains(text, "uncommitted edits") {
		t.Errorf("an upload over an edited working file: %d %s", status, text)
	}
	ben.page("commit", "", http.StatusOK, "1 changed")
	ben.page("commit", "message=Ink", http.StatusOK, "only on this computer")
	ben.sync("Pushed")
	ann.sync("Pulled")

	if status, text := ann.upload("name=stock.csv", strings.Replace(stockFile, "50", "51", 1)); status != http.StatusConflict {
		t.Errorf("an upload that changes the same cell: %d %s", status, text)
	}
	ann.mustUpload("name=stock.csv", strings.Replace(stockFile, "20", "21", 1))
	ann.wantFile("stock.csv", "id;name;price\n2;Pen;21\n1;Ink;55\n")

	ann.useRepo(func(r repo.API) error { _, err := r.Undo(t.Context()); return err })
	ann.page("download?table=stock", "", http.StatusOK, "Pen;20")
	ann.page("commit", "", http.StatusOK, "Nothing to commit")

	ann.mustUpload(`name=zip.csv&key=["town"]&types={"code":"text"}`, "code,town\n1,A\n2,B\n")
	ann.page("columns?table=zip", "", http.StatusOK, `<b>code</b> <span class="note">Text</span> </summary>`)
	for query, want := range map[string]int{
		"name=../x.csv": 400, "name=.x.csv": 400, "name=x.exe": 400, "name=x.csv&table=aergo-files": 403, "name=x.csv&head=00": 409,
		"name=x.csv&key=1": 400, "name=x.csv&header_row=0": 400,
	} {
		if status, text := ann.send(http.MethodPost, uploadRoute+query, stockFile); status != want || strings.Contains(text, "aergo add") {
			t.Errorf("%s: %d %s", query, status, text)
		}
	}

	ann.mustUpload("name=stock.json&table="+url.QueryEscape(`ä"; x=y`), `[{"id":1}]`)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet,
		"http://"+ann.host+uploadRoute+"format=csv&table="+url.QueryEscape(`ä"; x=y`), nil)
	must.Do(t, err)
	answer, err := ann.client.Do(req)
	must.Do(t, err)
	defer answer.Body.Close()
	if _, params, _ := mime.ParseMediaType(answer.Header.Get("Content-Disposition")); params["filename"] != "ä_; x=y.csv" || len(params) != 1 {
		t.Errorf("the file is called %q", params)
	}
}

func TestConflictsAreResolvedAsShown(t *testing.T) {
	t.Parallel()
	ann, ben := teamWithStock(t)
	ann.save("stock.csv", "id;name;price\n2;Pen;24\n1;Ink;50\n3;Cap;1\n")
	ben.save("stock.csv", "id;name;price\n2;Pen;15\n1;Ink;50\n3;Nib;2\n")
	ben.sync("Pushed")
	ann.sync("unresolved conflict")
	old := ann.shownConflict("name: Pen", "24", "15", "ben", "Keep both rows")

	ben.save("stock.csv", "id;name;price\n2;Pen;16\n1;Ink;50\n3;Nib;2\n")
	ben.page("commit", "message=Again", http.StatusOK)
	ben.useRepo(func(r repo.API) error { _, err := r.Push(t.Context(), repo.PushRequest{}); return err })
	ann.sync("Pulled")
	ann.page("conflicts", old+"&choice=theirs", http.StatusConflict, "your choice was not applied", "16")
	ann.page("conflicts", ann.shownConflict()+"&choice=theirs", http.StatusOK, "Committed")
	ann.page("conflicts", ann.shownConflict()+"&choice=both", http.StatusOK, "No conflicts")
	ann.page("download?table=stock", "", http.StatusOK, "Pen;16", "Cap;1", "Nib;2")

	ann.page("branches", "do=create&name=side", http.StatusOK)
	ann.page("columns?table=stock", "do=rename&column=price&name=cost", http.StatusOK, "Rename column price")
	ann.page("branches", "do=switch&name=master", http.StatusOK)
	ann.page("columns?table=stock", "do=rename&column=price&name=net", http.StatusOK)
	ann.page("branches?branch=side", "do=merge&name=master", http.StatusOK, "Name the column cost", "Name the column net")
	ann.page("branches", "do=switch&name=side", http.StatusOK)
	ann.page("excluded", "", http.StatusOK, "Columns of stock")
	ann.page("conflicts", ann.shownConflict()+"&choice=theirs", http.StatusOK, "No conflicts")

	ann.page("columns?table=stock", "do=add&name=net&type=text", http.StatusConflict, "already has a column")
	ann.page("columns?table=stock", "do=drop&column=price", http.StatusConflict, "has no column")
	ann.page("columns?table=stock", "do=drop&column=net&sure=true", http.StatusOK)
	ann.page("revert?rev=side", "message=Back", http.StatusOK, "Back", "Only on this computer")
	ann.page("download?table=stock", "", http.StatusOK, "id;name;net", "Pen;16")
}

func TestChangesAreGuarded(t *testing.T) {
	t.Parallel()
	ann, _ := teamWithStock(t)
	guest := (&member{t: t}).signIn(ann.server.Guests()[0].URL)
	onBranch := map[string]string{
		"/r/shop/-/columns?table=stock": "do=add&name=x&type=text", "/r/shop/-/revert?rev=master": "message=x",
		"/r/shop/-/commit": "message=x", uploadRoute + "name=x.csv": stockFile, "/r/shop/-/branches": "do=merge&name=master",
		"/r/shop/-/new-table": "name=x&key=id&type=text", "/r/shop/-/columns?table=stock&branch=master": "do=delete-table&sure=on",
	}
	refuse := func(m *member, routes map[string]string, code string, header ...string) {
		t.Helper()
		for path, body := range routes {
			status, text := m.send(http.MethodPost, path, body, header...)
			if status != http.StatusForbidden || !strings.Contains(text, code) {
				t.Errorf("%s %s: %d, want 403 with %q", path, body, status, code)
			}
		}
	}
	refuse(guest, onBranch, "")
	refuse(ann, onBranch, "another site", "Sec-Fetch-Site", "cross-site")
	for _, form := range []string{"do=sync&branch=master", "do=fetch", "do=connect&address=" + ann.folder,
		"do=publish&address=" + ann.folder} {
		guest.page("sync", form, http.StatusForbidden, "only the owner")
	}
	guest.page("branches", "do=switch&name=master", http.StatusForbidden)
	guest.page("branches", "do=create&name=x", http.StatusForbidden)
	if text := guest.page("branches", "", http.StatusOK); strings.Contains(text, "origin") {
		t.Error("a guest sees the remote")
	}

	ann.page("sync", "do=sync&branch=other", http.StatusConflict, "another branch")
	ann.page("commit", "message="+strings.Repeat("x", 65<<10), http.StatusRequestEntityTooLarge)
	ann.useRepo(func(r repo.API) error { _, err := r.RemoveRemote(t.Context(), "origin"); return err })
	ann.page("sync", "do=connect&address=hub", http.StatusBadRequest, "full path")
	ann.page("sync", "do=connect&address="+t.TempDir(), http.StatusNotFound, "Share this repository")
	ann.page("sync", "do=connect&address="+filepath.Join(ann.folder, "..", "..", "hub"), http.StatusOK, "0 commits ahead")

	ann.useRepo(func(r repo.API) error {
		_, err := r.ApplyLines(t.Context(), strings.NewReader(`{"op":"put","table":"stock","key":1,"fields":{"price":1}}`))
		return err
	})
	ann.page("columns?table=stock", "do=add&name=x&type=text", http.StatusConflict, "uncommitted changes")
	ann.page("commit", "message=Cheap", http.StatusOK, "Cheap")

	ann.useRepo(func(r repo.API) error {
		_, err := r.SetRule(t.Context(), proposal.RuleRequest{Branch: "master", Approvals: 1})
		return err
	})
	refuse(ann, onBranch, "a branch of your own")
}

func TestUploadsInAnotherFormatAddToCounters(t *testing.T) {
	t.Parallel()
	ann, ben := teamWithStock(t)
	ann.useRepo(func(r repo.API) error {
		_, err := r.ChangeSchema(t.Context(), repo.SchemaChange{Table: "stock", Counters: []string{"price"}})
		return err
	})
	ann.page("commit", "message=Count", http.StatusOK)
	ann.sync("Pushed")
	ben.sync("Pulled")

	for m, price := range map[*member]string{ann: "23", ben: "25"} {
		m.page("download?table=stock", "", http.StatusOK)
		file := `[{"id":1,"name":"Ink","price":50},{"id":2,"name":"Pen","price":` + price + `}]`
		m.mustUpload("name=stock.json&table=stock", file)
		m.upload("name=stock.json&table=stock", file) // the same file again adds nothing
	}
	ann.sync("Pushed")
	ben.sync("Pushed")
	ben.wantFile("stock.csv", "id;name;price\n2;Pen;28\n1;Ink;50\n")
}

func TestGuestsSignWithTheirOwnKeys(t *testing.T) {
	t.Parallel()
	ann, ben := teamWithStock(t)
	ann.save("stock.csv", "id;name;price\n2;Pen;20\n1;Ink;51\n")
	ben.save("stock.csv", "id;name;price\n2;Pen;20\n1;Ink;52\n")
	ben.sync("Pushed")
	ann.sync("unresolved conflict")

	guest := (&member{t: t}).signIn(ann.server.Guests()[0].URL)
	guest.page("conflicts", ann.shownConflict()+"&choice=theirs", http.StatusOK, "No conflicts")
	ann.useRepo(func(r repo.API) error {
		err := r.Log(t.Context(), "", 1, func(b repo.Block) error {
			if author := b.Batches[0].Author; author.Name != "guest.gus" || author.Key == b.Producer.Key {
				t.Errorf("%s has signed the guest's choice", author.Name)
			}
			return nil
		})
		return err
	})
	ann.sync("Pushed")
}
