package journal

import (
	"errors"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/branch/wal"
	"aergo/internal/test/must"
	"aergo/repo/object"
)

func TestPositionsLieWithinTheirFile(t *testing.T) {
	j := &Journal{Log: wal.NewLog(memfs.New(), "pool")}
	end, err := j.write(wal.Position{}, true, [][]byte{object.AppendHash(wal.Record(2, recordStart), object.Hash{1})})
	must.Do(t, err)
	for beyond, want := range []error{nil, wal.ErrDamaged} {
		at := wal.Position{File: end.File, LengthBytes: end.LengthBytes + int64(beyond)}
		if _, err := j.At(at); !errors.Is(err, want) {
			t.Errorf("reading %d bytes beyond the end: error is %v, want %v", beyond, err, want)
		}
		if _, err := j.Restore(at); !errors.Is(err, want) {
			t.Errorf("restoring %d bytes beyond the end: error is %v, want %v", beyond, err, want)
		}
	}
}

func TestStoredAccessListsBelongToExecutedTransactions(t *testing.T) {
	for _, test := range []struct {
		name    string
		lists   []object.AccessList
		isValid bool
	}{
		{"of the only transaction", []object.AccessList{{Place: 0}}, true},
		{"of a later transaction", []object.AccessList{{Place: 1}}, false},
		{"none", nil, false},
	} {
		c := decoder{Contents: Contents{Pending: emptyPool(1)}}
		addTo(c.Pending, "t", 1)
		executed := clone(c.Pending)
		markExecuted(executed, 1)
		executed.Done.Access = &object.Access{Lists: test.lists}

		err := c.applyFrame(append(object.AppendArray(nil, 1), doneRecord(&executed.Done)...))
		if err == nil {
			_, err = c.result.decode()
		}
		if (err == nil) != test.isValid || err != nil && !strings.Contains(err.Error(), "the access lists do not match") {
			t.Errorf("%s: error is %v", test.name, err)
		}
	}
}
