package api_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"aergo/branch"
	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/contract/vm"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/ops/columnar"
	"aergo/ops/index"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/state"
	"aergo/table"
	"aergo/table/value"
)

// club is a contract that searches its members by a UNIQUE column, and by a column that CREATE INDEX may
// cover.
const club = `CREATE TABLE members (id INTEGER PRIMARY KEY, email TEXT UNIQUE, team INTEGER, points INTEGER);
CREATE FUNCTION find(address TEXT) AS RETURN (SELECT id FROM members WHERE email = address); END;
CREATE FUNCTION reward(address TEXT) AS UPDATE members SET points = points + 1 WHERE email = address; END;
CREATE FUNCTION enrol(who INTEGER, squad INTEGER) AS
  INSERT INTO members (id, email, team, points) SELECT who, 'm' || who, squad, (SELECT count(*) FROM members WHERE team = squad)
    WHERE NOT EXISTS (SELECT 1 FROM members WHERE id = who);
END;
CREATE FUNCTION move(old INTEGER, new INTEGER) AS
  UPDATE members SET team = new WHERE team = old;
  EMIT moved([SELECT id FROM members WHERE team BETWEEN new AND new + 1 ORDER BY points DESC LIMIT 5]);
END;
CREATE FUNCTION disband(squad INTEGER) AS DELETE FROM members WHERE team = squad AND points > 0; END;`

const teams = 200

// foundClub adds the contract club to a repository, with the given number of members.
func foundClub(t testing.TB, r *repo.Repo, members int) {
	t.Helper()
	_, err := r.SetContract(t.Context(), "club", []byte(club))
	must.Do(t, err)
	repotest.Commit(t, r, "Club")
	rows := make([]string, members)
	for i := range rows {
		rows[i] = fmt.Sprintf(`{"op":"insert","table":"members","key":%d,"fields":{"email":"m%[1]d","team":%d,"points":0}}`, i, i%teams)
	}
	repotest.Apply(t, r, rows...)
	repotest.Commit(t, r, "Members")
}

func indexFiles(t testing.TB, derived string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(derived, "indexes", "*", "*"))
	must.Do(t, err)
	return files
}

// findMember returns the ID of the member who has an address at a revision.
func findMember(t testing.TB, r *repo.Repo, email, at string) string {
	t.Helper()
	find := table.Call{Contract: "club", Function: "find", Args: [][]byte{text(email)}}
	done, err := r.Call(t.Context(), repo.CallRequest{Call: find, DryRun: true, At: at})
	must.Do(t, err)
	return string(value.AppendJSON(nil, done.Result))
}

// playClub makes a random history of the club, and returns the head after each step. If derived is not empty,
// the repository has indexes there, whose files are sometimes lost or damaged.
func playClub(t *testing.T, seed uint64, derived string) (heads []object.Hash) {
	const members = 700
	rng, w := rand.New(rand.NewPCG(seed, 0)), repotest.NewWorld(t)
	w.Opts.DerivedPath = derived
	r := w.Init("club", "ada")
	foundClub(t, r, members)
	byTeam := repo.SchemaChange{Table: "members", Indexes: []table.Index{{Name: "by_team", Columns: []string{"team"}}}}
	_, err := r.ChangeSchema(t.Context(), byTeam)
	must.Do(t, err)
	repotest.Commit(t, r, "Index")

	commit := func(transactions int) {
		all := make([]string, transactions)
		for i := range all {
			who, team := rng.IntN(members+50), rng.IntN(teams)
			all[i] = []string{
				fmt.Sprintf(`{"call":"club.reward","args":["m%d"]}`, who),
				fmt.Sprintf(`{"call":"club.move","args":[%d,%d]}`, team, rng.IntN(teams)),
				fmt.Sprintf(`{"call":"club.enrol","args":[%d,%d]}`, members+rng.IntN(500), team),
				fmt.Sprintf(`{"call":"club.disband","args":[%d]}`, team),
				fmt.Sprintf(`{"op":"put","table":"members","key":%d,"fields":{"team":%d,"points":1}}`, who, team),
			}[rng.IntN(5)]
		}
		repotest.Apply(t, r, all[:transactions/2]...) // the others run on uncommitted changes
		repotest.Apply(t, r, all[transactions/2:]...)
		heads = append(heads, repotest.Commit(t, r, "Changes").Block)
	}

	for step := range 5 {
		commit(8)
		switch step {
		case 0: // enough calls for access lists
			repotest.Apply(t, r, numberedLines(`{"call":"club.reward","args":["m5#"]}`, 0, 130)...)
			heads = append(heads, repotest.Commit(t, r, "Rewards").Block)
		case 1, 4: // the calls run again on other rows
			side := ref.Name(fmt.Sprint("side", step))
			repotest.CheckoutNew(t, r, side)
			commit(12)
			repotest.Checkout(t, r, "master")
			commit(12)
			_, err = r.Merge(t.Context(), repo.MergeRequest{Source: string(side)})
		case 2:
			must.Do(t, r.Close())
			for i, file := range indexFiles(t, derived) {
				damage(t, file, i)
			}
			r, err = repo.Open(w.Paths["club"], w.Options("ada", "club"))
			t.Cleanup(func() { _ = r.Close() })
		case 3:
			retyped := []table.Column{{Name: "team", Type: value.TypeDecimal}}
			_, err = r.ChangeSchema(t.Context(), repo.SchemaChange{Table: "members", Columns: retyped})
		}
		must.Do(t, err)
	}
	if derived != "" && len(indexFiles(t, derived)) == 0 {
		t.Error("no call has used an index")
	}
	return heads
}

