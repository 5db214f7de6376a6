//go:build browser && unix

package localweb

import (
	"github.com/chromedp/chromedp"
)

// The steps in this file bring the weeks on a host into their [setting].

// openRepository follows links to the first page of a repository, on the branch where the team works.
func (c *colleague) openRepository(name string) {
	c.t.Helper()
	c.goToHost("/")
	c.activate(`main a[href="/r/` + name + `"]`)
	if c.week.branch != "" {
		c.openBranch(c.week.branch)
	}
}

func (c *colleague) openBranch(name string) {
	c.t.Helper()
	c.do(chromedp.Click(chromedp.CSS(".bar summary")))
	c.activate(`.bar a[href$="at=` + name + `"]`)
}

// readMaster returns the address of the newest commit of master.
func (w *week) readMaster() string {
	w.ann.navigateBy(chromedp.Navigate(w.ann.evaluate(`document.querySelector("header .name").href`) + "/-/history?rev=master"))
	return w.ann.evaluate(`document.querySelector(".graph .subject a").href`)
}

// leaveMaster has Ann start the branch on which everybody works from now on.
func (w *week) leaveMaster() {
	s := readSetting(w.t)
	if s == onMaster {
		return
	}
	w.master = w.readMaster()
	if s == masterProtected {
		w.ann.activate(`nav.tabs a[href*="/proposals"]`)
		w.ann.do(chromedp.Click(chromedp.CSS(`details:has([name=approvals]) summary`)))
		wantContains(w.t, w.ann.activate(`details:has([name=approvals]) button`), "Change the rule of master")
		w.master = w.readMaster()
	}
	w.ann.do(chromedp.Click(chromedp.CSS(".bar summary")))
	w.ann.fill(".new [required]", "winter")
	w.ann.activate(".bar .new button")
	w.branch = "winter"
}

// mergeIntoMaster ends the work on the branch, if the rest of the week is to be played after a merge.
func (w *week) mergeIntoMaster() {
	if readSetting(w.t) != afterMerge {
		return
	}
	w.wantMasterUnchanged()
	home := w.ann.evaluate(`document.querySelector("header .name").href`)
	w.ann.navigateBy(chromedp.Navigate(home + "/-/new-table")) // so that master has a commit of its own
	w.ann.fill("#new-table [name=name]", "zones")
	w.ann.fill("#new-table [name=key]", "zone")
	w.ann.activate("#new-table button")
	w.ann.navigateBy(chromedp.Navigate(home + "/-/branches"))
	wantContains(w.t, w.ann.activate(`main form:has([value=merge]) button[value=winter]`), "Merge winter into master")
	w.branch = ""
}

func (w *week) wantMasterUnchanged() {
	if w.branch != "" && w.readMaster() != w.master {
		w.t.Errorf("the work on %s has moved master", w.branch)
	}
}

// proposeAndRevert has the week's work reviewed and merged into the protected master. Its revert then becomes
// a proposal too.
func (w *week) proposeAndRevert() {
	if readSetting(w.t) != masterProtected {
		return
	}
	reviewer := w.invite("dee", desktop)
	w.ann.goHome()
	w.ann.activate(`nav.tabs a[href*="/proposals"]`)
	w.ann.do(chromedp.Click(chromedp.CSS("details:has(#propose) summary")))
	w.ann.activate("#propose button")

	w.branch = ""
	approveAndMerge := func(wantRow string) {
		reviewer.goHome()
		reviewer.activate(`nav.tabs a[href*="/proposals"]`)
		reviewer.activate(".proposals a")
		reviewer.activate("button[value=approve]")
		wantContains(w.t, reviewer.activate("button[value=merge]"), "merged as")
		w.ann.openProducts()
		w.ann.waitForRow(0, wantRow)
	}
	approveAndMerge("1|Tea|4.5|1|4.5")

	w.ann.navigateBy(chromedp.Navigate(w.readMaster()))
	w.ann.activate(`a[href*="/revert"]`)
	w.look(w.ann, "revert", "this opens a proposal", "Oil")
	w.ann.activate("#revert")
	w.look(w.ann, "revert-proposed", `Revert "Merge`, "proposes changes to master")
	w.ann.openProducts()
	w.ann.waitForRow(0, "1|Tea|4.5|1|4.5")

	reviewer = w.invite("eve", desktop) // Dee has merged what the revert takes back
	approveAndMerge("1|Tea|4|20|80")
}
