package oplog

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/must"
)

// TestRepairCorrectsEveryFlippedBit flips each bit of a log in turn, and checks that the damage is detected
// and that Repair corrects it.
func TestRepairCorrectsEveryFlippedBit(t *testing.T) {
	text, starts := threeEntries(t)
	for bit := range len(text) * 8 {
		bad := []byte(text)
		bad[bit/8] ^= 1 << (bit % 8)
		fs := withContent(t, string(bad))
		l := New(fs, path)
		if _, err := numbers(t, l); !errors.Is(err, ErrDamaged) {
			t.Fatalf("bit %d: %v", bit, err)
		}
		m, err := l.Repair(t.Context())
		if err != nil || m == nil || m.Lost != 0 || m.Lines != 1 || content(t, fs) != text {
			t.Fatalf("bit %d: %+v, %v, %q", bit, m, err, content(t, fs))
		}
	}
	fs := withContent(t, text[:starts[1]+20]+"?????"+text[starts[1]+25:])
	l := New(fs, path)
	m, err := l.Repair(t.Context())
	if err != nil || m == nil || m.Lost != 1 {
		t.Fatalf("a lost line: %+v, %v", m, err)
	}
	if list, err := numbers(t, l); err != nil || fmt.Sprint(list) != "[2 1]" {
		t.Errorf("without the lost line: %v, %v", list, err)
	}
	_, err = util.ReadFile(fs, m.Kept)
	must.Do(t, err)
	if m, err := l.Repair(t.Context()); m != nil || err != nil {
		t.Errorf("a sound log: %+v, %v", m, err)
	}
}

// TestLossOfAcknowledgedTailIsDamage damages the end of a log in ways that look like an interrupted append.
// Because the lost entries had been acknowledged, the log must report damage.
func TestLossOfAcknowledgedTailIsDamage(t *testing.T) {
	ctx := t.Context()
	text, starts := threeEntries(t)
	last := starts[2]
	for name, test := range map[string]struct {
		left string
		kept string
	}{
		"several bytes have changed": {text[:last+10] + "????" + text[last+14:], "[2 1]"},
		"a part is gone":             {text[:last+10], "[2 1]"},
		"the last line is gone":      {text[:last], "[2 1]"},
		"zeros":                      {text[:last] + strings.Repeat("\x00", len(text)-last), "[2 1]"},
		"two lines are gone":         {text[:starts[1]], "[1]"},
		"all is gone":                {"", "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			fs := withContent(t, text)
			l := New(fs, path)
			_, err := l.Append(ctx, Entry{Who: "ada", Verb: "put"})
			must.Do(t, err)
			whole := content(t, fs)
			must.Do(t, util.WriteFile(fs, path, []byte(test.left), 0o644))
			if _, err := l.Append(ctx, Entry{Who: "ada", Verb: "put"}); !errors.Is(err, ErrDamaged) || content(t, fs) != test.left {
				t.Fatalf("append: %v, and the log is %q", err, content(t, fs))
			}
			if _, err := numbers(t, l); !errors.Is(err, ErrDamaged) {
				t.Fatalf("read: %v", err)
			}
			m, err := l.Repair(ctx)
			must.Do(t, err)
			left, err := numbers(t, l)
			must.Do(t, err)
			if fmt.Sprint(left) != test.kept || m.Lost != 4-len(left) {
				t.Errorf("left %v, %+v", left, m)
			}
			_, err = l.Append(ctx, Entry{Who: "ada", Verb: "put"})
			must.Do(t, err)

			// The file that records the newest durable entry gives only a lower bound, so a log with more
			// entries is valid too.
			must.Do(t, util.WriteFile(fs, path, []byte(whole), 0o644))
			_, err = numbers(t, l)
			must.Do(t, err)
		})
	}
}
