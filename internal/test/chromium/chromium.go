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

// Host is a name of the loopback address in that browser. It treats the name as another machine without
// HTTPS.
const Host = "tables.test"

// Start starts a browser that exits when the test ends, and returns its context. It runs the program named,
// which callers take from AERGO_CHROMIUM, or else an installed Chromium or Chrome.
func Start(t *testing.T, named string) context.Context {
	t.Helper()
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(find(t, named)), chromedp.UserDataDir(t.TempDir()))
	options = append(options, chromedp.Flag("host-resolver-rules", "MAP "+Host+" 127.0.0.1"))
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
