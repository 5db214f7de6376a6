package commands

import (
	"path"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// optionGroup names the options of a command that serve one purpose.
type optionGroup struct {
	title    string
	patterns string // of names, as for path.Match; separated by spaces, and in the order of the help
}

// optionGroups returns the groups of the commands that have many options, by command. The options that no
// group names are the command's ordinary ones, and are listed first.
func optionGroups() map[string][]optionGroup {
	fees := optionGroup{"Fees in a network:", "price tip max-*"}
	return map[string][]optionGroup{
		"add": {
			{"Reading the file:", "sheet header-row last-row delimiter encoding dates decimal plain"},
			{"Files outside the folder:", "take-over untrack everywhere"},
		},
		"commit": {fees},
		"daemon": {
			{"Access:", "readable creators token-days encrypt"},
			{"Web pages and the JSON API:", "gateway gateway-* origins proxies http-certificate http-key http-*"},
			{"Signing in:", "signin-url signin-*"},
			{"Signing in with OpenID Connect:", "oidc-issuer oidc-client oidc-secret oidc-*"},
			{"Signing in with LDAP:", "ldap-url ldap-base ldap-bind ldap-password ldap-*"},
			{"Mail and webhooks:", "smtp-url smtp-from smtp-user smtp-password smtp-* hook-*"},
			{"Postgres and Ethereum clients:", "postgres postgres-certificate postgres-key postgres-* ethereum*"},
			{"Storage and pruning:", "store* gc-keep gc-*"},
			{"Limits:", "quota-* push-bytes conversations open-repositories"},
			{"Logs and monitoring:", "status status-* log-* ready-file stop-wait"},
			{"Mirrors and linked ledgers:", "mirror merge links* neighbours"},
			{"Reaching other daemons:", "node mdns relay* hole-punching"},
			{"Workers:", "workers worker-secret worker-*"},
		},
		"export": {{"Values that the format would change:", "for-spreadsheet as-is as-text lossy"}},
		"import": {{"Reading the file:", "format sheet header-row last-row delimiter encoding dates decimal null trim type hidden"}},
		"invite": {
			{"Asking and answering:", "request accept same-person withdraw"},
			{"On the host itself:", "root config repository admin"},
		},
		"link add": {{"Whom to trust:", "key delegates proof writers witness*"}},
		"log":      {{"Choosing commits:", "limit all author since until grep search excluded first-parent no-merges"}},
		"resolve":  {{"Many conflicts at once:", "all column author by-rule dry-run"}, {"Equal changes:", "once always"}},
		"schema": {
			{"Merging:", "counter no-counter on-conflict no-on-conflict"},
			{"Rules:", "required unique check references default drop-rule"},
		},
		"submit": {fees},
	}
}

// optionList is options under a title.
type optionList struct {
	title string
	flags *pflag.FlagSet
}

// groupOptions returns the ordinary options of a command, and its groups.
func groupOptions(c *cobra.Command) (ordinary *pflag.FlagSet, groups []optionList) {
	isListed := map[string]bool{}
	take := func(patterns string) *pflag.FlagSet {
		taken := pflag.NewFlagSet("", pflag.ContinueOnError)
		taken.SortFlags = false
		for pattern := range strings.FieldsSeq(patterns) {
			c.LocalFlags().VisitAll(func(f *pflag.Flag) {
				if ok, _ := path.Match(pattern, f.Name); ok && !isListed[f.Name] { // a test checks the patterns
					isListed[f.Name] = true
					taken.AddFlag(f)
				}
			})
		}
		return taken
	}
	for _, g := range optionGroups()[commandName(c)] {
		groups = append(groups, optionList{g.title, take(g.patterns)})
	}
	return take("*"), groups
}
