package cases

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/contract/vm"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// call is a function call or an event with its arguments, as written in a directive.
type call struct {
	contract, name string // contract is empty if the directive names none
	args           []lang.Value
}

// parseCall parses [CONTRACT.]NAME(LITERAL, ...) at the start of text, and returns the remaining text.
func parseCall(text string) (c call, rest string, err error) {
	if before, _, _ := strings.Cut(text, "("); strings.Contains(before, ".") && !strings.HasPrefix(text, `"`) {
		dot := strings.LastIndex(before, ".") // the name of a built-in contract contains a dot too
		c.contract, text = text[:dot], text[dot+1:]
	}
	c.name, c.args, rest, err = syntax.ParseCall(text)
	return c, rest, err
}

// expandSelf replaces each self() outside string literals with the caller name of the tested contract,
// 'contract:NAME'. So the cases pass under whichever name the contract is deployed.
func (w *testLedger) expandSelf(text string) string {
	parts := strings.Split(text, "'")
	for i := 0; i < len(parts); i += 2 {
		parts[i] = strings.ReplaceAll(parts[i], "self()", "'contract:"+strings.ReplaceAll(w.tested, "'", "''")+"'")
	}
	return strings.Join(parts, "'")
}

var errCallForm = errors.New(`expected "answers VALUE" or "refuses WORDS" after the call and any by NAME, at DATE or after N days`)

// tryCall runs the call in a directive, in a block of its own, and compares the outcome with the expected
// one.
func (w *testLedger) tryCall(text string) (LineResult, error) {
	text = w.expandSelf(text)
	c, rest, err := parseCall(text)
	if err != nil {
		return LineResult{}, fmt.Errorf("expected FUNCTION(...) [by NAME] answers VALUE, or refuses WORDS: %w", err)
	}
	words := strings.Fields(rest)
	caller, taken, err := w.parseCallOptions(words)
	if err != nil {
		return LineResult{}, err
	}
	t := LineResult{IsCall: true, Case: strings.Join(append([]string{strings.TrimSuffix(text, rest)}, words[:taken]...), " ")}
	verb, want := "", ""
	words = words[taken:]
	if len(words) > 0 {
		verb, want = words[0], strings.Join(words[1:], " ")
	}
	if verb != "" && verb != "answers" && verb != "refuses" {
		return LineResult{}, errCallForm
	}
	if of, said, ok := strings.Cut(want, "."+c.name+": "); ok && verb == "refuses" && !strings.Contains(of, " ") {
		want = said // drop the CONTRACT.FUNCTION prefix that "aergo call" prints
	}

	out, err := w.call(c, caller)
	if err != nil {
		return LineResult{}, err
	}
	t.Want, t.Steps, w.events = strings.TrimSpace(verb+" "+want), int(out.CostUnits), out.Events
	if out.Exclusion != nil {
		_, why, _ := strings.Cut(string(out.Exclusion.Found), "."+c.name+": ")
		if caller == syntax.Links {
			_, why, _ = strings.Cut(string(out.Exclusion.Found), callBack+": ")
		}
		if out.Exclusion.Reason != object.ReasonContract {
			why = string(out.Exclusion.Found)
		}
		t.Got, t.Holds = "refuses "+why, verb == "refuses" && strings.Contains(why, want)
		return t, nil
	}

	answer := out.Result
	if answer == nil {
		answer = value.AppendNull(nil)
	}
	t.Got = "answers " + string(value.AppendJSON(nil, answer))
	t.Holds = verb == "" || verb == "answers" && (t.Got == t.Want || matchesAnswer(answer, want))
	return t, nil
}

// parseCallOptions parses the options by, from, at and after at the start of words, and updates the block
// time accordingly. It returns the caller and the number of words consumed.
func (w *testLedger) parseCallOptions(words []string) (caller string, taken int, err error) {
	caller = defaultCaller
	for err == nil && taken+1 < len(words) {
		switch words[taken] {
		case "by":
			caller = words[taken+1]
		case "from": // a message from a contract of the same name in another ledger
			caller = words[taken+1] + ":" + w.tested
		case "at":
			w.block.TimeMillis, err = parseTime(words[taken+1])
		case "after":
			if taken+2 >= len(words) {
				return "", 0, errCallForm
			}
			err = w.advanceTime(words[taken+1], words[taken+2])
			taken++
		default:
			return caller, taken, nil
		}
		taken += 2
	}
	return caller, taken, err
}

// parseTime parses a date with an optional time of day, by default in UTC, and returns milliseconds since the
// Unix epoch.
func parseTime(text string) (uint64, error) {
	for _, layout := range []string{time.DateOnly, "2006-01-02T15:04", "2006-01-02T15:04:05", time.RFC3339} {
		if t, err := time.Parse(layout, text); err == nil && t.UnixMilli() >= 0 {
			return uint64(t.UnixMilli()), nil
		}
	}
	return 0, fmt.Errorf("%.40q is not a time since 1970: write 2026-01-31 or 2026-01-31T12:00", text)
}