// damage removes every second file, and changes the first byte of the others.
func damage(t *testing.T, file string, number int) {
	t.Helper()
	data, err := os.ReadFile(file)
	must.Do(t, err)
	must.Do(t, os.Remove(file))
	if number%2 == 0 {
		data[0]++
		must.Do(t, os.WriteFile(file, data, 0o600))
	}
}

// The hash of a block covers its state, its verdicts, the steps and events of its calls, its access lists and
// its schedule.
func TestBlocksAreTheSameWithAndWithoutIndexes(t *testing.T) {
	t.Parallel()
	random.Each(t, tier.Rounds(t, 7), func(t *testing.T, seed uint64) {
		if with, without := playClub(t, seed, t.TempDir()), playClub(t, seed, ""); !reflect.DeepEqual(with, without) {
			t.Errorf("the blocks with indexes are\n%v, and without\n%v", with, without)
		}
	})
}

// Each call counts the rows that the calls before it have added, so an index that misses one changes the
// block. Verify uses no index.
func TestIndexedCallsSeeRowsOfTheirBlock(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	w.Opts.DerivedPath = t.TempDir()
	r := w.Init("club", "ada")
	foundClub(t, r, 520)
	byTeam := repo.SchemaChange{Table: "members", Indexes: []table.Index{{Name: "by_team", Columns: []string{"team"}}}}
	_, err := r.ChangeSchema(t.Context(), byTeam)
	must.Do(t, err)
	repotest.Commit(t, r, "Index")
	for _, size := range []int{20, 150} { // without and with access lists
		var calls []string
		for who := 100 * size; who < 101*size; who++ {
			calls = append(calls, fmt.Sprintf(`{"call":"club.enrol","args":[%d,%d]}`, who, who%7),
				fmt.Sprintf(`{"call":"club.reward","args":["m%d"]}`, who-9))
		}
		repotest.Apply(t, r, calls...)
		repotest.Commit(t, r, "Enrolments")
	}
	_, err = r.Verify(t.Context(), repo.VerifyRequest{})
	must.Do(t, err)
}

func TestSearchesBesideCutsSeeRowsOfTheirBlock(t *testing.T) {
	t.Parallel()
	const members = 200
	r := repotest.New(t)
	_, err := r.SetContract(t.Context(), "club", []byte(`CREATE TABLE members (id INTEGER PRIMARY KEY, team INTEGER);
		CREATE TABLE pot (id INTEGER PRIMARY KEY, n INTEGER);
		CREATE FUNCTION found(size INTEGER) AS
			INSERT INTO pot (id, n) VALUES (1, 0); FOR i IN 1..size LOOP INSERT INTO members (id, team) VALUES (i, 0); END LOOP;
		END;
		CREATE FUNCTION move(who INTEGER, squad INTEGER) AS UPDATE members SET team = squad WHERE id = who; END;
		CREATE FUNCTION mix(x INTEGER) AS UPDATE pot SET n = (n * 7 + x) % 1000003 WHERE id = 1; END;
		CREATE FUNCTION draw(low INTEGER) AS
			UPDATE pot SET n = (n * 7 + (SELECT count(*) FROM members WHERE team BETWEEN low AND low + 1)) % 1000003 WHERE id = 1;
		END;
		CREATE FUNCTION find(unused TEXT) AS RETURN (SELECT n FROM pot WHERE id = 1); END;`))
	must.Do(t, err)
	repotest.Commit(t, r, "Club")
	repotest.Apply(t, r, fmt.Sprintf(`{"call":"club.found","args":[%d]}`, members))
	repotest.Commit(t, r, "Members")

	rng, teamOf, pot := random.New(t), map[int]int{}, 0
	var calls []string
	for range 3 {
		for range 100 {
			who := 1 + rng.IntN(members)
			teamOf[who] = 1 + rng.IntN(40)
			calls = append(calls, fmt.Sprintf(`{"call":"club.move","args":[%d,%d]}`, who, teamOf[who]))
		}
		for i := range 300 {
			function, x, added := "mix", i, i
			if i < 10 {
				function, x, added = "draw", 1+rng.IntN(40), 0
				for _, team := range teamOf {
					if team == x || team == x+1 {
						added++
					}
				}
			}
			calls = append(calls, fmt.Sprintf(`{"call":"club.%s","args":[%d]}`, function, x))
			pot = (pot*7 + added) % 1000003
		}
	}
	repotest.Apply(t, r, calls...)
	repotest.Commit(t, r, "Draws")

	s, err := r.Schedule(t.Context(), "")
	must.Do(t, err)
	if got := findMember(t, r, "", ""); got != fmt.Sprint(pot) || s.Cuts == 0 {
		t.Errorf("with %d cuts the pot has %s, want %d", s.Cuts, got, pot)
	}
	repotest.Verify(t, r)
}

