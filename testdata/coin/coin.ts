/**
 * Calls the functions of contract coin, and reads its tables and events over HTTP.
 *
 * Coins with a price, for the tests of clients.
 *
 * aergo contract client has written this from the contract with hash eb855abf1a59eb37876b8571dbcddc6b855cc4a508a18549aa7a80dadc496dce.
 * Write it anew when the contract changes; do not edit it.
 */

/** A number, or the digits of one that a number of JavaScript would round or shorten: "1.10". BigInt takes both kinds of integer. */
export type Digits = number | string;

/** Bytes, in Base64. */
export interface Bytes { $bytes: string }

/** A file, with the hash and the size that the daemon has answered to its upload. */
export interface StoredFile { $bytes: { hash: string; size: number } }

/** A value whose type the contract does not declare. */
export type Value = Digits | boolean | Bytes | StoredFile | Value[] | null;

/** A number with these very digits, for a list or a parameter of type ANY, where "1.10" alone is a text. */
export class Exact {
  readonly digits: string;

  constructor(n: Digits | bigint) {
    this.digits = String(n);
    if (!/^-?\d+(\.\d+)?$/.test(this.digits)) throw new RangeError(this.digits + " is no number in plain digits");
    if (typeof n === "number" && Math.abs(n) > Number.MAX_SAFE_INTEGER) throw new RangeError(n + " may be rounded: pass a bigint, or its digits");
  }
}

/** The JSON of an argument, with every digit of its numbers. */
function $json(v: unknown): string {
  if (v instanceof Exact) return v.digits;
  if (typeof v === "number" || typeof v === "bigint") return new Exact(v).digits;
  if (v instanceof Uint8Array) return JSON.stringify({ $bytes: btoa(Array.from(v, (b) => String.fromCharCode(b)).join("")) });
  return Array.isArray(v) ? "[" + v.map($json).join(",") + "]" : JSON.stringify(v ?? null);
}

/** JSON in which numbers are texts that a number of JavaScript would round, or write otherwise. */
function exact(json: string): string {
  const fits = (t: string) => String(Number(t)) === t && Math.abs(Number(t)) <= Number.MAX_SAFE_INTEGER;
  return json.replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g, (t) => (t.startsWith('"') || fits(t) ? t : '"' + t + '"'));
}

/** A call, as one line for "aergo apply -" and "aergo submit -", which sign it. T is the type of its answer. */
export type Call<T = unknown> = string & { readonly call: unique symbol; readonly answer?: T };

function call<T>(name: string, digest: string, args: unknown[]): Call<T> {
  return `{"call":${JSON.stringify(name)},"digest":"${digest}","args":${$json(args)}}` as Call<T>;
}

/** What a contract has told by EMIT. */
export interface Event {
  contract: string; event: string; values: unknown[];
  tx: string; author: string; block: string; height: number; time: string; place: string;
}

/**
 * mint(who text, n integer, cost decimal)
 *
 * Makes coins for somebody who has none.
 * The answer is their price; *\/ ends no comment.
 */
export function mint(who: string, n: Digits | bigint, cost: Digits | bigint): Call<Digits | null> {
  return call<Digits | null>("coin.mint", "7d66fafc798716819127734298d359b460aed9cc598507915b2739297ff4a34e", [who, new Exact(n), new Exact(cost)]);
}

/**
 * balance(who text)
 *
 * Tells how many coins somebody has.
 */
export function balance(who: string): Call<Digits | null> {
  return call<Digits | null>("coin.balance", "cf9c03ec420950b507b4ae2ed6ab75eb89eaad3f48714048b652088d6e6efbf3", [who]);
}

/** echo(items list) */
export function echo(items: unknown[]): Call<unknown[] | null> {
  return call<unknown[] | null>("coin.echo", "2b29fcca32591991c2246908e312c1da32637901364c1d5ad14a01e31ae2ef57", [items]);
}

/** keep(paper file, stamp bytes) */
export function keep(paper: StoredFile, stamp: Bytes | Uint8Array): Call<StoredFile | null> {
  return call<StoredFile | null>("coin.keep", "52f1bd715c2e5d43bdcb13b4f5026164fd09542ffaa6fd6846dfdd2d9a17829b", [paper, stamp]);
}

/** A row of table coins. */
export interface CoinsRow {
  "id": string;
  "amount": Digits;
  "price": Digits | null;
}

