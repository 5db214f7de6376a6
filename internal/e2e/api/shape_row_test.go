package api_test

import (
	"testing"

	"aergo/repo/shape"
	"aergo/table"
)

func TestIndexWithoutItsColumnIsNotShown(t *testing.T) {
	t.Parallel()
	s := &table.Schema{
		Columns: []table.Column{{Name: "a"}},
		Indexes: []table.Index{{Name: "whole", Columns: []string{"a"}}, {Name: "void", Columns: []string{"a", "gone"}}},
	}
	if shown := shape.Indexes(s); len(shown) != 1 || shown[0].Name != "whole" {
		t.Errorf("%+v", shown)
	}
}
