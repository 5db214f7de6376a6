// Has forge, cast, ethers, viem and Hardhat do the same with anvil and with aergo, and compares all receipts.
import assert from "node:assert/strict";
import fs from "node:fs";
import { ethers } from "ethers";
import * as viem from "viem";
import { privateKeyToAccount } from "viem/accounts";
import { foundry } from "viem/chains";
import { ask, daemon, end, home, run, serve } from "./world.mjs";

const phrase = "test test test test test test test test test test test junk";
const [ada, ben, cleo, dan] = [0, 1, 2, 3].map((n) => ethers.HDNodeWallet.fromPhrase(phrase, "", `m/44'/60'/0'/0/${n}`));
const artifact = (name) => JSON.parse(fs.readFileSync(`out/Shop.sol/${name}.json`));
const socketOf = (url) => url.replace("http", "ws");

// Each of these returns what it has seen besides receipts.

async function withFoundry(url) {
  const as = ["--rpc-url", url, "--private-key", ada.privateKey];
  const cast = (...args) => run("cast", [...args, "--rpc-url", url]);

  const made = await run("forge", ["create", "contracts/Shop.sol:Token", ...as, "--broadcast", "--json", "--constructor-args", "500"]);
  const token = JSON.parse(made).deployedTo;
  await run("forge", ["script", "script/Deploy.s.sol:Deploy", ...as, "--broadcast"]);

  const before = await cast("block-number");
  await run("cast", ["send", token, "transfer(address,uint256)", ben.address, "7", ...as]);
  await run("cast", ["send", token, "transfer(address,uint256)", ben.address, "8", "--legacy", ...as]);
  const refusal = await cast("estimate", token, "transfer(address,uint256)", ben.address, "501", "--from", ada.address).catch(String);

  const logs = JSON.parse(await cast("logs", "--json", "--from-block", "0", "--address", token, "Transfer(address,address,uint256)"));
  await cast("block", "latest", "--full");
  await cast("tx", logs[0].transactionHash);
  return {
    now: await cast("call", token, "balanceOf(address)(uint256)", ben.address),
    before: await cast("call", token, "balanceOf(address)(uint256)", ben.address, "--block", before),
    supply: await cast("storage", token, "2"),
    code: await cast("codesize", token),
    refusal: refusal.match(/0xe450d38c\w+/)[0],
    logs: logs.map((log) => log.data),
  };
}

async function withEthers(url) {
  const provider = new ethers.JsonRpcProvider(url, undefined, { cacheTimeout: -1, pollingInterval: 100 });
  const listener = new ethers.WebSocketProvider(socketOf(url));
  const signer = ben.connect(provider);
  const { abi, bytecode } = artifact("Token");
  const token = await (await new ethers.ContractFactory(abi, bytecode, signer).deploy(100)).waitForDeployment();

  // One hears by a subscription, and the other one by a filter. Neither says when that is in place.
  const heard = [listener, provider].map((by) => new Promise((resolve) => token.connect(by).once("Transfer", (_from, _to, n) => resolve(n))));
  await new Promise((resolve) => setTimeout(resolve, 1000));
  await (await token.transfer(cleo, 3)).wait();

  const accessList = [{ address: token.target, storageKeys: [ethers.ZeroHash] }];
  await (await token.transfer(cleo, 4, { type: 1, accessList })).wait();
  const failed = await (await token.transfer(cleo, 101, { gasLimit: 100_000 })).wait().catch((e) => e.receipt.status);
  const tooLow = await token.transfer(cleo, 1, { nonce: 0 }).catch((e) => e.code);
  const tooPoor = await signer.sendTransaction({ to: cleo, value: 10n ** 30n, gasLimit: 21_000 }).catch((e) => e.code);
  const reverted = await token.transfer.staticCall(cleo, 101).catch((e) => e.revert.name);

  const nonce = await signer.getNonce();
  const atOnce = await Promise.all([4, 3, 2, 1, 0].map((n) => token.transfer(dan, n, { nonce: nonce + n, gasLimit: 100_000 })));
  await Promise.all(atOnce.map((tx) => tx.wait()));

  const seen = { heard: await Promise.all(heard), failed, tooLow, tooPoor, reverted, logs: (await token.queryFilter("Transfer")).length };
  provider.destroy();
  await listener.destroy();
  return seen;
}

