// A program that uses the client of the bank, for the test of make interop SUITE=node: it prints what it
// sees.
import { Ledger, open, transfer, type AccountsRow } from "./bank.js";

declare const process: { argv: string[] };

const ledger = new Ledger(process.argv[2] ?? "", process.argv[3]);

const rows: AccountsRow[] = [];
for await (const row of ledger.accounts()) rows.push(row);

async function complaint(work: Promise<unknown>): Promise<string> {
  try {
    return JSON.stringify(await work);
  } catch (e) {
    return String(e);
  }
}

const events = await ledger.events();
console.log(JSON.stringify({
  rows,
  events: events.map((e) => e.contract + "." + e.event + JSON.stringify(e.values)),
  later: (await ledger.events(events.at(-1)?.place)).length,
  preview: await complaint(ledger.preview(transfer("a", "b", "0.25")).then((p) => p.result)),
  refused: await complaint(ledger.preview(transfer("b", "a", 1e6))),
  line: open("c", "c@x", "12345678901234567890.10"),
}));
