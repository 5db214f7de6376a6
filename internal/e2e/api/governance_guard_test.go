package api_test

import (
	"errors"
	"math"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/statemachine"
	"aergo/ops/admin"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/table"
)

func setClosed(t *testing.T, r *repo.Repo, name string, isClosed bool) {
	t.Helper()
	contract := repo.Contract{Name: name}
	_, err := r.Apply(t.Context(), "close", [][]table.Spec{{contract.Closing(isClosed)}})
	must.Do(t, err)
}

const (
	sitsIf      = "CREATE FUNCTION may_sit(who TEXT) RETURNS BOOLEAN AS "
	allowsAll   = sitsIf + "RETURN who <> 'nobody'; END;"
	allowsBob   = sitsIf + "RETURN who = 'bob'; END;"
	barredTable = "CREATE TABLE barred (name TEXT PRIMARY KEY)"
	readsBarred = sitsIf + "RETURN NOT EXISTS (SELECT 1 FROM barred WHERE name = who); END;"
	callsHelper = sitsIf + "LET sits = CALL helper.may_sit(who); RETURN sits; END;"
	barsAda     = `{"op":"put","table":"barred","key":["ada"],"fields":{}}` + "\n"
)

// checkVote signs the Directory change c as the identity as, and returns the error with which a node would
// refuse it, or nil.
func (n network) checkVote(as string, c directory.Change) error {
	signed, err := admin.Of(n.Inside()).SignDirectory(n.t.Context(), admin.DirectoryChange{As: as, Changes: []directory.Change{c}})
	must.Do(n.t, err)
	return admin.CheckSigned(n.t.Context(), n.Inside(), signed)
}

func TestOnlyClosedGovernorsGetVotes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ source, want string }{
		{allowsAll, ""},
		{barredTable + " CLOSED;" + readsBarred, ""},
		{barredTable + "; CREATE FUNCTION other() RETURNS INTEGER AS RETURN (SELECT count(*) FROM barred); END;" + allowsAll, ""},
		{"", "council is open or missing"},
		{staysOpen + allowsAll, "council is open or missing"},
		{callsHelper, "calls contract helper"},
		{sitsIf + "LET sits = CALL who.may_sit(who); RETURN sits; END;", "through a variable"},
		{barredTable + ";" + readsBarred, "reads table barred"},
		{readsBarred, "reads table barred"},
		{barredTable + "; CREATE FUNCTION convict(who TEXT) AS DELETE FROM barred; END;" + allowsAll, "table barred"},
		{"CREATE FUNCTION convict(who TEXT) AS CALL who.convict(who); END;" + allowsAll, ""},
		{sitsIf + "FOR r IN (SELECT 1 AS n UNION SELECT 1 FROM barred) LOOP RETURN false; END LOOP; RETURN true; END;", "reads table barred"},
		{"CREATE PRIVATE FUNCTION rows_in() RETURNS INTEGER AS RETURN (SELECT count(*) FROM barred); END;" +
			"CREATE FUNCTION priority(who TEXT) RETURNS INTEGER AS LET n = CALL rows_in(); RETURN n; END;", "reads table barred"},
	} {
		n := newNetwork(t, "", c.source)
		settings := []directory.Setting{{Name: directory.SettingGovernor, Value: "council"}}
		proposal := n.checkVote("ada", directory.Change{Propose: &directory.Amendment{Settings: settings, Until: math.MaxInt64}})
		number := n.propose(0, "governor=council") // unchecked, as a node of version 0.3 accepts it
		approval := n.checkVote("bob", directory.Change{Ballot: &directory.Ballot{Number: number, Yes: true}})
		must.Do(t, n.checkVote("bob", directory.Change{Ballot: &directory.Ballot{Number: number}}))

		for _, err := range []error{proposal, approval} {
			isRefused := errors.Is(err, governance.ErrOpenGovernor) && strings.Contains(err.Error(), c.want)
			if c.want == "" && err != nil || c.want != "" && !isRefused {
				t.Errorf("%s\ngot %v, want %q", c.source, err, c.want)
			}
		}
	}
}

// step is a change that one author makes and commits.
type step struct {
	author string
	work   func(t *testing.T, r *repo.Repo)
}

func setContractStep(author, name, source string) step {
	return step{author, func(t *testing.T, r *repo.Repo) {
		_, err := r.SetContract(t.Context(), name, []byte(source))
		must.Do(t, err)
	}}
}

func closeCouncilStep(author string, isClosed bool) step {
	return step{author, func(t *testing.T, r *repo.Repo) { setClosed(t, r, "council", isClosed) }}
}

func sqlStep(author, statement string) step {
	return step{author, func(t *testing.T, r *repo.Repo) {
		_, err := r.Execute(t.Context(), repo.ExecuteRequest{SQL: statement}, func(repo.QueryRow) error { return nil })
		must.Do(t, err)
	}}
}

func callStep(author, contract, function string) step {
	return step{author, func(t *testing.T, r *repo.Repo) {
		var req repo.CallRequest
		req.Contract, req.Function = contract, function
		_, err := r.Call(t.Context(), req)
		must.Do(t, err)
	}}
}

// addWriter adds an identity that may write and not administer.
func (n network) addWriter(name string) {
	n.change("ada", repotest.Added(name))
	n.change("ada", repotest.Granted(name, "*", directory.Write))
}

// sandbox returns the sandbox in which ada would prepare the next block.
func (n network) sandbox() *statemachine.Sandbox {
	machine := statemachine.Machine{Repo: n.Repo}
	tree, err := machine.Tree(n.t.Context())
	must.Do(n.t, err)
	sandbox, err := machine.Sandbox(n.t.Context(), tree)
	must.Do(n.t, err)
	return sandbox
}