// advanceTime adds count units to the block time.
func (w *testLedger) advanceTime(count, unit string) error {
	units := map[string]uint64{"millisecond": 1, "second": 1000, "minute": 60_000, "hour": 3_600_000, "day": 86_400_000}
	millis := units[strings.TrimSuffix(unit, "s")]
	n, err := strconv.ParseUint(count, 10, 24)
	if err != nil || millis == 0 {
		return fmt.Errorf("after %.20s %.20s: expected a number of milliseconds, seconds, minutes, hours or days", count, unit)
	}
	w.block.TimeMillis += n * millis
	return nil
}

// matchesAnswer reports whether the encoded result of a function equals want, a value in JSON.
func matchesAnswer(answer []byte, want string) bool {
	enc, err := value.ParseJSON([]byte(want))
	if err != nil {
		return false
	}
	a, errA := lang.OfAny(answer)
	b, errB := lang.OfAny(enc)
	return errA == nil && errB == nil && equalValues(a, b)
}

// equalValues reports whether two values are equal. Numbers are compared by value, so 5 equals 5.00.
func equalValues(a, b lang.Value) bool { return string(a.Identity(nil)) == string(b.Identity(nil)) }

// call runs the contract call c, and applies its changes to the test ledger. Unless c itself calls an upgrade
// function, call first runs the upgrade functions that have not run yet.
func (w *testLedger) call(c call, caller string) (*execution.Outcome, error) {
	c.contract = cmp.Or(c.contract, w.tested)
	found, err := w.runtime.Find(w, c.contract)
	if err != nil {
		return nil, err
	}
	if found == nil {
		return nil, fmt.Errorf("there is no contract %s; to let the cases call it, add --with FILE", c.contract)
	}
	f := found.Function(c.name)
	if f == nil {
		return nil, fmt.Errorf("there is no function %s", c.name)
	}

	if !f.Upgrade {
		if err := w.upgradeAll(); err != nil {
			return nil, err
		}
	}
	if caller == syntax.Links {
		if c, err = callbackCall(c); err != nil {
			return nil, err
		}
		f = &lang.Function{}
	}
	args, err := argumentsOf(f, c.args)
	if err != nil {
		return nil, err
	}
	return w.run(&table.Call{Contract: c.contract, Function: c.name, Args: args}, caller)
}

// argumentsOf encodes the arguments of f. A text passed for a file parameter becomes a file with that
// content.
func argumentsOf(f *lang.Function, values []lang.Value) ([][]byte, error) {
	args := make([][]byte, len(values))
	for i, v := range values {
		var err error
		if i < len(f.Parameters) && f.Parameters[i].Type == value.TypeFile.String() && v.Kind() == lang.Text {
			var ref object.FileRef
			ref, err = object.CutFile(strings.NewReader(v.Text()), func(object.Hash, []byte) error { return nil })
			args[i] = value.AppendFile(nil, ref)
		} else {
			args[i], err = v.Append(nil)
		}
		if err != nil {
			return nil, err
		}
	}
	return args, nil
}

// upgradeAll runs the pending upgrade functions that the test case has not called explicitly. One contract's
// upgrade may depend on another contract's, so upgradeAll repeats its pass over the contracts until no
// further upgrade succeeds. An upgrade that never succeeds is reported when its contract is called.
func (w *testLedger) upgradeAll() error {
	for again := true; again; {
		again = false
		for _, name := range w.contracts {
			c, err := w.runtime.Find(w, name)
			if err != nil {
				return err
			}
			if len(c.Waits) == 0 {
				continue
			}
			out, err := w.run(&table.Call{Contract: name, Function: c.Waits[0].Name}, defaultCaller)
			if err != nil {
				return err
			}
			again = again || out.Exclusion == nil
		}
	}
	return nil
}

// run executes a call in the next block, and applies its effects.
func (w *testLedger) run(c *table.Call, caller string) (*execution.Outcome, error) {
	out := &execution.Outcome{}
	names := object.NewChunkBuilder()
	tx, err := w.runtime.Draft(w, c, [object.PublicSize]byte{}, w.block.TimeMillis, names)
	if refused, ok := errors.AsType[*lang.Refusal](err); ok { // the function is private
		out.Exclude(object.Exclusion{Reason: object.ReasonRule, Found: []byte(refused.Words)})
		return out, nil
	}
	if err != nil {
		return nil, err
	}

	w.caller = caller
	w.block.Height++
	err = w.runtime.Trace(&tx, w.runtime.Prepare(names.Names()), w, out, func(s vm.Step) {
		if s.Kind == vm.StepLine && s.Contract == w.tested {
			delete(w.coverage.missed, s.Line)
		}
	})
	if err != nil {
		return nil, err
	}
	return out, w.apply(out.Effects)
}
