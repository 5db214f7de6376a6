package localweb

import (
	"context"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// nodeAPI reports a network that has accepted a proposal.
type nodeAPI struct{ repo.API }

func (nodeAPI) Network(context.Context) (repo.NetworkInfo, error) {
	return repo.NetworkInfo{Running: true, Branches: []repo.NetworkBranch{{Name: "master"}, {Name: plumbing.ProposalsBranch}}}, nil
}

func (m *member) pageWithout(page, unwanted string, wants ...string) {
	m.t.Helper()
	if strings.Contains(m.page(page, "", http.StatusOK, wants...), unwanted) {
		m.t.Errorf("%s has %q", page, unwanted)
	}
}

func TestPagesOfANode(t *testing.T) {
	t.Parallel()
	ann, _ := newTeam(t)
	opts := ann.server.opts
	ann.signIn(ann.server.URL()).mustUpload("name=stock.csv", stockFile)
	ann.page("branches", "do=create&name=draft", http.StatusOK)
	ann.mustUpload("name=stock.csv", strings.Replace(stockFile, "50", "55", 1))

	var head object.Hash
	ann.useRepo(func(r repo.API) error {
		if _, err := r.RemoveRemote(t.Context(), repo.DefaultRemote); err != nil {
			return err
		}
		st, err := r.Status(t.Context())
		head = st.Head
		return err
	})
	ann.page("proposals", "from=draft&into=master&title=Ink", http.StatusOK)
	ann.page("sync", "", http.StatusOK, `id="share"`, "only on this computer")
	ann.page("sheet?table=stock", "", http.StatusOK, "Update from a file")
	ann.pageWithout("sheet?table=stock&branch="+head.String(), "Update from a file", "Download")

	folder := durable.Disk(filepath.Join(ann.folder, ".aergo"))
	config, err := plumbing.ReadConfig(folder)
	must.Do(t, err)
	config.Network = true
	must.Do(t, plumbing.WriteConfig(folder, config))

	opts.Guests, opts.GuestsAt = nil, ""
	opts.Edit = func(ctx context.Context, identity, command string, fn func(repo.API) error) error {
		return ann.edit(ctx, identity, command, func(r repo.API) error { return fn(nodeAPI{r}) })
	}
	ann.listen(opts)
	ann.signIn(ann.server.URL())
	ann.pageWithout("sync", "only on this computer", "nothing to sync")
	ann.pageWithout("sheet?table=stock", `id="share"`)
	ann.pageWithout("network", string(plumbing.ProposalsBranch), "master")
	ann.page("columns?table=stock", "do=drop&column=name", http.StatusOK, "Drop column name of stock?")
	ann.page("revert?rev=draft", "", http.StatusOK, "This changes 1 row")
}
