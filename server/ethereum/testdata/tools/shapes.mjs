// Holds aergo's answers against the tests of ethereum/execution-apis, whose folder is the argument. Their chain cannot be
// imported. So each request is made about the like on a chain of aergo, and the answer has to have the same shape.
import fs from "node:fs";
import path from "node:path";
import { ask, daemon, end, post } from "./world.mjs";

const url = await daemon();
const [from, other] = await ask(url, "eth_accounts");
const send = async (tx) => ask(url, "eth_getTransactionReceipt", await ask(url, "eth_sendTransaction", { from, ...tx }));

// A contract that makes a log with two topics, one that reverts with its input, and some of each kind of transaction.
const [emitter, reverter] = ["e1", "e2"].map((byte) => "0x" + byte.repeat(20));
await ask(url, "anvil_setCode", emitter, "0x6001600260205fa260205ff3");
await ask(url, "anvil_setCode", reverter, "0x365f5f37365ffd");
const accessList = [{ address: emitter, storageKeys: ["0x" + "0".repeat(64)] }];
const kinds = { "0x0": { gasPrice: "0x1" }, "0x1": { gasPrice: "0x1", accessList }, "0x2": { accessList } };

// like returns the receipt of a transaction that is of the kind of one in an answer.
function like(tx) {
  const to = tx.to === null ? undefined : tx.logs?.length === 0 ? other : emitter;
  return kinds[tx.type] && send({ ...kinds[tx.type], to });
}

// translate returns the parameters that ask the same of aergo's chain, and nothing if that has no like of it.
async function translate({ method, params = [] }, { result, error }) {
  const first = [result?.transactions?.[0], result?.[0], result].find((each) => each?.type) ?? { type: "0x0" };
  const made = await like(first);
  if (!made || first.root) return; // a receipt with a root is from before 2017

  const isMissing = result === null || error;
  const block = (name) => (!/^0x[0-9a-f]*[1-9a-f]/.test(name) || isMissing ? name : name.length === 66 ? made.blockHash : made.blockNumber);
  if (/^eth_getTransaction(ByHash|Receipt)$/.test(method)) return isMissing ? params : [made.transactionHash];
  if (/^eth_get(Block|TransactionBy)/.test(method)) return params.map((p, i) => (i > 0 ? p : result === null && p.length < 66 ? "0xffffff" : block(p)));
  if (/^eth_(call|estimateGas)$/.test(method)) {
    return [{ ...params[0], from, to: error ? reverter : emitter, input: error?.data ?? params[0].input }, ...params.slice(1, 2).map(block)];
  }
  if (method === "eth_getLogs") {
    const { fromBlock, toBlock, blockHash } = params[0];
    if (error) return [{ ...params[0], toBlock: toBlock && !blockHash && Number(toBlock) > Number(fromBlock) ? "0xffffff" : toBlock }];
    return [blockHash ? { blockHash: made.blockHash } : { fromBlock: "0x0", address: [emitter] }];
  }
  if (method === "eth_feeHistory") return [params[0], block(params[1]), params[2]];
  if (method === "eth_sendRawTransaction") return; // they are signed for their chain
  return params.map((p, i) => (i === (method === "eth_getStorageAt" ? 2 : 1) ? block(p) : p));
}

// differences returns where an answer has another shape than theirs.
function differences(theirs, ours, at) {
  const kind = (v) => (v === null ? "null" : Array.isArray(v) ? "array" : typeof v);
  if (kind(theirs) !== kind(ours)) return [`${at}: ${kind(ours)} for ${kind(theirs)}`];
  if (kind(theirs) === "array") return theirs.length && ours.length ? differences(theirs[0], ours[0], `${at}[0]`) : [];
  if (kind(theirs) === "object") return Object.keys(theirs).flatMap((name) => differences(theirs[name], ours[name], `${at}.${name}`));
  if (at.endsWith(".code")) return theirs === ours ? [] : [`${at}: ${ours} for ${theirs}`];
  if (!/^0x[0-9a-f]*$/.test(theirs)) return [];

  const isFixed = /(hash|root|bloom|address|miner|from|\.to|uncles|nonce|(topics|keys|transactions)\[0\])$/i.test(at) && theirs.length > 17;
  const isData = /input|data$|^(eth_call|eth_getCode|eth_getStorageAt)\.result$/i.test(at);
  const form = isFixed ? `^0x[0-9a-f]{${theirs.length - 2}}$` : isData ? "^0x([0-9a-f]{2})*$" : "^0x(0|[1-9a-f][0-9a-f]*)$";
  return new RegExp(form).test(ours) ? [] : [`${at}: ${ours} for ${theirs}`];
}

const outcomes = { same: [], "not offered": [], "no like here": [], different: [] };
try {
  for (const file of fs.readdirSync(process.argv[2], { recursive: true }).filter((name) => /^(eth|net)_.*\.io$/.test(name)).sort()) {
    const lines = fs.readFileSync(path.join(process.argv[2], file), "utf8").split("\n");
    const [request, theirs] = [">> ", "<< "].map((mark) => JSON.parse(lines.find((line) => line.startsWith(mark)).slice(3)));

    const params = await translate(request, theirs);
    const ours = params && (await post(url, { ...request, params }));
    const wrong = ours && differences(theirs, ours, request.method);
    const isRefused = ours?.error && (ours.error.code === -32601 || /not supported: blob transactions|authorizations cannot be simulated/.test(ours.error.message));
    const outcome = !ours ? "no like here" : isRefused ? "not offered" : wrong.length ? "different" : "same";
    outcomes[outcome].push(outcome === "different" ? `${file}: ${wrong.join("; ")}` : path.dirname(file));
  }
} finally {
  await end();
}

for (const [outcome, all] of Object.entries(outcomes)) console.log(`${outcome}: ${all.length}\n  ${[...new Set(all)].join(" ")}`);
process.exit(outcomes.different.length ? 1 : 0);
