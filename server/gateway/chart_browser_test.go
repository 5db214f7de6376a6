//go:build browser

package gateway

import (
	"net/url"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

func TestBrowserChartHasWholeYearsAndIsSaved(t *testing.T) {
	r := newBrowser(t, salesWorld(t))
	r.open("/r/sales/-/query?sql=" + url.QueryEscape(`SELECT 2023 + id AS year, amount FROM "order"`))
	r.do(chromedp.WaitVisible(chromedp.CSS("canvas")))
	const ticks = `Chart.getChart(document.querySelector("canvas")).scales.x.ticks.map((tick) => tick.label).join(" ")`
	if got := evaluate[string](r, ticks); got != "2024 2025" {
		t.Errorf("the ticks are %s", got)
	}

	const saved = `HTMLAnchorElement.prototype.click = function () { window.saved = this.download + " " + this.href; };
		document.querySelector("#chart button").click(); window.saved`
	if got := evaluate[string](r, saved); !strings.HasPrefix(got, "chart.png data:image/png;base64,") || len(got) < 2000 {
		t.Errorf("the picture is %.80s", got)
	}
}
