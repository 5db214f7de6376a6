//go:build browser

package localweb

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"

	"aergo/internal/test/must"
)

// hands is somebody at a sheet, with a keyboard and a mouse, or with fingers.
type hands struct {
	*worker
	width int64
	axe   string // the library's source, if the pages are to be audited
}

// The widths of a phone and of a desk.
const phone, desk = 390, 1280

// sit opens an address in a window of a width. A phone has dark colours, so that both are seen.
func (w *worker) sit(width int64, address string) *hands {
	w.t.Helper()
	h := &hands{worker: w, width: width}
	if width == phone {
		h.do(chromedp.EmulateViewport(width, 760, chromedp.EmulateMobile, chromedp.EmulateTouch))
		dark := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: "dark"}}}
		_, err := chromedp.Call(h.ctx, emulation.SetEmulatedMedia, dark)
		must.Do(w.t, err)
	} else {
		h.do(chromedp.EmulateViewport(width, 720))
	}
	if library := os.Getenv("AERGO_AXE"); library != "" {
		source, err := os.ReadFile(library)
		must.Do(w.t, err)
		h.axe = string(source)
	}

	w.lead(chromedp.Navigate(address))
	return h
}

func (h *hands) do(actions ...chromedp.Action[chromedp.Void]) {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(h.ctx, timeout)
	defer cancel()
	must.Do(h.t, chromedp.Do(ctx, actions...))
}

// await evaluates an expression whose value may be a promise of a text.
func (h *hands) await(expression string) string {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(h.ctx, timeout)
	defer cancel()
	out, err := chromedp.Run(ctx, chromedp.Evaluate[string](expression, chromedp.EvalAwaitPromise))
	must.Do(h.t, err)
	return out + h.evaluate(`""`)
}

// until waits until the sheet is at rest, and an expression has a value.
func (h *hands) until(expression, want string) {
	h.t.Helper()
	got := h.await(fmt.Sprintf(`(async () => {
		const $ = (selector) => document.querySelector(selector), end = Date.now() + 30000;
		for (;;) {
			const got = String(%s);
			if (got === %q && $("#sheet")?.dataset.state === "ready" || Date.now() > end) return got;
			await new Promise((resolve) => setTimeout(resolve, 10));
		}
	})()`, expression, want))
	if got != want {
		h.look("failure")
		h.t.Fatalf("%s is %q, want %q", expression, got, want)
	}
}

// says waits until an element that can be seen has a text in it.
func (h *hands) says(selector, text string) {
	h.t.Helper()
	h.until(fmt.Sprintf(`$(%[1]q)?.checkVisibility() && ($(%[1]q).textContent.includes(%q) || $(%[1]q).textContent)`, selector, text), "true")
}

// row waits until a row has these cells, joined by bars.
func (h *hands) row(index int, want string) {
	h.t.Helper()
	h.until(fmt.Sprintf(`[...document.querySelectorAll("[id^=cell-%d-]")].map((e) => e.textContent).join("|")`, index), want)
}

func (h *hands) cursorAt(row, column int) {
	h.t.Helper()
	h.until(`$(".cursor")?.id`, cell(row, column)[1:])
}

func cell(row, column int) string { return fmt.Sprintf("#cell-%d-%d", row, column) }

func (h *hands) middle(selector string) (x, y float64) {
	h.t.Helper()
	h.until(fmt.Sprintf(`$(%q)?.checkVisibility()`, selector), "true")
	at := h.evaluate(fmt.Sprintf(`{
		const e = document.querySelector(%q);
		e.scrollIntoView({ block: "nearest", inline: "nearest" });
		const box = e.getBoundingClientRect();
		(box.x + box.width / 2) + " " + (box.y + box.height / 2)
	}`, selector))
	_, err := fmt.Sscan(at, &x, &y)
	must.Do(h.t, err)
	return x, y
}

// click clicks on an element, or taps it on a phone.
func (h *hands) click(selector string) {
	h.t.Helper()
	if x, y := h.middle(selector); h.width == phone {
		h.do(chromedp.TapXY(x, y))
	} else {
		h.do(chromedp.MouseClickXY(x, y))
	}
}

// open opens the editor of a cell by a double click, or by two taps.
func (h *hands) open(row, column int) {
	h.t.Helper()
	h.click(cell(row, column))
	h.cursorAt(row, column)
	if x, y := h.middle(cell(row, column)); h.width == phone {
		h.do(chromedp.TapXY(x, y))
	} else {
		h.do(chromedp.MouseClickXY(x, y, chromedp.ClickCount(2)))
	}
	h.until(`document.activeElement.id`, "editor")
}

