package cases_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/contract/cases"
	"aergo/contract/lang"
	"aergo/contract/templates"
	"aergo/internal/test/must"
)

const safeSource = `
CREATE TABLE locks (owner TEXT PRIMARY KEY, amount INTEGER CHECK (amount > 0), until INTEGER) CLOSED;
CREATE TABLE about (id TEXT PRIMARY KEY, maker TEXT) CLOSED;
CREATE UPGRADE FUNCTION setup() AS INSERT INTO about (id, maker) VALUES ('safe', caller()); END;
CREATE FUNCTION lock(sum INTEGER) AS
  LET fee = CALL fees.rate(sum);
  INSERT INTO locks (owner, amount, until) VALUES (caller(), sum - fee, block_time() + 86400000);
  EMIT locked(caller(), sum);
  EMIT paid(fee);
  RETURN block_height();
END;
CREATE FUNCTION unlock() AS
  REQUIRE has_role(caller(), 'clerk') OR block_time() >= (SELECT until FROM locks WHERE owner = caller()) ELSE 'not yet';
  DELETE FROM locks WHERE owner = caller();
END;
CREATE FUNCTION size(f FILE) AS RETURN file_size(f); END;
`

func run(lines string) (cases.Result, error) {
	fees := cases.Source{Name: "fees", Language: 2, Text: `CREATE FUNCTION rate(n INTEGER) AS RETURN floor(n / 10); END;`}
	return cases.Run(cases.Source{Name: "safe", Language: 2, Text: lines + safeSource}, cases.Environment{Contracts: []cases.Source{fees}})
}

// TestCaseLinesReportTheirResults runs the test cases in a contract's comments. A line that is expected to
// fail ends with " | " and the result that it gets instead.
func TestCaseLinesReportTheirResults(t *testing.T) {
	for name, text := range map[string]string{
		"time": `-- case: lock(10) by ada at 2026-01-01
			-- then: unlock() by ada after 23 hours  refuses not yet
			-- then: unlock() by ada at 2026-01-01T23:59:59 | refuses not yet
			-- then: unlock() by ada after 1 second  answers null
			-- lacks: locks {"owner":"ada"}`,
		"each by itself": `-- case: lock(10) by ada  answers 2
			-- case: lock(10) by ada  answers 2.0
			-- then: lock(10) by ada  answers 3 | refuses there is a row with this key in locks already`,
		"given": `-- given: time 2026-01-01
			-- given: setup() by cy
			-- given: lock(20) by ada
			-- given: member ben {"roles":["clerk"]}
			-- given: locks {"owner":"ben","amount":1,"until":99999999999999}
			-- case: unlock() by ben
			-- has: about {"maker":"cy"}
			-- has: locks {"owner":"ada","amount":18,"until":1767312000000}
			-- has: locks {"owner":"ada","amount":20} | a row with amount 18, owner 'ada'
			-- lacks: locks {"amount":18} | a row with amount 18`,
		"events in their order": `-- case: lock(10) by ada
			-- emits: nothing | safe.locked('ada', 10), safe.paid(1)
			-- emits: fees.paid(1) | safe.locked('ada', 10), safe.paid(1)
			-- emits: safe.paid(1)
			-- emits: locked('ada', 10) | nothing`,
		"rules": `-- case: lock(0)  refuses amount > 0
			-- emits: nothing
			-- has: about {"maker":"somebody"}`,
		"other contracts": `-- given: contract store from shop
			-- case: fees.rate(50)  answers 5
			-- then: store.deliver('pen', 2)  answers 2`,
		"self": `-- given: contract store from shop
			-- case: store.deliver(self(), 2)
			-- then: store.sell('self()', 1)  refuses no item named self
			-- has: stock {"item":"contract:safe"}`,
		"files": `-- case: size('four')  answers 4`,
		"prose": "-- then: nothing happens\n-- case: size('')\n\n-- has: no meaning here",
	} {
		var lines []string
		got := map[int]string{}
		for i, line := range strings.Split(text, "\n") {
			line, got[i+1], _ = strings.Cut(line, " | ")
			lines = append(lines, line)
		}
		result, err := run(strings.Join(lines, "\n"))
		if err != nil || len(result.Tried) == 0 {
			t.Fatalf("%s: %d lines were tried: %v", name, len(result.Tried), err)
		}
		for _, tried := range result.Tried {
			if want := got[tried.Line]; tried.Holds != (want == "") || !tried.Holds && tried.Got != want {
				t.Errorf("%s: %+v", name, tried)
			}
		}
	}
}

func TestCoverageListsLinesThatNoCaseRuns(t *testing.T) {
	result, err := run("-- case: unlock()  refuses not yet")
	must.Do(t, err)
	if want := []int{6, 7, 8, 9, 10, 14, 16}; result.Lines != 9 || !slices.Equal(result.Missed, want) {
		t.Errorf("of %d lines it misses %v, want %v of 9", result.Lines, result.Missed, want)
	}
}

var invalidLines = map[string]string{
	"-- case: lock(":                             "expected FUNCTION",
	"-- case: lock(1) gives 5":                   `expected "answers VALUE"`,
	"-- case: lock(1) after 5":                   `expected "answers VALUE"`,
	"-- case: lock(1) after 5 weeks":             "expected a number of",
	"-- case: lock(1) at noon":                   "is not a time",
	"-- case: none.f()":                          "there is no contract none",
	"-- case: g()":                               "there is no function g",
	"-- given: lock(0)":                          "does not hold",
	"-- given: locks":                            "expected TABLE",
	`-- given: none {"a":1}`:                     "there is no table none",
	`-- given: member ada {"role":"x"}`:          "expected member NAME",
	`-- given: member ada {"may":"all"}`:         "permission of a member",
	`-- given: member ada {"key":"00"}`:          "a key must have 64",
	"-- given: contract c from none":             "unknown template none",
	"-- given: contract safe from shop":          "the name safe is already used",
	"-- case: size('')\n-- emits: a(), b()":      "expected one",
	"-- case: size('')\n-- has: locks {\"x\":1}": "has no column x",
}

func TestInvalidCaseLinesAreReportedWithLineAndReason(t *testing.T) {
	for text, words := range invalidLines {
		_, err := run(text)
		if at := new(lang.Error); !errors.As(err, &at) || at.Line != 1+strings.Count(text, "\n") || !strings.Contains(at.Message, words) {
			t.Errorf("%s: %v, want %q", text, err, words)
		}
	}
}

func FuzzLines(f *testing.F) {
	for text := range invalidLines {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := run(text); err != nil && !errors.Is(err, lang.ErrProgram) {
			t.Errorf("the error says nothing about the source: %v", err)
		}
	})
}

func TestAGivenTemplateReplacesAContractThatHasRun(t *testing.T) {
	token, _ := templates.Source("token", "coin")
	const lines = `-- given: size('a')
		-- given: contract coin from token
		-- given: coin.setup() by ada
		-- case: coin.mint('ben', 1) by ada
`
	around := cases.Environment{Contracts: []cases.Source{{Name: "coin", Language: 2, Text: token}}}
	result, err := cases.Run(cases.Source{Name: "safe", Language: 2, Text: lines + safeSource}, around)
	must.Do(t, err)
	if len(result.Tried) != 1 || !result.Tried[0].Holds {
		t.Errorf("the case gives %+v", result.Tried)
	}
}
