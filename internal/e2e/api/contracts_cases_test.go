package api_test

import (
	"context"
	"testing"

	"aergo/internal/test/must"
	"aergo/ops/contracts"
	"aergo/table"
)

// schemaRequests is an empty repository that counts the requests for each table's schema.
type schemaRequests map[string]int

func (schemaRequests) Contracts(context.Context, string, func(contracts.Contract) error) error {
	return nil
}

func (s schemaRequests) Schema(_ context.Context, name, _ string) (*table.Schema, error) {
	s[name]++
	return nil, nil
}

func TestCasesAskOnceForEachSchema(t *testing.T) {
	t.Parallel()
	const source = `
-- case: count_orders()  answers 0
-- case: count_orders()  answers 0
CREATE FUNCTION count_orders() RETURNS INTEGER AS RETURN (SELECT count(*) FROM orders); END;`
	requests := schemaRequests{}
	_, err := contracts.Test(t.Context(), requests, contracts.TestRequest{Name: "shop", Source: []byte(source)})
	must.Do(t, err)

	if requests["orders"] != 1 {
		t.Errorf("the requests are %v, want one for orders", requests)
	}
}
