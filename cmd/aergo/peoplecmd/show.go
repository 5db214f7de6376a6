package peoplecmd

import (
	"strconv"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/server/people"
	"aergo/server/people/dirsync"
)

func (a *commands) loadPeople() (*people.Registry, people.Snapshot, error) {
	users, _, err := a.open()
	if err != nil {
		return nil, people.Snapshot{}, err
	}
	roll, err := users.Snapshot()
	return users, roll, err
}

func (a *commands) list() error {
	users, roll, err := a.loadPeople()
	if err != nil {
		return err
	}
	if len(roll.People) == 0 {
		a.UI.Note("there are no people yet; they can sign in, or you can run aergo people add NAME")
		return nil
	}

	t := a.UI.Table(ui.Column{Title: "NAME"}, ui.Column{Title: "STATE"}, ui.Column{Title: "TEAMS"})
	for _, p := range roll.People {
		t.Item(p.JSON(), p.Name, p.JSON().State, formatTeams(p.Teams()))
	}
	t.Close()

	report, err := dirsync.ReadReport(users)
	a.noteSyncProblems(report, roll.Last)
	return err
}

// noteSyncProblems prints notes if the repositories' Directories have not caught up with last, the newest
// change of the user store, or could not be updated.
func (a *commands) noteSyncProblems(report dirsync.Report, last uint64) {
	if report.Followed < last {
		a.UI.Note("some Directories are not updated yet; the daemon updates them while it runs")
	}
	for _, t := range report.Troubles {
		a.UI.Note("%s: %s", ui.Clean(t.Repository), ui.Clean(t.What))
	}
}

// formatTeams formats team names as in "@finance @jobs".
func formatTeams(teams []string) string {
	if len(teams) == 0 {
		return ""
	}
	return "@" + strings.Join(teams, " @")
}

func (a *commands) teams() error {
	_, roll, err := a.loadPeople()
	if err != nil {
		return err
	}

	t := a.UI.Table(ui.Column{Title: "TEAM"}, ui.Column{Title: "MEMBERS"})
	for _, team := range roll.TeamsJSON() {
		t.Item(team, "@"+team.Name, strings.Join(team.Members, " "))
	}
	t.Close()
	return nil
}

func (a *commands) show(name string) error {
	users, _, err := a.open()
	if err != nil {
		return err
	}
	p, err := users.ByName(name)
	switch {
	case err != nil:
		return err
	case p == nil:
		return people.UnknownError(name)
	case a.UI.JSON:
		return a.UI.PrintJSON(p.JSON())
	}

	t := a.UI.Table(ui.Column{}, ui.Column{})
	row := func(what string, words ...string) {
		if text := strings.TrimSpace(strings.Join(words, " ")); text != "" {
			t.Row(what, ui.Clean(text))
		}
	}
	row("name", p.Name)
	row("state", p.JSON().State)
	row("mail", p.Email)
	row("teams", formatTeams(p.Joined))
	row("by groups", formatTeams(p.Groups))
	row("by SCIM", formatTeams(p.Provisioned))
	for _, account := range p.Accounts {
		row("account", account)
	}

	row("key", p.JSON().Key)
	for _, m := range p.Machines {
		row("machine", m.Key.Short(), m.Label)
	}
	for _, token := range p.Tokens {
		if token.Until.IsZero() {
			row("token", token.ID, token.Label)
		} else {
			row("token", token.ID, "until", cli.FormatTime(token.Until), token.Label)
		}
	}
	t.Close()
	return nil
}

func (a *commands) log(names []string) error {
	users, _, err := a.open()
	if err != nil {
		return err
	}

	t := a.UI.Table(ui.Column{Title: "N"}, ui.Column{Title: "TIME"}, ui.Column{Title: "BY"}, ui.Column{Title: "WHAT"})
	err = users.History(0, func(e people.Entry) error {
		if len(names) == 0 || strings.EqualFold(names[0], e.Person) {
			t.Item(e, strconv.FormatUint(e.N, 10), cli.FormatTime(e.Time), e.By, e.Words())
		}
		return a.UI.Failed()
	})
	if err != nil {
		return err
	}
	t.Close()
	return nil
}
