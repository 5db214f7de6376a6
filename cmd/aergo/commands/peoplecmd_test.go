package commands_test

import (
	"cmp"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/peoplecmd"
	"aergo/internal/problem"
	"aergo/internal/test/must"
	"aergo/internal/test/terminal"
)

// peopleTerminal returns a terminal whose folder is the root of a host, unless --root names another.
func peopleTerminal(t *testing.T) *terminal.Terminal {
	return terminal.New(t, nil, func(a *cli.App) []*cobra.Command {
		return []*cobra.Command{peoplecmd.Command(a, func(_, root string) (string, error) { return a.Path(cmp.Or(root, ".")) })}
	})
}

// servedHostTerminal returns a peopleTerminal whose folder looks as if a daemon has served it.
func servedHostTerminal(t *testing.T) *terminal.Terminal {
	m := peopleTerminal(t)
	must.Do(t, os.Mkdir(m.Path(".daemon"), 0o700))
	return m
}

func TestPeopleAddRefusesFolderWithoutHost(t *testing.T) {
	m := peopleTerminal(t)
	m.Ends(problem.ExitNotFound, "no daemon has served this folder", "people add ben")
	m.Ends(problem.ExitNotFound, "gone", "people add ben --root gone")
	if entries, err := os.ReadDir(m.Folder); err != nil || len(entries) > 0 {
		t.Errorf("left behind: %v, %v", entries, err)
	}

	m.Ends(problem.ExitDone, "ben", "people add ben --root .")
}

func TestUsageErrorsOfPeople(t *testing.T) {
	servedHostTerminal(t).Refuses(map[string]string{
		"people join ben":                      "too few arguments",
		"people sign-out ben cyd":              "too many arguments",
		"people token ben --days 3 --remove a": "cannot be used together",
	})
}

func TestTeamsAndTheLog(t *testing.T) {
	m := servedHostTerminal(t)
	m.Ends(problem.ExitDone, "there are no people yet", "people")
	for _, line := range []string{"add ben --team finance", "add cyd", "join cyd finance jobs", "leave ben finance"} {
		m.Ends(problem.ExitDone, "", "people "+line)
	}

	m.Ends(problem.ExitDone, "@finance @jobs\n", "people list")
	m.Ends(problem.ExitDone, "@finance  cyd\n", "people teams")
	m.Ends(problem.ExitNotFound, "dee", "people show dee")

	m.Ends(problem.ExitDone, "operator:ada", "people log BEN --json")
	if log := m.Out.String(); strings.Count(log, "\n") < 2 || strings.Contains(log, "cyd") {
		t.Errorf("the log of ben:\n%s", log)
	}
}

func TestATokenIsPrintedAloneAndOnce(t *testing.T) {
	m := servedHostTerminal(t)
	m.Run("people add job")
	m.Ends(problem.ExitDone, "the token is shown only once", "people token job --label prices")
	printed := strings.Fields(m.Out.String())
	if len(printed) != 1 {
		t.Fatalf("printed %q", printed)
	}

	for _, line := range []string{"show job", "show job --json", "log", "log --json"} {
		m.Ends(problem.ExitDone, "job", "people "+line)
		if strings.Contains(m.Out.String(), printed[0]) {
			t.Errorf("people %s shows the token", line)
		}
	}
}