/** A row of table receipts. */
export interface ReceiptsRow {
  "id": string;
  "scan": StoredFile | null;
  "mark": Bytes | null;
}

/** Event minted. */
export interface MintedEvent extends Event {
  event: "minted";
  values: [who: string | null, n: Digits | null, cost: Digits | null];
}

/** What a daemon has answered in place of a result. The code is a word to branch on, such as "busy" or "refused". */
export class Failure extends Error {
  constructor(readonly code: string, message: string) {
    super(message);
  }
}

const $sleep = (millis: number) => new Promise<void>((resolve) => globalThis.setTimeout(resolve, millis));

/** Asks a daemon, and again after each wait that it asks for while it is busy: then it has kept nothing of the request. */
async function $request(url: string, token: string, patience: number, verb: string, params: Record<string, string>, lines?: string): Promise<any> {
  const query = new URLSearchParams(Object.entries(params).filter(([, v]) => v !== ""));
  const headers: Record<string, string> = token ? { Authorization: "Bearer " + token } : {};
  if (lines !== undefined) headers["Content-Type"] = "application/x-ndjson";

  for (const ends = Date.now() + patience; ; ) {
    const answer = await globalThis.fetch(url + "/-/" + verb + "?" + query, { method: lines === undefined ? "GET" : "POST", headers, body: lines ?? null });
    const body = JSON.parse(exact(await answer.text()));
    if (answer.ok) return body;

    const wait = body.error?.retry_after_millis ?? 1000 * (Number(answer.headers.get("Retry-After")) || 1);
    if (body.error?.code !== "busy" || Date.now() + wait > ends) throw new Failure(body.error?.code ?? "", body.error?.message ?? answer.statusText);
    await $sleep(wait * (1 + Math.random() / 4)); // those who were turned away together do not come back together
  }
}

/** What has become of a call: its transactions in a batch, the verdicts on them, and the receipt of that batch. */
export interface Submitted {
  state: "accepted" | "sealed" | "final" | "taken-back" | "unchanged";
  batch: string | null; first: number; transactions: number;
  applied: number; excluded: { tx: string; reason: string }[]; changed: boolean;
  block: string | null; height: number; receipt: unknown;
}

interface $Waiting { line: string; resolve: (s: Submitted) => void; reject: (e: unknown) => void }

/**
 * Submits calls to a branch of a repository whose daemon has the key of the token's identity. Calls that are made while
 * others are under way go together, in their order, and are signed once. Each has a verdict of its own.
 */
export class Submitter {
  private readonly waiting: $Waiting[] = [];
  private readonly followed = new Map<string, Promise<any>>();
  private working = false;

  /** patience is for how many milliseconds calls are sent again while the network is busy. */
  constructor(private readonly url: string, private readonly token: string, private readonly branch: string, private readonly patience = 30000) {}

  /** Waits until the call is final, or only for its receipt or its block. A call that is refused is a Failure. */
  async submit(c: Call<unknown>, wait: "receipt" | "block" | "final" = "final"): Promise<Submitted> {
    if (c.includes("\n")) throw new RangeError("a call is one line");
    const accepted = await new Promise<Submitted>((resolve, reject) => {
      this.waiting.push({ line: c, resolve, reject });
      if (!this.working) void this.work();
    });
    return wait === "receipt" || accepted.batch === null ? accepted : this.follow(accepted, accepted.batch, wait);
  }

  private async work() {
    this.working = true;
    await undefined; // the calls that are made in one go are there by now
    while (this.waiting.length > 0) {
      let count = 1;
      for (let size = 0; count < Math.min(this.waiting.length, 1024) && size < 1 << 18; count++) size += this.waiting[count]!.line.length;

      await this.send(this.waiting.splice(0, count));
      if (this.waiting.length > 0 && this.waiting.length < 1024) await $sleep(4);
    }
    this.working = false;
  }

  private async send(group: $Waiting[]): Promise<void> {
    try {
      const answer = await $request(this.url, this.token, this.patience, "submit", { branch: this.branch, each: "true", wait: "receipt" }, group.map((w) => w.line).join("\n") + "\n");
      group.forEach((w, i) => {
        const { line: _, refusal, ...own } = answer.items[i];
        if (own.state === "refused") w.reject(new Failure("refused", refusal));
        else w.resolve({ ...own, receipt: own.batch ? answer.receipt : null });
      });
    } catch (e) {
      const tooMuch = e instanceof Failure && (e.code === "too-large" || e.code === "too-many-steps");
      if (!tooMuch || group.length === 1) return group.forEach((w) => w.reject(e));

      await this.send(group.slice(0, group.length >> 1));
      await this.send(group.slice(group.length >> 1));
    }
  }

