package execution_test

import (
	"errors"
	"reflect"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/table/execution"
)

func TestGrowthAddsUpRowsAndTakesTheGreatestOfAField(t *testing.T) {
	var g execution.Growth
	for _, step := range []struct {
		field       string // empty for the row
		bytes, want int
	}{{"", 5, 5}, {"", 5, 10}, {"a", 7, 17}, {"a", 3, 17}, {"a", 9, 19}, {"b", 9, 28}} {
		a := execution.Access{Part: execution.PartRow, Field: step.field, GrowBytes: step.bytes}
		if step.field != "" {
			a.Part = execution.PartField
		}
		g.Add(&a)
		if g.Bytes() != step.want {
			t.Fatalf("after %+v the bound is %d", step, g.Bytes())
		}
	}

	g.Reset()
	g.Add(&execution.Access{Part: execution.PartField, Field: "a", GrowBytes: 2})
	if g.Bytes() != 2 {
		t.Errorf("after Reset the bound is %d, want 2", g.Bytes())
	}
}

func TestGrowthDoesNotWrapAround(t *testing.T) {
	var g execution.Growth
	for range 4 {
		g.Add(&execution.Access{Part: execution.PartRow, GrowBytes: 1 << 30})
	}
	if g.Bytes() < 1<<29 {
		t.Errorf("the bound of 4 GiB is %d", g.Bytes())
	}
}

func TestCallOutputRoundTripsAndRejectsDamage(t *testing.T) {
	told := &execution.CallOutput{Answer: []byte{1}, Events: []execution.Event{{Contract: "c", Name: "paid", Values: [][]byte{{2}, {3}}}}}
	data := told.Encode()
	got, err := execution.DecodeCallOutput(data)
	must.Do(t, err)
	if !reflect.DeepEqual(got, told) {
		t.Errorf("read %+v, want %+v", got, told)
	}

	tooMany := &execution.CallOutput{Events: make([]execution.Event, execution.MaxEvents+1)}
	for name, bad := range map[string][]byte{
		"empty": nil, "cut off": data[:len(data)-1], "goes on": append(data, 0), "too many events": tooMany.Encode(),
	} {
		if _, err := execution.DecodeCallOutput(bad); !errors.Is(err, object.ErrMalformed) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestExcludeClearsEffectsAndOutput(t *testing.T) {
	out := execution.Outcome{Verdict: object.VerdictApplied, Result: []byte{1}}
	out.Add([]byte("row"), execution.EffectDelete)
	if out.Output() == nil {
		t.Error("a call that is applied has not answered")
	}

	out.Exclude(object.Exclusion{Reason: object.ReasonRule})
	if out.Verdict.Applied() || len(out.Effects) > 0 || out.Output() != nil || out.Exclusion.Reason != object.ReasonRule {
		t.Errorf("excluded, it is %+v", out)
	}
}
