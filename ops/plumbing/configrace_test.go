package plumbing_test

import (
	"testing"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/plumbing"
)

// overtaken calls meanwhile once, after it has opened the configuration for a reader.
type overtaken struct {
	billy.Filesystem
	meanwhile func()
}

func (o *overtaken) Open(name string) (billy.File, error) {
	f, err := o.Filesystem.Open(name)
	if fn := o.meanwhile; fn != nil && name == plumbing.ConfigFile {
		o.meanwhile = nil
		fn()
	}
	return f, err
}

func TestASlowReaderDoesNotBringBackAnOlderConfiguration(t *testing.T) {
	r := repotest.New(t)
	in := r.Inside()
	in.FS = &overtaken{in.FS, func() { must.Do(t, r.AddRemote(t.Context(), "hub", "aergo://127.0.0.1:1/shop")) }}
	must.Do(t, in.RefreshConfig())
	if in.Config().Remotes["hub"] == "" {
		t.Error("the reader has undone the writer's change")
	}
}
