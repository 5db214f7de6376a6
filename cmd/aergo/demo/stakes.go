package demo

import "regexp"

// StakesIntro is the text that is printed before the scenes of Stakes.
const StakesIntro = `Four delegates, d1 to d4, run a ledger that Ann has founded from the preset
public. They are elected by locked stakes, and every change costs a fee.
`

// StakesPreset names the built-in founding file from which the ledger of the [Stakes] demo is created.
const StakesPreset = "public"

const stakesAddition = `
# On one busy machine a delegate can miss its turns, and the demo is not about that.
[[call]]
function = "treasury.configure"
args = ["absence_slots", 0]

# Later this would take a vote of the delegates.
[[call]]
function = "treasury.trust"
args = ["shop", 0, 0]
`

// StakesFounding returns the demo's founding file, given the text of [StakesPreset]. Its terms last seconds.
func StakesFounding(preset string) string {
	return regexp.MustCompile(`term_rounds = \d+`).ReplaceAllString(preset, "term_rounds = 5") + stakesAddition
}

// Stakes returns a demo in which a user backs a delegate, earns a first reward, and moves tokens to a linked
// ledger.
func Stakes() []Scene {
	const node = NetworkFolder + "/nodes/d1/sample"
	ann, shop := typistIn("ann", node), typistIn("ann", "shop")
	earned := ann("call", "stake.earned", "d3", "ann")
	earned.Meanwhile = []Command{ann("call", "-q", "treasury.transfer", "d1", "1"), ann("commit", "-q", "-m", "Keep the network busy")}
	arrived := shop("call", "treasury.totalSupply")
	arrived.Meanwhile = []Command{shop("relay")} // the message can be proved a moment after it is final
	ranks := ann("sql", "SELECT name, rank, tier, backing FROM stake_ranks ORDER BY rank")

	return []Scene{
		{`The founders have equal stakes, and Ann has tokens.`, []Command{
			ranks,
			ann("call", "treasury.balanceOf", "ann"),
		}},
		{`She backs d3 for a hundred terms. That locks her tokens, and she pays a fee.`, []Command{
			ann("call", "stake.back", "d3", "300000", "100"),
			ann("commit", "-m", "Back d3"),
			ann("call", "treasury.balanceOf", "ann"),
		}},
		{`From the next term on, d3 ranks first, and Ann gets a part of its rewards. Only
   a network that is in use ends its terms, so she keeps making small payments.`, []Command{
			earned,
			ranks,
			ann("call", "stake.withdraw", "d3"),
			ann("commit", "-m", "Take my reward"),
		}},
		{`Her shop is a side ledger, which makes no tokens of its own. The two ledgers link
   each other, and believe only proofs.`, []Command{
			typistIn("ann", ".")("init", "-q", "--settings", "side", "shop"),
			shop("link", "add", "parent", "../"+node),
			ann("link", "add", "shop", "../../../../shop"),
		}},
		{`She moves tokens there. Relays carry the message and its answer.`, []Command{
			ann("call", "treasury.move", "shop", "ann", "5000"),
			ann("commit", "-m", "Tokens for the shop"),
			shop("relay"),
			arrived,
			ann("relay"),
		}},
		{`Every token is accounted for.`, []Command{
			ann("sql", "SELECT term, fees, minted, delegates FROM treasury_terms"),
			ann("sql", "SELECT supply, minted, burned AS moved FROM treasury_about"),
			ann("call", "treasury.check_supply"),
		}},
	}
}
