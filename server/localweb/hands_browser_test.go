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

// sheetDriver operates a sheet in the browser, with keyboard and mouse or by touch.
type sheetDriver struct {
	*browser
	width int64
	axe   string // source of axe-core; empty skips the audits
}

// The window widths of a phone and of a desktop, in pixels.
const phone, desktop = 390, 1280

// openWindow opens address in a window of the given width. The phone uses the dark color scheme, so that the
// tests cover both schemes.
func (w *browser) openWindow(width int64, address string) *sheetDriver {
	w.t.Helper()
	h := &sheetDriver{browser: w, width: width}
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

	w.navigateBy(chromedp.Navigate(address))
	return h
}

func (h *sheetDriver) do(actions ...chromedp.Action[chromedp.Void]) {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(h.ctx, timeout)
	defer cancel()
	must.Do(h.t, chromedp.Do(ctx, actions...))
}

// await evaluates a JavaScript expression that yields a string or a promise of a string.
func (h *sheetDriver) await(expression string) string {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(h.ctx, timeout)
	defer cancel()
	out, err := chromedp.Run(ctx, chromedp.Evaluate[string](expression, chromedp.EvalAwaitPromise))
	must.Do(h.t, err)
	return out + h.evaluate(`""`)
}

// waitFor waits until the sheet is idle and a JavaScript expression has the value want.
func (h *sheetDriver) waitFor(expression, want string) {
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
		h.screenshotAndAudit("failure")
		h.t.Fatalf("%s is %q, want %q", expression, got, want)
	}
}

// waitForText waits until an element is visible and contains text.
func (h *sheetDriver) waitForText(selector, text string) {
	h.t.Helper()
	h.waitFor(fmt.Sprintf(`$(%[1]q)?.checkVisibility() && ($(%[1]q).textContent.includes(%q) || $(%[1]q).textContent)`, selector, text), "true")
}

// waitForRow waits until the cells of a row, joined by "|", equal want.
func (h *sheetDriver) waitForRow(index int, want string) {
	h.t.Helper()
	h.waitFor(fmt.Sprintf(`[...document.querySelectorAll("[id^=cell-%d-]")].map((e) => e.textContent).join("|")`, index), want)
}

func (h *sheetDriver) waitForCursor(row, column int) {
	h.t.Helper()
	h.waitFor(`$(".cursor")?.id`, cell(row, column)[1:])
}

func cell(row, column int) string { return fmt.Sprintf("#cell-%d-%d", row, column) }

func (h *sheetDriver) middle(selector string) (x, y float64) {
	h.t.Helper()
	h.waitFor(fmt.Sprintf(`$(%q)?.checkVisibility()`, selector), "true")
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

// click clicks on an element, or taps it on a phone. There it first unfolds the tools, if the element is one.
func (h *sheetDriver) click(selector string) {
	h.t.Helper()
	isFolded := fmt.Sprintf(`String(document.querySelector(%q)?.closest("#tools")?.checkVisibility() === false)`, selector)
	if h.evaluate(isFolded) == "true" {
		h.click("#show-tools")
	}
	if x, y := h.middle(selector); h.width == phone {
		h.do(chromedp.TapXY(x, y))
	} else {
		h.do(chromedp.MouseClickXY(x, y))
	}
}

// selectCell puts the cursor on a cell. On a phone, it closes the card that the tap has opened.
func (h *sheetDriver) selectCell(row, column int) {
	h.t.Helper()
	h.click(cell(row, column))
	h.waitForCursor(row, column)
	if h.evaluate(`String(document.querySelector("#card").open)`) == "true" {
		h.closeCard()
	}
}

func (h *sheetDriver) closeCard() {
	h.t.Helper()
	h.click("#card-done")
	h.waitFor(`$("#card").open`, "false")
}

// openEditor opens the editor of a cell with a double click, or with a phone's keyboard.
func (h *sheetDriver) openEditor(row, column int) {
	h.t.Helper()
	h.selectCell(row, column)
	if x, y := h.middle(cell(row, column)); h.width == phone {
		h.press("F2")
	} else {
		h.do(chromedp.MouseClickXY(x, y, chromedp.ClickCount(2)))
	}
	h.waitFor(`document.activeElement.id`, "editor")
}

func (h *sheetDriver) drag(from, to string) {
	h.t.Helper()
	x, y := h.middle(from)
	toX, toY := h.middle(to)
	h.do(chromedp.MouseEvent(chromedp.MousePressed, x, y, chromedp.ButtonLeft, chromedp.ClickCount(1)),
		chromedp.MouseEvent(chromedp.MouseMoved, toX, toY, chromedp.ButtonLeft),
		chromedp.MouseEvent(chromedp.MouseReleased, toX, toY, chromedp.ButtonLeft, chromedp.ClickCount(1)))
}

// press presses named keys such as Enter or Ctrl+z, and types any other argument as text. As with a real
// keyboard, the character is part of the key event, so that a page can suppress it.
func (h *sheetDriver) press(keys ...string) {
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
				h.pressKey(input.DispatchKeyEventParams{Key: string(letter), Text: string(letter)})
			}
			continue
		}
		h.pressKey(key)
	}
}

func (h *sheetDriver) pressKey(key input.DispatchKeyEventParams) {
	h.t.Helper()
	for _, key.Type = range []input.DispatchKeyEventType{input.DispatchKeyEventTypeKeyDown, input.DispatchKeyEventTypeKeyUp} {
		_, err := chromedp.Call(h.ctx, input.DispatchKeyEvent, key)
		must.Do(h.t, err)
	}
}

// pressInOtherField simulates another program's use of the clipboard. It selects text in a temporary field,
// presses key there, and returns the field's resulting content.
func (h *sheetDriver) pressInOtherField(text, key string) string {
	h.t.Helper()
	h.evaluate(fmt.Sprintf(`window.other = document.body.appendChild(document.createElement("textarea")); other.value = %q; other.select(); other.focus(); ""`, text))
	h.press(key)
	return h.evaluate(`other.remove(), document.querySelector("#grid").focus(), other.value`)
}

// screenshotAndAudit audits the page, and saves a screenshot if AERGO_SCREENSHOTS is set.
func (h *sheetDriver) screenshotAndAudit(name string) {
	h.t.Helper()
	if folder := os.Getenv("AERGO_SCREENSHOTS"); folder != "" {
		data, err := chromedp.Run(h.ctx, chromedp.CaptureScreenshot())
		must.Do(h.t, err)
		must.Do(h.t, os.WriteFile(filepath.Join(folder, fmt.Sprintf("sheet-%s-%d.png", name, h.width)), data, 0o666))
	}
	h.audit(name)
}

// audit fails if the page is wider than its window, or if axe-core finds a fault in it.
func (h *sheetDriver) audit(name string) {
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

// listWidths returns the widths at which a scenario is played. One will do when the tests run again.
func listWidths(t *testing.T) []int64 {
	if readSetting(t) != onMaster {
		return []int64{desktop}
	}
	return []int64{desktop, phone}
}

// atBothWidths runs scenario at the width of a desktop and then of a phone, in the same browser.
func atBothWidths(t *testing.T, scenario func(w *browser, width int64)) {
	w := newBrowser(t)
	for _, width := range listWidths(t) {
		scenario(w, width)
	}
}
