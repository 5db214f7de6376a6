package script

import (
	"errors"
	"testing"

	"aergo/contract/engine"
)

// TestLongTextsTakeSteps has expressions whose work grows with their texts, as everybody who verifies has to do it.
func TestLongTextsTakeSteps(t *testing.T) {
	p, err := compile(1, `
CREATE PRIVATE FUNCTION long() AS
  LET s = 'aaaaaaa';
  FOR a IN (SELECT 1 UNION SELECT 2 UNION SELECT 3 UNION SELECT 4 UNION SELECT 5) LOOP LET s = s||s||s||s||s||s||s||s; END LOOP;
  RETURN s;
END;
CREATE FUNCTION matches() AS LET s = CALL long(); LET p = substr(s, 1, 2000); RETURN s LIKE '%' || p || 'b'; END;
CREATE FUNCTION measures() AS LET s = CALL long(); RETURN length(s); END;
CREATE FUNCTION compares() AS LET s = CALL long(); RETURN s < s; END;
CREATE FUNCTION makes() AS LET s = CALL long(); END;`)
	if err != nil {
		t.Fatal(err)
	}
	l := &memory{}
	_, made, err := run(p, l, "makes")
	if err != nil {
		t.Fatal(err)
	}
	const bytes = 7 << 15
	for name, least := range map[string]int{"measures": bytes / bytesForAStep, "compares": 2 * bytes / bytesForAStep} {
		if _, steps, err := run(p, l, name); err != nil || steps-made < least {
			t.Errorf("%s takes %d steps for the text, %v, and at least %d were wanted", name, steps-made, err, least)
		}
	}
	refused := &engine.Refusal{}
	if _, steps, err := run(p, l, "matches"); !errors.As(err, &refused) || steps <= engine.DefaultSteps {
		t.Errorf("a pattern that is tried at each character ends after %d steps with %v", steps, err)
	}
}
