package object_test

import (
	"errors"
	"reflect"
	"testing"

	"aergo/repo/object"
)

func TestOrdersCarryOnlyWellFormedHolds(t *testing.T) {
	items := []object.Selection{{Batch: object.Hash{1}, First: 2, Count: 3}}
	replay := func(o *object.Order) { o.Kind, o.Source = object.OrderReplay, object.Hash{} }
	for name, test := range map[string]struct {
		isValid bool
		change  func(*object.Order)
	}{
		"merge":                  {true, func(*object.Order) {}},
		"replay of nothing":      {true, replay},
		"replay":                 {true, func(o *object.Order) { replay(o); o.Items = items }},
		"merge with items":       {false, func(o *object.Order) { o.Items = items }},
		"drop":                   {false, func(o *object.Order) { replay(o); o.Kind = object.OrderDrop }},
		"no transactions":        {false, func(o *object.Order) { o.Holds[0].Items = nil }},
		"unknown fate":           {false, func(o *object.Order) { o.Holds[0].Fate = object.FateStays + 1 }},
		"no reason":              {false, func(o *object.Order) { o.Holds[0].HoldCause = object.HoldCause{} }},
		"inherited":              {false, func(o *object.Order) { o.Holds[0].HoldCause = object.HoldCause{Reason: object.ReasonInherited} }},
		"revoked":                {false, func(o *object.Order) { o.Holds[0].HoldCause = object.HoldCause{Reason: object.ReasonRevoked} }},
		"words for a conflict":   {false, func(o *object.Order) { o.Holds[0].Reason = object.ReasonRowGone }},
		"words that are no text": {false, func(o *object.Order) { o.Holds[0].Words = "\xff" }},
	} {
		cause := object.HoldCause{Fate: object.FateDisplaced, Reason: object.ReasonHeld, Row: "\x03\xff", Field: "n", Words: "later"}
		o := &object.Order{Source: object.Hash{2}, Holds: []object.Hold{{HoldCause: cause, Items: items}}}
		test.change(o)
		got, err := object.DecodeOrder(o.Encode())
		if test.isValid && !reflect.DeepEqual(got, o) || !test.isValid && !errors.Is(err, object.ErrMalformed) {
			t.Errorf("%s: decoded as %+v, %v", name, got, err)
		}
	}
}
