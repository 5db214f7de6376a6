package repo

import (
	"aergo/ops/admin"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/repo/object"
)

type (
	// Offer holds the terms on which the author of a batch pays a network for it.
	Offer = object.Offer
	// Usage is the amount of a network's resources that a change consumes.
	Usage = governance.Usage
	// PriceRequest asks for the fee of a batch.
	PriceRequest = admin.PriceRequest
	// Price is the fee that a batch would cost now.
	Price = mempool.Price
)
