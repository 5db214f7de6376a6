//go:build browser

// Package chromium starts a real browser for tests that check pages as users see them: `make interop
// SUITE=browser`.
//
// A test fails if no browser is installed.
package chromium

import (
	"context"
	"os"
	"os/exec"
	"testing"

	"github.com/chromedp/chromedp"
)

// Start starts a browser that exits when the test ends, and returns its context. It runs the program named,
// which callers take from AERGO_CHROMIUM, or else an installed Chromium or Chrome.
func Start(t *testing.T, named string) context.Context {
	t.Helper()
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(find(t, named)), chromedp.UserDataDir(t.TempDir()))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // Chromium has no sandbox for root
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