async function withViem(url) {
  const account = privateKeyToAccount(cleo.privateKey);
  const client = viem.createWalletClient({ account, chain: foundry, transport: viem.http(url, { batch: true }), pollingInterval: 100 })
    .extend(viem.publicActions);
  const done = async (sending) => client.waitForTransactionReceipt({ hash: await sending });
  const { abi, bytecode } = artifact("Token");

  const { contractAddress: address } = await done(client.deployContract({ abi, bytecode: bytecode.object, args: [50n] }));
  const filter = await client.createContractEventFilter({ address, abi, eventName: "Transfer", args: { to: dan.address } });
  const transfer = (to, n) => ({ address, abi, functionName: "transfer", args: [to, n] });
  await done(client.writeContract((await client.simulateContract(transfer(dan.address, 5n))).request));
  await done(client.writeContract(transfer(ben.address, 6n)));
  await done(client.sendTransaction({ to: dan.address, value: 1n }));

  const authorization = await client.signAuthorization({ account: privateKeyToAccount(dan.privateKey), contractAddress: address });
  const delegated = await done(client.sendTransaction({ to: ben.address, authorizationList: [authorization], gas: 100_000n }));
  return {
    reverted: await client.simulateContract(transfer(dan.address, 51n)).catch((e) => e.cause.data.errorName),
    changes: (await client.getFilterChanges({ filter })).map((log) => log.args.value),
    authorized: (await client.getTransaction({ hash: delegated.transactionHash })).authorizationList,
    code: await client.getCode({ address: dan.address }),
    history: (await client.getFeeHistory({ blockCount: 3, rewardPercentiles: [50] })).reward.length,
  };
}

async function withHardhat(url) {
  const said = await run("hardhat", ["test", "--network", "node"], { env: { ETH_RPC_URL: url } });
  return said.match(/\d+ passing/)[0];
}

// receiptsSince returns the receipts of blocks, without what tells chains apart: the hashes and places of blocks, and
// hashes of transactions, whose gas and fees each node has estimated in its own way.
async function receiptsSince(url, height) {
  const all = [];
  for (const last = Number(await ask(url, "eth_blockNumber")); height++ < last; ) {
    for (const r of await ask(url, "eth_getBlockReceipts", viem.toHex(height))) {
      const { nonce } = await ask(url, "eth_getTransactionByHash", r.transactionHash);
      const { from, to, status, gasUsed, contractAddress, logsBloom } = r;
      const logs = r.logs.map(({ address, topics, data }) => ({ address, topics, data }));
      all.push({ from, nonce, to, status, gasUsed, contractAddress, logsBloom, logs });
    }
  }
  return all;
}

async function outcome(tool, url) {
  const height = Number(await ask(url, "eth_blockNumber"));
  return { seen: await tool(url), receipts: await receiptsSince(url, height) };
}

try {
  const anvil = await serve("anvil", ["--port", "0", "--accounts", "20", "--hardfork", "prague"], /Listening on (\S+)\n/);
  const aergo = await daemon();

  for (const tool of [withFoundry, withEthers, withViem, withHardhat]) {
    const [theirs, ours] = [await outcome(tool, anvil), await outcome(tool, aergo)];
    assert.deepEqual(ours, theirs);
    console.log(`${tool.name}: the same ${ours.receipts.length} receipts, and the same answers`);
  }

  // A branch like any other: with a token, and a key without funds.
  const token = await run("aergo", ["daemon", "token", "ada"], { cwd: home });
  const as = ["--rpc-url", `${aergo}/shop/master?token=${token}`, "--private-key", ada.privateKey];
  await run("forge", ["script", "script/Deploy.s.sol:Deploy", ...as, "--broadcast"]);
  const sold = await run("aergo", ["sql", "SELECT count(*) FROM evm_transactions WHERE status = 1"], { cwd: `${home}/shop` });
  assert.match(sold, /\b13\b/);
  console.log(await run("aergo", ["verify"], { cwd: `${home}/shop` }));
} finally {
  await end();
}
process.exit(0);
