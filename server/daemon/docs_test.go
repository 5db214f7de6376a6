package daemon

import (
	"os"
	"regexp"
	"slices"
	"testing"

	"aergo/internal/test/must"
	"aergo/server/daemon/service"
	"aergo/server/quota"
)

// docs/operating/daemon.md lists the metrics that there are, and no others.
func TestDocumentedMetrics(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../docs/operating/daemon.md")
	must.Do(t, err)
	var documented []string
	for _, m := range regexp.MustCompile("`(aergo_\\w+)`").FindAllSubmatch(text, -1) {
		documented = append(documented, string(m[1]))
	}
	w := newWorld(t)
	w.init("a")
	d := w.start(func(o *Options) { service.Find[*quota.Service](o.Settings.Services).Host = "1GB" })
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
	families, err := metrics.registry.Gather()
	must.Do(t, err)
	var there []string
	for _, f := range families {
		if name := f.GetName(); regexp.MustCompile("^aergo_").MatchString(name) {
			there = append(there, name)
		}
	}
	slices.Sort(documented)
	if !slices.Equal(documented, there) {
		t.Errorf("documented are\n%v\nthere are\n%v", documented, there)
	}
}
