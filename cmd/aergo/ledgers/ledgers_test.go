package ledgers

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"aergo/bridge/links"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/contract/link/message"
	"aergo/internal/test/must"
	"aergo/internal/test/terminal"
)

func TestUsageErrorsNeedNoRepository(t *testing.T) {
	m := terminal.New(t, nil, func(app *cli.App) []*cobra.Command {
		a := New(app)
		return []*cobra.Command{a.Link(), a.Quote(), a.Split(), a.Relay()}
	})
	m.Refuses(map[string]string{
		"link folow":                                     "did you mean aergo link follow?",
		"link add Acme! ../acme":                         `"Acme!"`,
		"link add acme ../acme --delay -1s":              "--delay and --max-age must not be negative",
		"link add db postgres://ada:secret@localhost/db": "the address has a password",
		"link resume acme --key 12":                      "--key:",
		"quote acme orders --proof file":                 "--proof takes no table",
		"quote acme --no-rows":                           "name the table",
		"quote acme orders 1 --no-rows":                  "takes no keys",
		"split orders":                                   "--into is missing",
		"split orders --into =de":                        "is not a local folder",
		"split orders --follow --into ../eu":             "cannot be used together",
		"link add acme aergo-link:12":                    "not a ticket",
		"relay shop --follow":                            "take no folders",
		"relay --always":                                 "need a link",
	})
}

func TestQuoteTellsKeysFromAQuery(t *testing.T) {
	const query = `select id FROM "big orders" WHERE 1`
	for _, c := range []struct {
		args []string
		want quoteOptions
	}{
		{[]string{"acme"}, quoteOptions{link: "acme"}},
		{[]string{"acme", "orders", "1", "select"}, quoteOptions{link: "acme", table: "orders", keys: []string{"1", "select"}}},
		{[]string{"acme", query}, quoteOptions{link: "acme", table: "big orders", sql: query}},
		{[]string{"acme", "lines", query}, quoteOptions{link: "acme", table: "lines", keys: []string{}, sql: query}},
	} {
		var got quoteOptions
		if err := got.parseArgs(c.args); err != nil || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%q is read as %+v, %v", c.args, got, err)
		}
	}
}

func TestSplitNamesItsTargets(t *testing.T) {
	folder := t.TempDir()
	all, err := New(&cli.App{Folder: folder}).parseTargets([]string{"West-EU=de,fr", "us"})
	must.Do(t, err)
	if eu, us := all[0], all[1]; eu.Name != "west_eu" || eu.Rows != "de,fr" || us.Rows != "us" || us.Address != filepath.Join(folder, "us") {
		t.Errorf("targets are %+v", all)
	}
}

func TestDurationsAreWrittenAsOptionsTakeThem(t *testing.T) {
	for millis, want := range map[uint64]string{0: "", 10_000: "10s", 600_000: "10m", 5_400_000: "1h30m", 86_400_000: "24h"} {
		if got := formatDuration(millis); got != want {
			t.Errorf("%d ms are %q, want %q", millis, got, want)
		}
	}
}

func TestAListSaysWhyALinkIsStuck(t *testing.T) {
	all := []LinkJSON{
		{Name: "acme", Height: 4, There: 6, Standing: string(links.Behind), Depth: 1},
		{Name: "bank", Standing: string(links.Frozen), Why: "it forked", Fix: "aergo link resume bank", Dropped: 2},
	}
	var out strings.Builder
	a := New(&cli.App{UI: &ui.Streams{Out: &out}})
	a.printList(all)
	for _, want := range []string{
		"after 1 block", "2 blocks behind\n", "bank is stuck: it forked\n  aergo link resume bank", "bank has 2 quotes from dropped",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("no %q in\n%s", want, &out)
		}
	}

	out.Reset()
	a.UI.JSON = true
	a.printList(all)
	if got := out.String(); strings.Count(got, "\n") != 2 || strings.Count(got, `{"name":`) != 2 {
		t.Errorf("as JSON:\n%s", got)
	}
}

func TestOutcomesOfMessages(t *testing.T) {
	for want, m := range map[string]MessageJSON{
		"answered":                     {State: message.Answered, Answer: []byte("null")},
		"answered 7":                   {State: message.Answered, Answer: []byte("7")},
		"refused at farm by mill: pay": {State: message.Refused, Place: "farm", Decider: "mill", Words: "pay"},
	} {
		if got := m.outcome(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
