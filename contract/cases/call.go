package cases

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"aergo/contract/aergosql"
	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/contract/vm"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// call is a function or an event with its values, as a line writes it.
type call struct {
	contract, name string // the contract is empty if the line names none
	args           []lang.Value
}

// parseCall reads [CONTRACT.]NAME(LITERAL, ...), and returns what stands behind it.
func parseCall(text string) (c call, rest string, err error) {
	if before, _, _ := strings.Cut(text, "("); strings.Contains(before, ".") && !strings.HasPrefix(text, `"`) {
		dot := strings.LastIndex(before, ".") // the name of a built-in contract has one, too
		c.contract, text = text[:dot], text[dot+1:]
	}
	c.name, c.args, rest, err = aergosql.ParseCall(text)
	return c, rest, err
}

// expandSelf writes the name of the tested contract, as those see it that it calls, for each self() outside a
// text. So cases hold under whichever name it is set.
func (w *testLedger) expandSelf(text string) string {
	parts := strings.Split(text, "'")
	for i := 0; i < len(parts); i += 2 {
		parts[i] = strings.ReplaceAll(parts[i], "self()", "'contract:"+strings.ReplaceAll(w.tested, "'", "''")+"'")
	}
	return strings.Join(parts, "'")
}

var errCallForm = errors.New(`expected "answers VALUE" or "refuses WORDS" after the call and any by NAME, at DATE or after N days`)

// tryCall makes the call of a line, in a block of its own, and compares.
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
	if words = words[taken:]; len(words) > 0 {
		verb, want = words[0], strings.Join(words[1:], " ")
	}
	if verb != "" && verb != "answers" && verb != "refuses" {
		return LineResult{}, errCallForm
	}
	if of, said, ok := strings.Cut(want, "."+c.name+": "); ok && verb == "refuses" && !strings.Contains(of, " ") {
		want = said // as aergo call says it, with the name of the contract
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
	t.Holds = verb == "" || verb == "answers" && (t.Got == t.Want || isAnswer(answer, want))
	return t, nil
}

// parseCallOptions takes the words that say who calls and when, moves the time on, and returns how many they
// are.
func (w *testLedger) parseCallOptions(words []string) (caller string, taken int, err error) {
	caller = somebody
	for err == nil && taken+1 < len(words) {
		switch words[taken] {
		case "by":
			caller = words[taken+1]
		case "from": // the message of a contract of the same name
			caller = words[taken+1] + ":" + w.tested
		case "at":
			w.block.TimeMillis, err = timeOf(words[taken+1])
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

// timeOf reads a date, or a time of one, in UTC, as milliseconds since the Unix epoch.
func timeOf(text string) (uint64, error) {
	for _, layout := range []string{time.DateOnly, "2006-01-02T15:04", "2006-01-02T15:04:05", time.RFC3339} {
		if t, err := time.Parse(layout, text); err == nil && t.UnixMilli() >= 0 {
			return uint64(t.UnixMilli()), nil
		}
	}
	return 0, fmt.Errorf("%.40q is not a time since 1970: write 2026-01-31 or 2026-01-31T12:00", text)
}

// advanceTime moves the time on.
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

// isAnswer reports whether a value in JSON is what a function has answered.
func isAnswer(answer []byte, want string) bool {
	enc, err := value.ParseJSON([]byte(want))
	if err != nil {
		return false
	}
	a, errA := lang.OfAny(answer)
	b, errB := lang.OfAny(enc)
	return errA == nil && errB == nil && equalValues(a, b)
}

// equalValues reports whether two values are one: 5 is 5.00.
func equalValues(a, b lang.Value) bool { return string(a.Identity(nil)) == string(b.Identity(nil)) }

// call makes a call behind the upgrades that it needs, and keeps what it does.
func (w *testLedger) call(c call, caller string) (*execution.Outcome, error) {
	if c.contract == "" {
		c.contract = w.tested
	}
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

// argumentsOf encodes arguments. A text stands for a file that holds it, where the function wants a file.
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

// upgradeAll runs the upgrades that no line has asked for. One may need another contract's, so it goes on as
// long as any succeeds; a contract whose upgrade never does says so when it is called.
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
			out, err := w.run(&table.Call{Contract: name, Function: c.Waits[0].Name}, somebody)
			if err != nil {
				return err
			}
			again = again || out.Exclusion == nil
		}
	}
	return nil
}

// run runs a call in the next block, and keeps what it does.
func (w *testLedger) run(c *table.Call, caller string) (*execution.Outcome, error) {
	out := &execution.Outcome{}
	names := object.NewChunkBuilder()
	tx, err := w.runtime.Draft(w, c, [object.PublicSize]byte{}, w.block.TimeMillis, names)
	if refused := new(lang.Refusal); errors.As(err, &refused) { // a private function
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