  /** Waits for a call's batch, with one request for all its calls. */
  private async follow(accepted: Submitted, batch: string, wait: string): Promise<Submitted> {
    const name = batch + wait;
    if (!this.followed.has(name)) {
      const asked = $request(this.url, this.token, this.patience, "submission", { branch: this.branch, batch, wait });
      this.followed.set(name, asked.finally(() => this.followed.delete(name)));
    }

    const { state, block, height, refusal, excluded: all } = await this.followed.get(name);
    if (state === "refused") throw new Failure("refused", refusal);
    if (state === "taken-back") return { ...accepted, state, applied: 0, excluded: [], changed: true };

    const place = (x: { tx: string }) => Number(x.tx.split(".")[1]) - accepted.first;
    const excluded = all.filter((x: { tx: string }) => place(x) >= 0 && place(x) < accepted.transactions);
    const changed = JSON.stringify(excluded) !== JSON.stringify(accepted.excluded);
    return { ...accepted, state, block, height, excluded, applied: accepted.transactions - excluded.length, changed };
  }
}

/** A repository that a daemon serves: https://HOST/api/v1/repositories/NAME. */
export class Ledger {
  /** patience is for how many milliseconds a request is sent again while the daemon is busy. */
  constructor(private readonly url: string, private readonly token = "", private readonly $patience = 30000) {}

  private ask(verb: string, params: Record<string, string>): Promise<any> {
    return $request(this.url, this.token, this.$patience, verb, params);
  }

  /** What a call would do now or at a revision, without doing it: its result, events and changes. */
  preview<T>(c: Call<T>, at = ""): Promise<{ result: T; events: unknown[]; changes: unknown[]; steps: number }> {
    return this.ask("call", { line: c, at });
  }

  /** Events behind a place; the place of the last one leads to the next. */
  async events(after = "", event = ""): Promise<Event[]> {
    return (await this.ask("events", { after, event })).items;
  }

  protected async *$events<T>(contract: string, event: string, values: number, after: string): AsyncGenerator<T> {
    for (let more = true; more; ) {
      const page = await this.ask("events", { contract, event, after });
      for (const e of page.items) {
        if (e.values.length === values) yield e;
        after = e.place;
      }
      more = page.more;
    }
  }

  protected async *rows<T>(table: string, key: string[], columns: string[], at: string): AsyncGenerator<T> {
    for (let cursor = ""; ; ) {
      const page = await this.ask("rows", { table, at, cursor });
      for (const row of page.items) {
        const names: unknown[] = key.length > 1 ? row.key : [row.key];
        const fields = columns.map((c) => [c, row.fields[c] ?? null]);
        yield Object.fromEntries([...fields, ...key.map((k, i) => [k, names[i]])]) as T;
      }
      if (page.next === null) return;
      cursor = page.next;
    }
  }

  /** The rows of coins, by their keys, at a revision or as they are now. */
  coins(at = ""): AsyncGenerator<CoinsRow> {
    return this.rows("coins", ["id"], ["id","amount","price"], at);
  }

  /** The rows of receipts, by their keys, at a revision or as they are now. */
  receipts(at = ""): AsyncGenerator<ReceiptsRow> {
    return this.rows("receipts", ["id"], ["id","scan","mark"], at);
  }

  /**
   * The answer of balance(who text), at a revision or now.
   *
   * Tells how many coins somebody has.
   */
  async askBalance(who: string, at = ""): Promise<Digits | null> {
    return (await this.preview(call<Digits | null>("coin.balance", "cf9c03ec420950b507b4ae2ed6ab75eb89eaad3f48714048b652088d6e6efbf3", [who]), at)).result;
  }

  /** The answer of echo(items list), at a revision or now. */
  async askEcho(items: unknown[], at = ""): Promise<unknown[] | null> {
    return (await this.preview(call<unknown[] | null>("coin.echo", "2b29fcca32591991c2246908e312c1da32637901364c1d5ad14a01e31ae2ef57", [items]), at)).result;
  }

  /** All events minted with 3 values behind a place, the earliest first. */
  mintedEvents(after = ""): AsyncGenerator<MintedEvent> {
    return this.$events("coin", "minted", 3, after);
  }
}
