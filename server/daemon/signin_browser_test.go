//go:build signin && browser

package daemon

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"aergo/consensus/directory"
	"aergo/internal/test/accounts"
	"aergo/internal/test/chromium"
	"aergo/internal/test/must"
	"aergo/server/people"
	"aergo/server/people/signin"
)

// Signing in works in a real browser, which has its own rules for cookies, forms and redirects back from
// another site.
func TestRealBrowserSignsInWithOpenIDAndLDAP(t *testing.T) {
	provider := accounts.NewProvider(t)
	provider.Say(accounts.Claims{"sub": "id of eve", "preferred_username": "eve", "groups": []string{people.Admins, "finance"}}, nil)
	server, certificate := accounts.NewDirectory(t, staffEntries()...)
	c := newCompany(t, func(c *signin.Config) {
		withProvider(t, provider)(c)
		withLDAP(t, server, certificate)(c)
		c.Groups, c.Require = nil, signin.Anyone
	})
	c.grant("shop", "role:"+people.Admins, directory.Admin)
	host := strings.Replace(c.d.GatewayURL(), "127.0.0.1", "localhost", 1) // makes the provider another site

	ctx, cancel := context.WithTimeout(chromium.Start(t, os.Getenv("AERGO_CHROMIUM")), 2*time.Minute)
	defer cancel()
	step := func(says string, actions ...chromedp.Action[chromedp.Void]) {
		t.Helper()
		_, err := chromedp.RunResponse(ctx, actions...)
		must.Do(t, err)

		text, err := chromedp.Run(ctx, chromedp.Text("body"))
		must.Do(t, err)
		if !strings.Contains(text, says) {
			t.Fatalf("want %q in: %s", says, text)
		}
	}
	press := func(form string) chromedp.Action[chromedp.Void] {
		return chromedp.Click(`form[action="` + form + `"] > button:not([name])`)
	}
	unfold := func(details string) chromedp.Action[chromedp.Void] { return chromedp.Click(details + " > summary") }

	step("Use a token", chromedp.Navigate(host+"/account"))
	step("@finance", chromedp.Click(`a[href^="/signin-oidc"]`))
	step("shown only once", unfold("#programs"), press("/people/add-token"))
	step("All people", chromedp.Click(`a[href="/people"]`))
	step("has not signed in yet", chromedp.SendKeys(`[name=person]`, "ben"), press("/people/add"))
	step("as the owner", chromedp.Navigate(host+"/r/shop/-/access"))
	step("may be mistyped", unfold(".further"), chromedp.SendKeys(`[list=teams]`, "@choir"), chromedp.Click("#grant-form > button"))
	step("@choir", chromedp.Click("#question [name=confirmed]"))
	step("Sign out", chromedp.Click(`a[href="/account"]`))
	step("Sign in", unfold("#sign-out"), press("/people/sign-out"))

	step("Password", chromedp.Click(`a[href="/signin"]`))
	step("shop", chromedp.SendKeys(`[name=name]`, "ben"), chromedp.SendKeys(`[name=password]`, "ben's password"), press("/signin"))
}
