package memledger

import (
	"errors"
	"math"
	"strings"

	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
)

// view implements execution.View for the calls of one caller.
type view struct {
	*Ledger
	caller string
}

func (v view) Row(k []byte) ([]byte, bool, error) {
	row, ok := v.rows.Get(string(k))
	return row, ok, nil
}

func (v view) Exists(k []byte) (bool, error) {
	_, ok := v.rows.Get(string(k))
	return ok, nil
}

func (v view) Field(k []byte, name string) ([]byte, bool, error) {
	row, _ := v.rows.Get(string(k))
	field, ok := table.Lookup(row, name)
	return field, ok, nil
}

func (v view) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) (err error) {
	start := string(prefix)
	visit := func(k string, row []byte) (more bool) {
		if strings.HasPrefix(k, start) {
			more, err = fn([]byte(k), row)
		}
		return more && err == nil
	}

	v.rows.Ascend(start, visit)
	seek, ok := errors.AsType[*execution.Seek](err)
	if !ok {
		return err
	}

	err = nil
	from := string(seek.Key)
	if seek.Back {
		v.rows.Descend(from, func(k string, row []byte) bool {
			return k == from || k > start && !strings.HasPrefix(k, start) || visit(k, row)
		})
	} else {
		v.rows.Ascend(max(from, start), visit)
	}
	return err
}

func (v view) Identity([object.PublicSize]byte) (string, bool, error) { return v.caller, true, nil }

func (v view) Bearer([object.PublicSize]byte) (string, uint64) { return v.caller, math.MaxUint64 }

func (v view) Administers() bool { return v.Members[v.caller].Permission == "admin" }

func (v view) Block() execution.Block { return v.Ledger.Block }

func (v view) Member(name string) (execution.Member, bool) {
	member, ok := v.Members[name]
	return member, ok
}

func (v view) CallSteps() uint64 { return 0 }
