//go:build browser

// Package chromium starts a real browser for tests that read pages as people see them:
// `make interop SUITE=browser`.
//
// It refuses to go on without one.
package chromium

import (
	"context"
	"os"
	"os/exec"
	"testing"

	"github.com/chromedp/chromedp"
)

// Start returns the context of a browser, which ends with the test: the program that AERGO_CHROMIUM names, or
// else Debian's chromium or its like.
func Start(t *testing.T, named string) context.Context {
	t.Helper()
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(find(t, named)), chromedp.UserDataDir(t.TempDir()))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // it refuses to have one for root
	}
	allocator, stop := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(stop)
	ctx, cancel := chromedp.NewContext(allocator)
	t.Cleanup(cancel)
	return ctx
}

func find(t *testing.T, named string) string {
	t.Helper()
	for _, name := range []string{named, "chromium", "chromium-browser", "google-chrome"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	t.Fatal("no chromium is installed, and AERGO_CHROMIUM names none")
	return ""
}
