package daemon

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"aergo/bridge/fetchers"
	"aergo/contract/link"
	"aergo/internal/test/must"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/server/daemon/service"
	"aergo/server/quota"
	"aergo/server/relayer"
)

// initWithStuckLink creates a repository with a link to a ledger that has been deleted.
func (w *world) initWithStuckLink(name string) {
	folder, other := w.init(name), filepath.Dir(w.init("gone"))
	opts, err := w.options(folder)
	must.Do(w.t, err)
	opts.OpenPath = func(_ context.Context, path string) (*repo.Repo, error) {
		return repo.Open(durable.Disk(filepath.Join(path, repositoryFolder)), opts)
	}
	r, err := repo.Open(durable.Disk(folder), opts)
	must.Do(w.t, err)

	c := fetchers.Client(r, opts)
	_, err = c.Add(w.t.Context(), &link.Link{Name: "gone", Address: other})
	must.Do(w.t, errors.Join(err, c.Close(), r.Close(), os.RemoveAll(other)))
}

// docs/operating/daemon.md lists exactly the metrics that the daemon exports.
func TestDocumentedMetricsMatchExportedMetrics(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../docs/operating/daemon.md")
	must.Do(t, err)
	var documented []string
	for _, m := range regexp.MustCompile("`(aergo_\\w+)`").FindAllSubmatch(text, -1) {
		documented = append(documented, string(m[1]))
	}
	w := newWorld(t)
	w.initWithStuckLink("a")
	d := w.start(func(o *Options) {
		service.Find[*quota.Service](o.Settings.Services).Host = "1GB"
		service.Find[*relayer.Service](o.Settings.Services).Repositories = []string{"a"}
	})
	_, err = w.clone(d, "ada", "a")
	must.Do(t, err)
	metrics := d.metrics
	metrics.merges.WithLabelValues("ok")
	metrics.submissions.WithLabelValues("ok")
	metrics.calls.WithLabelValues("Status", "ok")
	metrics.requests.WithLabelValues("log", "200")
	metrics.statements.WithLabelValues("SELECT", "ok")
	metrics.denials.WithLabelValues("read")
	metrics.bytes.WithLabelValues("sent")
	metrics.conversations.WithLabelValues("ok")
	var there []string
	must.Become(t, "the link is diagnosed", func() bool {
		families, err := metrics.registry.Gather()
		must.Do(t, err)
		there = nil
		for _, f := range families {
			if strings.HasPrefix(f.GetName(), "aergo_") {
				there = append(there, f.GetName())
			}
		}
		return slices.Contains(there, "aergo_link_trouble")
	})
	slices.Sort(documented)
	if !slices.Equal(documented, there) {
		t.Errorf("documented are\n%v\nthere are\n%v", documented, there)
	}
}