// execute commits the steps as one operation in a delegate's sandbox, as a merge would bring them. It returns
// the refusal, or nil if they are accepted.
func (n network) execute(steps ...step) error {
	refusal, err := n.sandbox().Execute(n.t.Context(), n.Repo, func(r *repo.Repo) error {
		for _, s := range steps {
			opts := r.Inside().Opts
			opts.Identity = s.author
			as := repo.Over(r.Inside().WithOptions(opts, r.Inside().Config()))
			s.work(n.t, as)
			repotest.Commit(n.t, as, "Step")
		}
		return nil
	})
	must.Do(n.t, err)
	return refusal
}

func TestWritersCannotChangeAGovernor(t *testing.T) {
	t.Parallel()
	const (
		bars     = "CREATE FUNCTION bar() AS INSERT INTO barred (name) VALUES ('ada'); END;"
		openRows = barredTable + ";" + readsBarred
	)
	for name, c := range map[string]struct {
		source    string
		steps     []step
		isAllowed bool
	}{
		"replace":                  {source: staysOpen + allowsAll, steps: []step{setContractStep("mallory", "council", allowsBob)}},
		"close":                    {source: staysOpen + allowsAll, steps: []step{closeCouncilStep("mallory", true)}},
		"create":                   {steps: []step{setContractStep("mallory", "council", allowsBob)}},
		"create a called contract": {source: callsHelper, steps: []step{setContractStep("mallory", "helper", allowsBob)}},
		"insert a row":             {source: openRows, steps: []step{sqlStep("mallory", "INSERT INTO barred VALUES ('ada')")}},
		"change the columns":       {source: openRows, steps: []step{sqlStep("mallory", "ALTER TABLE barred ADD COLUMN note TEXT")}},
		"create a table":           {source: readsBarred, steps: []step{sqlStep("mallory", barredTable)}},
		"write through a call": {source: openRows, steps: []step{setContractStep("mallory", "tool", bars),
			callStep("mallory", "tool", "bar")}},
		"replace after an opening": {
			source: allowsAll,
			steps:  []step{closeCouncilStep("ada", false), setContractStep("mallory", "council", allowsBob), closeCouncilStep("mallory", true)},
		},

		"other rows": {openRows, []step{sqlStep("mallory", "CREATE TABLE notes (id TEXT PRIMARY KEY)")}, true},
		"administrator": {
			staysOpen + allowsAll, []step{setContractStep("mallory", "tool", allowsBob), setContractStep("ada", "council", allowsBob)}, true,
		},
		"call of the closed governor": {barredTable + " CLOSED;" + readsBarred + bars, []step{callStep("mallory", "council", "bar")}, true},
	} {
		t.Run(name, func(t *testing.T) {
			n := newGovernedNetwork(t, "", c.source)
			n.addWriter("mallory")
			err := n.execute(c.steps...)
			if c.isAllowed && err != nil || !c.isAllowed && !errors.Is(err, governance.ErrGovernorInput) {
				t.Errorf("got %v; allowed: %v", err, c.isAllowed)
			}
		})
	}
}

func TestAGovernorIsGuardedWhileItIsProposed(t *testing.T) {
	t.Parallel()
	n := newNetwork(t, "", staysOpen+allowsAll)
	n.addWriter("mallory")
	replace := setContractStep("mallory", "council", allowsBob)
	must.Do(t, n.execute(replace))

	number := n.propose(0, "governor=council")
	if err := n.execute(replace); !errors.Is(err, governance.ErrGovernorInput) {
		t.Errorf("during the vote: %v", err)
	}
	n.change("bob", directory.Change{Ballot: &directory.Ballot{Number: number}})
	must.Do(t, n.execute(replace))
}

func TestAnOpenGovernorStillDecides(t *testing.T) {
	t.Parallel()
	c := newGovernedNetwork(t, "", staysOpen+allowsBob).charter()
	if len(c.Denied) != 2 || !hasNotice(c, "council is open") {
		t.Errorf("%d are denied; %q", len(c.Denied), c.Notices)
	}
}

func TestSubmissionsCannotChangeAGovernor(t *testing.T) {
	t.Parallel()
	n := newNetwork(t, "", barredTable+";"+readsBarred)
	n.addWriter("mallory")
	defer statemachine.Machine{Repo: n.Repo}.SuspendSealing()()
	submit := func(line string) error {
		_, err := n.SubmitLines(t.Context(), strings.NewReader(line),
			repo.SubmitRequest{As: "mallory", Branch: "master", Wait: repo.UntilNow})
		return err
	}
	for _, line := range []string{barsAda, repotest.PutLine("b", 1), repotest.PutLine("c", 1)} {
		must.Do(t, submit(line))
	}

	n.change("ada", directory.Change{Enact: n.adopt(0, "governor=council")})
	if err := submit(strings.Replace(barsAda, "ada", "bob", 1)); !errors.Is(err, governance.ErrGovernorInput) {
		t.Errorf("a new submission: %v", err)
	}
	must.Do(t, submit(repotest.PutLine("d", 1)))

	// The first batch was accepted before the vote. It must neither enter a block nor hold up the others.
	open, err := mempool.Of(n.Inside()).OpenOn(t.Context(), "master")
	must.Do(t, err)
	var sealed mempool.SealedSubmissions
	must.Do(t, n.Inside().Update(t.Context(), "seal", func(c *plumbing.Change) (err error) {
		c.Delegated = true
		sealed, _, err = mempool.Seal(t.Context(), c, "master", open, nil)
		return err
	}))
	if sealed.Refused != 1 || sealed.Batches != 3 || len(n.charter().Denied) > 0 {
		t.Errorf("sealed %+v; %d are denied", sealed, len(n.charter().Denied))
	}
}
