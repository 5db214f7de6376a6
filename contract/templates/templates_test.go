package templates_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"aergo/contract/aergosql"
	"aergo/contract/cases"
	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/contract/templates"
)

// checkCases runs the test cases in source, with the other contracts installed, and reports each failing case
// as a test error.
func checkCases(t *testing.T, name, source string, others ...cases.Source) cases.Result {
	t.Helper()
	result, err := cases.Run(cases.Source{Name: name, Text: source, Language: 2}, cases.Environment{Contracts: others})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range result.Tried {
		if !c.Holds {
			t.Errorf("line %d: %s %s, but got: %s", c.Line, c.Case, c.Want, c.Got)
		}
	}
	return result
}

func sourceOf(t *testing.T, template, name string) string {
	t.Helper()
	source, ok := templates.Source(template, name)
	if !ok || strings.Contains(source, "{{") {
		t.Fatalf("template %s is missing or not filled in", template)
	}
	return source
}

// nameFor returns name, or the template's own name if the template must be installed under it.
func nameFor(template, name string) string {
	if templates.HasFixedName(template) {
		return template
	}
	return name
}

func compile(t *testing.T, source string) lang.Program {
	t.Helper()
	language, _ := languages.Of(2).ForSource(source)
	p, err := language.Compile(source)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestTemplatesPassTheirCases checks that each template passes its test cases, that the cases cover every
// line, and that there are no warnings. The source is generated for a name with unusual characters, and
// installed under a different name unless the template's name is fixed.
func TestTemplatesPassTheirCases(t *testing.T) {
	for _, template := range templates.Names() {
		t.Run(template, func(t *testing.T) {
			source := sourceOf(t, template, `3 é's-"x"`)
			if result := checkCases(t, nameFor(template, "it's renamed"), source); len(result.Missed) > 0 {
				t.Errorf("no case reaches the lines %v", result.Missed)
			}
			if warnings := compile(t, source).(*aergosql.Program).InspectWith(nil); len(warnings) > 0 {
				t.Errorf("warnings: %v", warnings)
			}
		})
	}
}

// TestTablesOfTemplatesAreClosed checks that the tables of each template but the starter are closed and named
// after their contract. So only the contract's functions can change the rows, and a repository can install a
// template twice.
func TestTablesOfTemplatesAreClosed(t *testing.T) {
	for _, template := range templates.Names() {
		name := nameFor(template, "mine")
		for _, table := range compile(t, sourceOf(t, template, name)).Describe().Tables {
			if template != templates.Starter && (!table.Closed || !strings.HasPrefix(table.Name, name+"_")) {
				t.Errorf("%s: table %s is open, or is not named after its contract", template, table.Name)
			}
		}
	}
}

var (
	// goodCall matches a case line with a successful call of the contract's own function. Its groups are the
	// text up to the opening parenthesis, the function, the arguments, and the closing parenthesis with the
	// caller.
	goodCall = regexp.MustCompile(`^(-- (?:case|then|given): (\w+)\()(.+)(\) by \w+:?)(?:  answers .*)?$`)
	argument = regexp.MustCompile(`x?'[^']*'|\[(\[[^]]*]|[^]])*]|\w+(\(\))?`)
	number   = regexp.MustCompile(`^\d+$`)
)

// TestTemplateFunctionsRefuseBadArguments takes one successful call of each function that a person calls
// directly, makes each of its arguments invalid in turn, and expects a refusal. The calls in takesBack are
// exempt, because zero or NULL is valid there.
func TestTemplateFunctionsRefuseBadArguments(t *testing.T) {
	takesBack := []string{
		"token: approve('ben', 0)", "items: approve(NULL, 'owl')", "council: prefer('ben', 0)", "coin: approve('ben', 0)",
		"hub: charge('cash', 0)", "hub: appoint('kim', 0)",
		"hub: agree(0, 60, TRUE, 7)", "hub: agree(20, 0, TRUE, 7)", "hub: agree(20, 60, TRUE, 0)",
		"treasury: approve('ben', 0)", "stake: nominate(500, 0)",
		"puzzles: configure('hash', 3, 0, 300)", "reputation: rate('ben', 0)",
	}
	for _, call := range []string{
		"trust('acme', 0, 0)", "trust('acme', 50, 0)", "split('market', 0, 5, 3)", "split('market', 2, 0, 3)", "split('market', 2, 5, 0)",
	} {
		takesBack = append(takesBack, "coin: "+call, "items: "+call, "treasury: "+call)
	}
	for _, template := range templates.Names() {
		if template == templates.Starter {
			continue
		}
		t.Run(template, func(t *testing.T) {
			var lines, spoiled []string
			for line := range strings.SplitSeq(sourceOf(t, template, "mine"), "\n") {
				if m := goodCall.FindStringSubmatch(line); m != nil && !slices.Contains(spoiled, m[2]) {
					spoiled = append(spoiled, m[2])
					for _, args := range badArguments(m[3]) {
						if !slices.Contains(takesBack, fmt.Sprintf("%s: %s(%s)", template, m[2], args)) {
							lines = append(lines, m[1]+args+m[4]+"  refuses")
						}
					}
				}
				lines = append(lines, line)
			}
			if len(spoiled) < 3 && !slices.Equal(spoiled, []string{"rate"}) { // reputation has only this one
				t.Errorf("only %v are tried", spoiled)
			}
			checkCases(t, nameFor(template, "mine"), strings.Join(lines, "\n"))
		})
	}
}

// badArguments returns the variants of the argument list args in which one argument is NULL, or one number is
// zero, negative or fractional.
func badArguments(args string) (all []string) {
	for _, at := range argument.FindAllStringIndex(args, -1) {
		bad := []string{"NULL"}
		if number.MatchString(args[at[0]:at[1]]) {
			bad = append(bad, "0", "-1", "1.5")
		}
		for _, b := range bad {
			all = append(all, args[:at[0]]+b+args[at[1]:])
		}
	}
	return all
}

// crooked is the source of a token that behaves correctly until a call of play enables one of its tricks.
const crooked = `
CREATE TABLE balances (holder TEXT PRIMARY KEY, balance INTEGER) CLOSED;
CREATE TABLE tricks (trick TEXT PRIMARY KEY) CLOSED;
CREATE FUNCTION play(what TEXT) AS INSERT INTO tricks (trick) VALUES (what); END;
CREATE FUNCTION balanceOf(owner TEXT) AS RETURN coalesce((SELECT balance FROM balances WHERE holder = owner), 0); END;
CREATE PRIVATE FUNCTION add(owner TEXT, amount INTEGER) AS
  LET had = CALL balanceOf(owner);
  DELETE FROM balances WHERE holder = owner;
  INSERT INTO balances (holder, balance) VALUES (owner, had + amount);
END;
CREATE FUNCTION transfer(receiver TEXT, amount INTEGER) AS
  LET paid = CALL transferFrom(caller(), receiver, amount);
  RETURN paid;
END;
CREATE FUNCTION transferFrom(owner TEXT, receiver TEXT, amount INTEGER) AS
  LET played = [SELECT trick FROM tricks];
  LET back = caller();
  REQUIRE receiver NOT IN played ELSE receiver || ' is barred';
  IF 'false' IN played THEN RETURN FALSE; END IF;
  IF 'idle' IN played THEN RETURN TRUE; END IF;
  IF 'call back' IN played THEN CALL back.withdraw('crooked'); END IF;
  CALL add(owner, -amount - iif('fee on top' IN played, 1, 0));
  CALL add(receiver, amount - iif('fee inside' IN played, 1, 0));
  RETURN TRUE;
END;`

func withCrooked(t *testing.T, template string, lines ...string) {
	t.Helper()
	source := sourceOf(t, template, "mine") + "\n-- " + strings.Join(lines, "\n-- ")
	checkCases(t, "mine", source, cases.Source{Name: "crooked", Text: crooked, Language: 2})
}

// TestTemplatesRefuseFalsePaymentsOfMisbehavingTokens runs the templates that handle tokens against a
// misbehaving token. They must not credit payments that did not arrive, nor make payments from other people's
// funds.
func TestTemplatesRefuseFalsePaymentsOfMisbehavingTokens(t *testing.T) {
	for template, use := range map[string]struct{ given, payIn string }{
		"escrow":    {"time 2026-01-01", "deposit('x', 'ada', 'crooked', 10, 'cy', 1)"},
		"orderbook": {"time 2026-01-01", "sell('x', 'crooked', 10, 'coin', 1)"},
		"election":  {"announce('x', ['a', 'b'], 'crooked', 1) by ada", "vote('x', 'a', 'crooked', 10)"},
		"auction": {
			`mine_lots {"origin":"zoo","id":"x","seller":"ada","currency":"crooked","minimum":1,"leader":"ada","held":0,"ends":9}`,
			"bid('zoo', 'x', 'crooked', 10)",
		},
	} {
		t.Run(template, func(t *testing.T) {
			lines := []string{
				"given: " + use.given, `given: mine_debts {"creditor":"ben","currency":"crooked","due":5}`,
				"case: " + use.payIn + " by ben", "then: withdraw('crooked') by ben  answers 5",
			}
			for _, c := range []struct{ trick, payIn, payOut string }{
				{"false", "refuses not paid in", "refuses not paid out"},
				{"idle", "refuses not paid in", "refuses not paid out"},
				{"fee inside", "refuses not paid in", "answers 5"},
				{"fee on top", "", "refuses not paid out"},
				{"call back", "refuses running", "refuses running"},
			} {
				lines = append(lines, "case: crooked.play('"+c.trick+"')",
					"then: "+use.payIn+" by ben  "+c.payIn, "then: withdraw('crooked') by ben  "+c.payOut)
			}
			withCrooked(t, template, lines...)
		})
	}

	withCrooked(t, "signers", "case: crooked.play('false')", "then: pay('x', 'crooked', 'dan', 1) by ada",
		"then: pay('x', 'crooked', 'dan', 1) by ben  refuses has not paid", `lacks: mine_passed {"name":"x"}`)
}

// TestAuctionCompletesWhenBidderCannotBeRefunded checks that a bidder can be outbid, and the auction
// completed, even if the token refuses to pay that bidder back.
func TestAuctionCompletesWhenBidderCannotBeRefunded(t *testing.T) {
	withCrooked(t, "auction",
		"case: zoo.mint('ada', 'elk', 'an elk') by ada", "then: offer('zoo', 'elk', 'crooked', 1, 1) by ada",
		"then: bid('zoo', 'elk', 'crooked', 1) by ben", "then: crooked.play('ben')", "then: bid('zoo', 'elk', 'crooked', 2) by cy",
		"then: withdraw('crooked') by ben  refuses ben is barred", "then: claim('zoo', 'elk') by cy after 1 hour",
		"then: withdraw('crooked') by ada  answers 2", "then: owed('ben', 'crooked')  answers 1")
}

// TestFillsAreBounded checks that an order can be matched with 50 others, and is refused if it would match
// more.
func TestFillsAreBounded(t *testing.T) {
	for mine, theirs := range map[string]string{"buy": "sell", "sell": "buy"} {
		var lines []string
		for i := range 51 {
			lines = append(lines, fmt.Sprintf("given: %s('%d', 'crooked', 1, 'contract:crooked', 1) by ben", theirs, i))
		}
		withCrooked(t, "orderbook", append(lines,
			"case: "+mine+"('x', 'crooked', 51, 'contract:crooked', 1) by ada  refuses at most 50 others",
			"then: "+mine+"('x', 'crooked', 50, 'contract:crooked', 1) by ada  answers 0",
			`has: mine_orders {"id":"50","unfilled":1}`)...)
	}
}