// A clone executes blocks whose states are not stored yet, and some of them under an erasure that it has not
// stored either.
func TestIndexesFollowTransfersAndErasures(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	w.Opts.DerivedPath = t.TempDir()
	origin := w.Init("origin", "ada")
	foundClub(t, origin, 700)
	reward := func(email string) {
		repotest.Apply(t, origin, `{"call":"club.reward","args":["`+email+`"]}`)
		repotest.Commit(t, origin, "Reward")
	}
	reward("m600")
	before := repotest.Head(t, origin).String()

	derived := t.TempDir()
	w.Opts.DerivedPath = derived
	clone := w.Clone("origin", "clone", "bob")
	if got := findMember(t, clone, "m650", ""); got != "650" || len(indexFiles(t, derived)) == 0 {
		t.Fatalf("the clone finds %s, with the files %v", got, indexFiles(t, derived))
	}

	reward("m601")
	repotest.Apply(t, origin, `{"op":"put","table":"members","key":650,"fields":{"email":"new"}}`)
	repotest.Commit(t, origin, "Another address")
	_, err := origin.Erase(t.Context(), repo.EraseRequest{Table: "members", Key: "650", Fields: []string{"email"}, Reason: "asked"})
	must.Do(t, err)
	reward("new")
	reward("m651")
	_, err = clone.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)
	for _, r := range []*repo.Repo{origin, clone} {
		if old, now := findMember(t, r, "m650", before), findMember(t, r, "erased: asked", before); old != "null" || now != "650" {
			t.Errorf("the erased address finds %s, and its replacement %s", old, now)
		}
		if got := findMember(t, r, "new", ""); got != "650" {
			t.Errorf("the new address finds %s", got)
		}
	}
}

// Two tables have the same name at different times. Neither may be searched by the other's index.
func TestIndexesFollowRenamedTables(t *testing.T) {
	t.Parallel()
	opts := repotest.Options(t)
	opts.DerivedPath = t.TempDir()
	r := repotest.Init(t, faultfs.New(), opts)
	change := func(req repo.SchemaChange) {
		_, err := r.ChangeSchema(t.Context(), req)
		must.Do(t, err)
		repotest.Commit(t, r, "Schema")
	}
	for _, name := range []string{"a", "b"} {
		change(repo.SchemaChange{
			Table: name, Key: []string{"id"}, Columns: []table.Column{{Name: "id", Type: value.TypeInteger}, {Name: "email", Type: value.TypeText}},
			Indexes: []table.Index{{Name: "by_email", Columns: []string{"email"}}},
		})
		repotest.Apply(t, r, numberedLines(`{"op":"insert","table":"`+name+`","key":#,"fields":{"email":"`+name+`#"}}`, 0, 10)...)
	}

	for _, name := range []string{"a", "b"} {
		change(repo.SchemaChange{Table: name, RenameTo: "current"})
		reader, err := query.NewReader(r.Inside()).Table(t.Context(), "current", "HEAD")
		must.Do(t, err)
		var finder index.Finder
		email := (&columnar.Field{Type: value.TypeText}).AppendTextKey(nil, []byte(name+"7"))
		lookup := finder.In(reader, &index.Of("current", reader.Schema)[0])
		found, _, err := lookup.Find(t.Context(), index.Search{Equal: [][][]byte{{email}}}, 10)
		finder.Close()
		if err != nil || len(found) != 1 {
			t.Errorf("the index of %s finds %d rows: %v", name, len(found), err)
		}
		change(repo.SchemaChange{Table: "current", RenameTo: "former_" + name})
	}
}

// emptyIndexes claims that no row meets any condition.
type emptyIndexes struct{}

func (emptyIndexes) Plan(*relation.Table, []byte, []lang.Condition) vm.IndexLookup {
	return func(context.Context, state.Tree, int) ([][]byte, bool) { return nil, true }
}

func TestVerifyTrustsNoIndex(t *testing.T) {
	t.Parallel()
	fs, opts := faultfs.New(), repotest.Options(t)
	r := repotest.Init(t, fs, opts)
	foundClub(t, r, 700)
	must.Do(t, r.Close())

	r, err := repo.Open(fs, opts)
	must.Do(t, err)
	defer func() { _ = r.Close() }()
	r.Inside().Opts.Indexes = func(*plumbing.Repository) vm.Indexes { return emptyIndexes{} }
	repotest.Apply(t, r, `{"call":"club.reward","args":["m1"]}`, `{"call":"club.reward","args":["m600"]}`)
	repotest.Commit(t, r, "Rewards")
	if _, err := r.Verify(t.Context(), repo.VerifyRequest{}); !errors.Is(err, branch.ErrInvalid) {
		t.Errorf("a block that was made with a false index is verified with %v", err)
	}
}
