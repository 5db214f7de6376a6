package main

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestShareThroughAStore(t *testing.T) {
	inStores(t, func(t *testing.T, ada *runner, store string) {
		ada.must("init")
		ada.must("put", "prices", "milk", "cents=99")
		ada.must("commit", "-m", "First")
		ada.must("share", store)

		ben := newRunner(t)
		variables := map[string]string{"AERGO_HOME": filepath.Join(ben.folder, "home"), "AERGO_IDENTITY": "ben"}
		ben.env.Getenv = func(name string) string { return variables[name] }
		ben.must("clone", store, "prices")
		ada.must("share", "add", "ben", strings.TrimSpace(ben.must("directory", "key")))

		ben.must("-C", "prices", "put", "prices", "eggs", "cents=250")
		ben.must("-C", "prices", "commit", "-m", "Second")
		ben.must("-C", "prices", "push")

		ada.must("share", "remove", "ben")
		ada.must("pull")
		if out := ada.must("get", "prices", "eggs", "cents"); out != "250\n" {
			t.Errorf("after ben's push: %q", out)
		}
	})
}
