package cli

import (
	"context"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
)

// AddOfferFlags adds the options for network fees to a command that signs a batch.
func AddOfferFlags(c *cobra.Command, offer *repo.Offer, showsPrice *bool) {
	f := c.Flags()
	f.BoolVar(showsPrice, "price", false, "only show the fee that a network would charge")
	f.Uint64Var(&offer.MaxFee, "max-fee", 0, "pay a fee of at most `N`, the tip included")
	f.Uint64Var(&offer.Tip, "tip", 0, "pay `N` more, to go before others")
	f.Uint64Var(&offer.MaxSteps, "max-steps", 0, "pay for at most `N` steps")
	f.Uint64Var(&offer.MaxStored, "max-stored", 0, "pay for at most `N` stored bytes")
	f.Uint64Var(&offer.MaxSent, "max-sent", 0, "pay for at most `N` sent bytes")
}

// CheckOffer returns a usage error if no network would accept the fee, tip and limits in o.
func CheckOffer(o repo.Offer) error {
	if max(o.MaxFee, o.Tip, o.MaxSteps, o.MaxStored, o.MaxSent) > object.MaxAmount {
		return Usagef("give a smaller number", "a tip or limit is at most %d", uint64(object.MaxAmount))
	}
	if o.MaxFee != 0 && o.Tip > o.MaxFee {
		return Usagef("raise --max-fee, which includes the tip", "--tip is above --max-fee")
	}
	return nil
}

// PrintPrice prints the fee of a batch. It returns ErrNo if the network would refuse the batch.
func (a *App) PrintPrice(ctx context.Context, r repo.API, req repo.PriceRequest) error {
	q, err := r.Price(ctx, req)
	if err != nil {
		return err
	}

	switch u := q.Usage; {
	case a.UI.JSON:
		err = a.UI.PrintJSON(shape.OfPrice(q))
	case !q.IsCharged:
		a.UI.Printf("This repository charges no fees\n")
	default:
		a.UI.Printf("The fee is %s for %s, %s stored and %s sent; %s has %s\n", Number(q.Fee), Count(u.Steps, "step", ""),
			Count(u.Stored, "byte", ""), Number(u.Sent), ui.Clean(q.Payer), Number(q.Funds))
		if q.Refusal != "" {
			a.UI.Printf("The network would refuse it: %s\n", ui.Clean(q.Refusal))
		}
	}
	if err == nil && q.Refusal != "" {
		return ErrNo
	}
	return err
}
