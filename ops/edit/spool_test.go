package edit_test

import (
	"reflect"
	"testing"

	"aergo/table"
)

// A field that a spool does not encode would be lost, but only in large transactions.
func TestSpoolKnowsEveryFieldOfAnOperation(t *testing.T) {
	if n := reflect.TypeFor[table.Spec]().NumField(); n != 15 {
		t.Errorf("table.Spec has %d fields: add the new ones to encodeTransactions and decodeTransactions", n)
	}
}
