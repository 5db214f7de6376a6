package hostcmd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/lock"
	"aergo/server/agent"
)

const agentHelp = `Watch the final events of contracts, act on them, and write the results back
with signed calls. FILE defines the jobs, and defaults to agent.toml:

  [job.price]
  on = "oracle.Asked"
  when.topic = "price"
  sql.database = "stock.db"
  sql.query = "SELECT price FROM parts WHERE id = {question}"
  answer = "oracle.answer({asker},{request},{@result.price},{@source},{@place})"

A job has one trigger:
  on, with when and after   an event, as CONTRACT.EVENT
  every, with missed        a timer
  signin = true             a request for a token, by ldap or oidc
It has at most one action:
  http, webhook   .url .method .headers .body .form .secret
  mail            .server .user .password .clear .from .to .domains .subject
                  .text
  sql             .database .password .query, or .execute with .done
  ldap            .url .bind .password .base .filter .attributes .name .groups
  oidc            .issuer .client .secret .name .groups
It can also set answer, failure, source and give_up. The top of the file can set
identity, remote, branch, confirmations, delay, state, ca, listen and url. Write
a secret as "{file:PATH}" or "{env:NAME}".

After a crash, the agent repeats at most one action of each job, with the same
Message-Id or Idempotency-Key, and never writes an answer twice. See
docs/operating/outside-data.md.

With --once, the exit code is 1 if a job must be retried or a contract refused
an answer.`

// agentCommand holds the flags and state of one run of aergo agent.
type agentCommand struct {
	*cli.App
	once, check bool
	hasProblem  bool // a job must be retried, or an answer was refused
}

// Agent returns aergo agent.
func Agent(app *cli.App) *cobra.Command {
	a := &agentCommand{App: app}
	c := &cobra.Command{
		Use:     "agent [FILE]",
		Short:   "Act on contract events with mail, webhooks and SQL",
		Long:    agentHelp,
		Example: "  aergo agent --check\n  aergo agent --once\n  aergo agent /etc/aergo/agent.toml",
		Args:    cli.ExpectArgs(0, 1),
		RunE: func(c *cobra.Command, args []string) error {
			return a.run(c.Context(), cmp.Or(cli.Arg(args, 0), "agent.toml"))
		},
	}
	c.Flags().BoolVar(&a.once, "once", false, "run the jobs that are due, then exit")
	c.Flags().BoolVar(&a.check, "check", false, "only check the settings")
	c.MarkFlagsMutuallyExclusive("once", "check")
	return c
}

func (a *agentCommand) run(ctx context.Context, file string) error {
	worker, err := a.newAgent(file)
	if err != nil {
		return err
	}
	if err := worker.Check(ctx); err != nil {
		return err
	}
	if a.check {
		a.UI.Note("%s is valid: %s", file, cli.Count(len(worker.Settings.Job), "job", "jobs"))
		return nil
	}

	state := worker.Settings.State
	if err := os.MkdirAll(state, 0o700); err != nil {
		return err
	}
	release, holder, err := lock.NewFile(filepath.Join(state, "lock"), "aergo agent").Try()
	if err != nil {
		return cli.WithHint("another agent is using this file; stop it first", fmt.Errorf("%s: %w", cmp.Or(holder, state), err))
	}
	defer release()
	worker.State = cli.OpenFolder(state)

	if !a.once {
		return worker.Run(ctx)
	}
	if err := worker.Once(ctx); err != nil || !a.hasProblem {
		return err
	}
	return cli.ErrNo
}

func (a *agentCommand) newAgent(file string) (*agent.Agent, error) {
	path, err := a.Path(file)
	if err != nil {
		return nil, err
	}
	settings, err := agent.Read(path, a.Env.Getenv)
	if err != nil {
		return nil, cli.WithDefaultHint("run aergo help agent to see an example file", err)
	}

	repository, err := a.Find()
	if err != nil {
		return nil, err
	}
	a.Daemon = true
	user, err := a.SilentUser() // jobs run in parallel, and only their reports are printed
	if err != nil {
		return nil, err
	}

	open := func(ctx context.Context) (repo.API, error) { return a.Open(ctx, repository, user) }
	return &agent.Agent{Settings: settings, Open: open, Report: a.print, Now: a.Env.Clock}, nil
}

// print prints and flushes a report. It ignores write errors, so that a closed output does not stop the jobs.
func (a *agentCommand) print(r agent.Report) {
	a.hasProblem = a.hasProblem || r.Outcome == agent.Waiting || r.Outcome == agent.Refused
	if a.UI.JSON {
		_ = a.UI.PrintJSON(r)
	} else {
		a.UI.Printf("%s\n", ui.Clean(formatReport(r)))
		if r.Hint != "" {
			a.UI.Printf("hint: %s\n", ui.Clean(r.Hint))
		}
	}
	_ = a.UI.Flush()
}

func formatReport(r agent.Report) string {
	id := cmp.Or(regexp.MustCompile(`([0-9a-f]{8})[0-9a-f]{56}`).ReplaceAllString(r.ID, "$1"), r.Job)

	switch r.Outcome {
	case agent.Started:
		if r.Source != "" {
			return "The agent is running, and signs people in at " + r.Source
		}
		return "The agent is running"
	case agent.Done:
		return fmt.Sprintf("%s: done at %s", id, r.Source)
	case agent.Failed:
		return fmt.Sprintf("%s: failed at %s: %s", id, r.Source, r.Error)
	case agent.Written:
		return strings.TrimSuffix(fmt.Sprintf("%s: %s was committed as %.8s; %s", id, r.Call, r.Block, r.Hint), "; ")
	case agent.Refused:
		return fmt.Sprintf("%s: %s was not committed: %s", id, r.Call, r.Error)
	}
	return fmt.Sprintf("%s: will be retried: %s", id, r.Error)
}
