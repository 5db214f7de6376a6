package demo

import "slices"

// LedgersIntro is the text that is printed before the scenes of Ledgers.
const LedgersIntro = `Three ledgers trade: a farm, a bakery, and a market between them. Each has an owner of its own, and
believes the others by proofs alone. Each command below is run as it is shown.
`

// The contracts that the Ledgers demo uses.
const (
	Farm = `-- Sells sacks of flour for 10 coins each, out of what the buyer has moved to contract:mill.
CREATE TABLE stock (item TEXT PRIMARY KEY, sacks INTEGER, sold INTEGER) CLOSED;
CREATE UPGRADE FUNCTION harvest() AS INSERT INTO stock (item, sacks, sold) VALUES ('flour', 5, 0); END;

CREATE FUNCTION sell(wanted INTEGER) RETURNS TEXT AS
  LET paid = CALL coin.balanceOf(self());
  REQUIRE caller() = 'market/bakery:orders' AND wanted > 0 ELSE 'only the bakery can order, and at least one sack';
  REQUIRE wanted <= (SELECT sacks FROM stock) ELSE 'the mill has only ' || (SELECT sacks FROM stock) || ' left';
  REQUIRE 10 * (wanted + (SELECT sold FROM stock)) <= paid ELSE 'pay first';
  UPDATE stock SET sacks = sacks - wanted, sold = sold + wanted;
  RETURN 'on the cart';
END;
`

	Bakery = `-- Orders flour from the farm, by way of the market.
CREATE TABLE orders (id INTEGER PRIMARY KEY, sacks INTEGER, state TEXT) CLOSED;

CREATE FUNCTION place(number INTEGER, wanted INTEGER) AS
  INSERT INTO orders (id, sacks, state) VALUES (number, wanted, 'asked');
  SEND "market/farm".mill.sell(wanted) WITHIN 100 BLOCKS FEE 2 ON ANSWER note(number) ON TIMEOUT note(number);
END;

CREATE PRIVATE FUNCTION note(number INTEGER, words TEXT) AS
  UPDATE orders SET state = words WHERE id = number;
END;
`
)

// Ledgers returns a demo of three ledgers that trade.
func Ledgers() []Scene {
	farm, market, bakery := typistIn("fay", "farm"), typistIn("max", "market"), typistIn("bea", "bakery")
	coin := func(at typist) []Command {
		return []Command{at("contract", "new", "coin", "--template", "coin"), at("contract", "set", "coin", "coin.sql")}
	}
	return []Scene{
		{`Each makes a ledger, with the same coin from the library.`, slices.Concat(
			[]Command{typistIn("fay", ".")("init", "farm"), typistIn("max", ".")("init", "market"), typistIn("bea", ".")("init", "bakery")},
			coin(farm), coin(market), coin(bakery),
		)},
		{`The farm sells flour, and the bakery orders it. The market is a hub: it forwards their
   messages. Each says from whom it takes coins, and how many at most.`, []Command{
			farm("contract", "set", "mill", "../mill.sql"),
			farm("call", "coin.trust", "market/bakery", "100", "2"),
			farm("commit", "-m", "Open the mill"),
			market("contract", "new", "hub", "--template", "hub"),
			market("contract", "set", "hub", "hub.sql"),
			market("call", "hub.charge", "coin", "2"),
			market("call", "coin.trust", "bakery", "100", "0"),
			market("commit", "-m", "Open the market"),
			bakery("contract", "set", "orders", "../orders.sql"),
			bakery("call", "coin.trust", "market", "0", "0"),
			bakery("call", "coin.trust", "market/farm", "0", "2"),
			bakery("call", "coin.mint", "bea", "100"),
			bakery("commit", "-m", "Open the bakery"),
		}},
		{`Both link the market, and the market links both. Farm and bakery never meet.`, []Command{
			farm("link", "add", "market", "../market"),
			bakery("link", "add", "market", "../market"),
			market("link", "add", "farm", "../farm"),
			market("link", "add", "bakery", "../bakery"),
		}},
		{`The bakery moves 10 of its 100 coins to the market, where they are to pay for its messages.
   A relay carries them with a proof. It needs no trust: anybody who may write can run one.`, []Command{
			bakery("call", "coin.move", "market", "max", "10"),
			bakery("commit", "-m", "Fees for the market"),
			market("relay"),
			market("call", "coin.approve", "contract:hub", "10"),
			market("call", "hub.sponsor", "bakery:coin", "4"),
			market("call", "hub.sponsor", "bakery:orders", "6"),
			market("commit", "-m", "Credit for the bakery"),
		}},
		{`It pays the farm in advance, and orders twice: more than there is. It also sends two tips,
   and its credit at the market covers only the first.`, []Command{
			bakery("call", "coin.move", "market/farm", "contract:mill", "40"),
			bakery("call", "orders.place", "1", "4"),
			bakery("call", "orders.place", "2", "3"),
			bakery("call", "coin.move", "market/farm", "fay", "1"),
			bakery("call", "coin.move", "market/farm", "fay", "25"),
			bakery("commit", "-m", "Flour for the week"),
		}},
		{`Each ledger fetches what is for it: there, and back again. A second relay finds nothing to do.`, []Command{
			market("relay"), farm("relay"), market("relay"), bakery("relay"), bakery("relay"),
		}},
		{`The bakery knows what has become of every order, and what was refused has come back. Of the
   100 coins it has 49, the farm 41 and the market 10. Anybody can check all of it.`, []Command{
			bakery("sql", "SELECT * FROM orders"),
			bakery("call", "coin.totalSupply"),
			farm("call", "coin.totalSupply"),
			market("call", "coin.totalSupply"),
			market("verify", "--all"),
		}},
	}
}