func (h *hands) drag(from, to string) {
	h.t.Helper()
	x, y := h.middle(from)
	toX, toY := h.middle(to)
	h.do(chromedp.MouseEvent(chromedp.MousePressed, x, y, chromedp.ButtonLeft, chromedp.ClickCount(1)),
		chromedp.MouseEvent(chromedp.MouseMoved, toX, toY, chromedp.ButtonLeft),
		chromedp.MouseEvent(chromedp.MouseReleased, toX, toY, chromedp.ButtonLeft, chromedp.ClickCount(1)))
}

// press presses keys such as Enter or Ctrl+z, and types whatever names no key. As on a keyboard, a key's
// letter comes with it, so that a page can hold that back.
func (h *hands) press(keys ...string) {
	h.t.Helper()
	codes := map[string]int64{
		"Backspace": 8, "Tab": 9, "Enter": 13, "Escape": 27, "Space": 32, "PageDown": 34, "End": 35, "Home": 36,
		"ArrowLeft": 37, "ArrowUp": 38, "ArrowRight": 39, "ArrowDown": 40, "Delete": 46, "F2": 113,
	}
	for _, name := range keys {
		name, control := strings.CutPrefix(name, "Ctrl+")
		name, shift := strings.CutPrefix(name, "Shift+")
		key := input.DispatchKeyEventParams{Key: name, WindowsVirtualKeyCode: codes[name]}
		if shift {
			key.Modifiers |= int64(chromedp.ModifierShift)
		}

		switch {
		case control:
			key.Modifiers |= int64(chromedp.ModifierCtrl)
			if len(name) == 1 {
				key.WindowsVirtualKeyCode = int64(strings.ToUpper(name)[0])
			}
		case name == "Enter":
			key.Text = "\r"
		case name == "Space":
			key.Key, key.Text = " ", " "
		case codes[name] == 0:
			for _, letter := range name {
				h.strike(input.DispatchKeyEventParams{Key: string(letter), Text: string(letter)})
			}
			continue
		}
		h.strike(key)
	}
}

func (h *hands) strike(key input.DispatchKeyEventParams) {
	h.t.Helper()
	for _, key.Type = range []input.DispatchKeyEventType{input.DispatchKeyEventTypeKeyDown, input.DispatchKeyEventTypeKeyUp} {
		_, err := chromedp.Call(h.ctx, input.DispatchKeyEvent, key)
		must.Do(h.t, err)
	}
}

// elsewhere does something with the clipboard in a field of its own, as another program would, and returns
// what that holds.
func (h *hands) elsewhere(text, key string) string {
	h.t.Helper()
	h.evaluate(fmt.Sprintf(`window.other = document.body.appendChild(document.createElement("textarea")); other.value = %q; other.select(); other.focus(); ""`, text))
	h.press(key)
	return h.evaluate(`other.remove(), document.querySelector("#grid").focus(), other.value`)
}

// look leaves a picture, and audits the page.
func (h *hands) look(name string) {
	h.t.Helper()
	if folder := os.Getenv("AERGO_SCREENSHOTS"); folder != "" {
		data, err := chromedp.Run(h.ctx, chromedp.CaptureScreenshot())
		must.Do(h.t, err)
		must.Do(h.t, os.WriteFile(filepath.Join(folder, fmt.Sprintf("sheet-%s-%d.png", name, h.width)), data, 0o666))
	}
	h.audit(name)
}

// audit fails if the page is wider than its window, or if axe-core finds a fault in it.
func (h *hands) audit(name string) {
	h.t.Helper()
	if got := h.evaluate(`String(document.documentElement.scrollWidth)`); got != fmt.Sprint(h.width) {
		h.t.Errorf("%s is %s wide in a window of %d", name, got, h.width)
	}
	if h.axe == "" {
		return
	}

	h.evaluate("if (!window.axe) {" + h.axe + "\n}; ''")
	found := h.await(`axe.run().then(({ violations }) => violations.flatMap((v) => v.nodes.map((n) => v.id + " " + n.target + " " + n.failureSummary)).join("\n"))`)
	if found != "" {
		h.t.Errorf("%s at %d:\n%s", name, h.width, found)
	}
}

// atBothWidths tells a story at a desk and on a phone, in one browser.
func atBothWidths(t *testing.T, story func(w *worker, width int64)) {
	w := newWorker(t)
	for _, width := range []int64{desk, phone} {
		story(w, width)
	}
}
